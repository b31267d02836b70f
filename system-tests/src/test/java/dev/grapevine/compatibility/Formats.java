package dev.grapevine.compatibility;

import dev.grapevine.Grapevine;
import dev.grapevine.coordination.engine.Frame;
import dev.grapevine.coordination.engine.JobControl;
import dev.grapevine.coordination.engine.JobRecord;
import dev.grapevine.coordination.engine.Register;
import dev.grapevine.management.ManagementCodec;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.testkit.SimulatedCluster;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Envelope;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.ProcessSecret;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.platform.commons.support.ReflectionSupport;

/** The binary formats, by their names in {@code messages.txt}. A number is the type of a message in a packet. */
final class Formats {
    static final Map<String, Encodable> VALUES = new TreeMap<>(Map.of(
            "frame",
            Frame.NONE,
            "register",
            Register.absent(""),
            "job",
            new JobRecord("", 0, 0, 0, List.of(), List.of(), "", 0),
            "job-control",
            new JobControl(false, 0, 0, new byte[0], 0)));
    static final List<Class<?>> REQUESTS =
            List.of(ManagementRequest.class, load("dev.grapevine.node.management.PeerRequest"));

    private static final Envelope ENVELOPE = new Envelope(Releases.CLUSTER, null, ProcessSecret.simulated(1));
    private static final NodeMachine NODE = node();

    private Formats() {}

    static Class<?> load(String name) {
        return ReflectionSupport.tryToLoadClass(name).getOrThrow(IllegalStateException::new);
    }

    private static NodeMachine node() {
        try (SimulatedCluster cluster = SimulatedCluster.of(1, 1)) {
            cluster.settings(index -> Grapevine.builder("reader").cluster(Releases.CLUSTER));
            cluster.restart(0);
            return (NodeMachine) cluster.host(0).machine();
        }
    }

    /** Returns a datagram with one message. */
    static ByteBuffer packet(int type, byte[] fields) {
        ByteBuffer packet = ByteBuffer.allocate(fields.length + 16);
        ENVELOPE.beginPacket(packet);
        Fields.writer(packet.put((byte) type)).bytes(fields, Integer.MAX_VALUE);
        ENVELOPE.finishPacket(packet, 0);
        return packet.flip();
    }

    /** Returns null for an unknown message. The format of a management response is a slash and its request. */
    static @Nullable Object decode(String format, byte[] bytes) {
        if (VALUES.containsKey(format)) return VALUES.get(format).visitFields(Fields.reader(ByteBuffer.wrap(bytes)));
        if (Character.isDigit(format.charAt(0))) {
            List<@Nullable Encodable> messages = new ArrayList<>();
            NODE.peek(packet(Integer.parseInt(format), bytes), messages::add);
            return messages.getFirst();
        }

        String[] parts = format.split("/");
        if (parts.length == 2)
            return ManagementCodec.decodeResponse(
                    decode(parts[0], HexFormat.of().parseHex(parts[1])), bytes);
        return ManagementCodec.decodeRequest(
                REQUESTS.stream()
                        .filter(type -> type.getSimpleName().equals(format))
                        .findFirst()
                        .orElseThrow(),
                bytes);
    }

    /** Returns the classes that a type stands for. */
    static Stream<Class<?>> cases(Class<?> type) {
        return type.isSealed() && type.isInterface()
                ? Stream.of(type.getPermittedSubclasses()).flatMap(Formats::cases)
                : Stream.of(type);
    }
}
