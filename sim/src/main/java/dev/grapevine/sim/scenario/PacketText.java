package dev.grapevine.sim.scenario;

import dev.grapevine.stack.NodeMachine;
import dev.grapevine.swim.Message;
import dev.grapevine.wire.Handshake;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import java.util.Locale;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/** Names the messages in a packet for people, for example {@code ping #12, alive n3}. */
final class PacketText {
    private PacketText() {}

    static String of(ByteBuffer packet, NodeMachine node) {
        StringJoiner names = new StringJoiner(", ");
        try {
            boolean clear = node.peek(packet, message -> {
                if (!(message instanceof Handshake introduction)) names.add(name(message));
                else if (introduction.cookie() != 0) names.add("address check");
            });
            if (!clear) return "a sealed packet";
        } catch (MalformedPacketException e) {
            names.add("unreadable: " + e.reason());
        }
        return names.length() == 0 ? "an empty packet" : names.toString();
    }

    private static String name(@Nullable Object message) {
        if (message == null) return "unknown";
        Class<?> type = message.getClass();
        Class<?> around = message instanceof Message ? null : type.getEnclosingClass();
        String name = ((around == null ? "" : around.getSimpleName()) + type.getSimpleName())
                .replaceAll("Message|Part", "")
                .replaceAll("(?<=[a-z])(?=[A-Z])", " ")
                .toLowerCase(Locale.ROOT);
        return name
                + switch (message) {
                    case Message.Ping ping -> " #" + ping.sequence();
                    case Message.Ack ack -> " #" + ack.sequence();
                    case Message.PingRequest request -> " #" + request.sequence();
                    case Message.Nack nack -> " #" + nack.sequence();
                    case Message.MemberRecord known -> " " + known.member().name();
                    case Message.Update update -> " " + update.name();
                    default -> "";
                };
    }
}
