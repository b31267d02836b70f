package dev.grapevine.transport.engine;

import static dev.grapevine.transport.engine.TransportNet.HOP;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Effect;
import dev.grapevine.protocol.MemberHashes;
import dev.grapevine.transport.EncryptionMode;
import dev.grapevine.transport.engine.TransportNet.Node;
import dev.grapevine.wire.EncryptionKeys;
import dev.grapevine.wire.MalformedPacketException.Reason;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Until the other end of a connection has proved that it has the key, it gets neither messages nor memory. */
@Tag("mutation")
class StreamAuthenticationTest {
    private static final EncryptionKeys KEYS = EncryptionKeys.of(new byte[EncryptionKeys.KEY_BYTES]);

    private final TransportNet net = new TransportNet();
    private final Node client = net.add(KEYS, EncryptionMode.REQUIRE);
    private final Node server = net.add(KEYS, EncryptionMode.REQUIRE);

    private void send() {
        client.send(server, 10, Delivery.RELIABLE);
        net.run(5 * HOP);
    }

    @Test
    void aDialedProcessGetsNoBufferBeforeItIsAuthenticated() {
        server.onWrite = frame -> frame.putInt(0, 1_000);
        send();
        assertThat(client.transport.badPackets(Reason.TOO_LARGE)).isOne();
    }

    @Test
    void theIntendedPeerCannotBeChangedOnTheWay() {
        client.onWrite = hello -> {
            hello.putLong(FrameDecoder.HEADER_BYTES + 3, MemberHashes.nameTag(server.self));
            client.onWrite = frame -> {};
        };
        send();
        assertThat(client.effects(Effect.WriteStream.class))
                .as("only the hello")
                .hasSize(1);
    }

    @Test
    void theAnswerOfAnotherConnectionDoesNotAuthenticateTheServer() {
        ArrayDeque<ByteBuffer> recorded = new ArrayDeque<>();
        server.onWrite = frame -> recorded.add(frame.duplicate());
        net.add(KEYS, EncryptionMode.REQUIRE).send(server, 10, Delivery.RELIABLE);
        net.run(5 * HOP);
        server.onWrite = frame -> frame.put(0, recorded.remove().array());
        send();
        assertThat(client.effects(Effect.WriteStream.class))
                .as("only the hello")
                .hasSize(1);
    }
}
