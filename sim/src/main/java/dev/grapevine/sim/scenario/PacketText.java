package dev.grapevine.sim.scenario;

import dev.grapevine.stack.NodeMachine;
import dev.grapevine.swim.Message;
import dev.grapevine.wire.Handshake;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import java.util.Locale;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/** Formats the messages in a packet for transcripts, for example {@code ping #12, alive n3}. */
final class PacketText {
    private PacketText() {}

    static String of(ByteBuffer packet, NodeMachine node) {
        StringJoiner names = new StringJoiner(", ");
        try {
            boolean plaintext = node.peek(packet, message -> {
                if (!(message instanceof Handshake handshake)) names.add(name(message));
                else if (handshake.cookie() != 0) names.add("address validation");
            });
            if (!plaintext) return "an encrypted packet";
        } catch (MalformedPacketException e) {
            names.add("malformed: " + e.reason());
        }
        return names.length() == 0 ? "an empty packet" : names.toString();
    }

    private static String name(@Nullable Object message) {
        if (message == null) return "unknown";
        Class<?> type = message.getClass();
        Class<?> enclosing = message instanceof Message ? null : type.getEnclosingClass();
        String name = ((enclosing == null ? "" : enclosing.getSimpleName()) + type.getSimpleName())
                .replaceAll("Message|Part", "")
                .replaceAll("(?<=[a-z])(?=[A-Z])", " ")
                .toLowerCase(Locale.ROOT);
        return name
                + switch (message) {
                    case Message.Ping ping -> " #" + ping.sequence();
                    case Message.Ack ack -> " #" + ack.sequence();
                    case Message.PingRequest request -> " #" + request.sequence();
                    case Message.Nack nack -> " #" + nack.sequence();
                    case Message.MemberRecord record -> " " + record.member().name();
                    case Message.Update update -> " " + update.name();
                    default -> "";
                };
    }
}
