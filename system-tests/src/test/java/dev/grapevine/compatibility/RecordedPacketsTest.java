package dev.grapevine.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Grapevine;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.testkit.SimulatedCluster;
import dev.grapevine.transport.engine.TypedMessage;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Envelope;
import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.ProcessSecret;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Queue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class RecordedPacketsTest {
    /** A later release may append fields to a message, but must read and write the earlier ones as they were. */
    @ParameterizedTest
    @MethodSource("dev.grapevine.compatibility.Releases#all")
    void everyPacketVerifiesAndItsMessagesEncodeAsTheyDid(Path release) throws IOException {
        try (SimulatedCluster cluster = SimulatedCluster.of(1, 1)) {
            cluster.settings(index -> Grapevine.builder("reader").cluster(Releases.CLUSTER));
            cluster.restart(0);
            NodeMachine node = (NodeMachine) cluster.host(0).machine();

            assertThat(Files.readAllLines(release.resolve("packets.txt")))
                    .isNotEmpty()
                    .allSatisfy(line -> check(node, RecordedPacket.parse(line)));
        }
    }

    private static void check(NodeMachine node, RecordedPacket packet) {
        ByteBuffer body = packet.body();
        if (packet.isEncrypted()) return; // the bodies are the same as without encryption
        Queue<Encodable> messages = new ArrayDeque<>();
        node.peek(packet.bytes(), messages::add); // fails on null, which is a message of an unknown type
        if (new Envelope(Releases.CLUSTER, null, ProcessSecret.simulated(1)).hasHandshake(packet.bytes()))
            body.position(body.position() + messages.remove().sizeBytes());
        TypedMessage.forEach(body, (fields, type) -> {
            byte[] recorded = new byte[fields.remaining()];
            fields.get(recorded);
            Encodable message = messages.remove();
            ByteBuffer encoded = ByteBuffer.allocate(message.sizeBytes());
            message.encode(encoded);
            assertThat(encoded.array()).as("message of type " + type).startsWith(recorded);
        });
    }

    @Test
    void thePacketsOfTheUnpublishedSnapshotAreRefusedByTheirVersion() throws IOException {
        assertThat(Files.readAllLines(Releases.REFUSED.resolve("packets.txt")))
                .isNotEmpty()
                .allSatisfy(line -> assertThatThrownBy(
                                () -> RecordedPacket.parse(line).body())
                        .isInstanceOfSatisfying(
                                MalformedPacketException.class,
                                e -> assertThat(e.reason())
                                        .isEqualTo(MalformedPacketException.Reason.UNKNOWN_VERSION)));
    }
}
