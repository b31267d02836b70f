package dev.grapevine.transport.engine;

import dev.grapevine.core.Address;
import dev.grapevine.transport.engine.TransportMessage.PathProbe;
import dev.grapevine.transport.engine.TransportMessage.Sender;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.Wire;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Packs messages into packets. Consecutive messages to the same peer share one, and the host may piggyback more in the
 * remaining space.
 */
final class PacketWriter {
    private static final int MIN_RETAINED_BYTES = 4 << 10;

    private final TransportContext context;
    private final Paths paths;
    private final PacketSender packetSender;
    private final Inbox inbox;
    private final Predicate<TypedMessage> packer = this::piggyback;
    private final Fields fields = Fields.growingWriter(); // the message being added
    private final Fields extraFields = Fields.growingWriter(); // one that is added while flushing
    private final ByteBuffer body;
    private final List<TypedMessage> oversized = new ArrayList<>();
    private @Nullable Address to; // null unless a packet is open
    private Route route = Route.UDP;
    private int capacity;
    private boolean isBestEffort; // whether it has such a message
    private boolean namesSender;

    PacketWriter(TransportContext context, Paths paths, PacketSender packetSender, Inbox inbox) {
        this.context = context;
        this.paths = paths;
        this.packetSender = packetSender;
        this.inbox = inbox;
        body = ByteBuffer.allocate(context.settings.maxPacketBytes());
    }

    /** Adds a message to the packet for a peer. Returns false if it is too large for any packet on that path. */
    boolean add(Address peer, int type, Encodable message, boolean bestEffort) {
        encode(message, fields);
        int size = TypedMessage.sizeBytes(fields.position());
        if (!peer.equals(to) || bestEffort != isBestEffort || body.position() + size > capacity) {
            Route wanted = routeFor(peer, bestEffort);
            boolean isSamePath = peer.equals(to) && wanted.equals(route);
            if (!isSamePath || body.position() + size > capacity) {
                flush();
                int space = capacityFor(peer, wanted, bestEffort);
                if (size > space) return false;
                open(peer, wanted, space);
            }
        }
        isBestEffort |= bestEffort;
        put(type, fields);
        return true;
    }

    /** Adds a direct message that says who sends it, because a NAT may give it another port than the advertised one. */
    void addNamed(Address peer, int type, Encodable message) {
        if (add(peer, type, message, false)) namesSender = true;
    }

    private Route routeFor(Address peer, boolean bestEffort) {
        Route reply = bestEffort ? null : inbox.replyRoute(peer);
        return reply != null ? reply : paths.route(peer, bestEffort);
    }

    // Only checked packets exceed the base size, because nothing would notice if the others stopped passing.
    private int capacityFor(Address peer, Route on, boolean bestEffort) {
        int base = context.basePacketBytes();
        int limit = on.isUdp() ? paths.packetBytes(peer) : base;
        return context.capacityBytes(bestEffort ? limit : Math.min(base, limit));
    }

    private void open(Address peer, Route on, int space) {
        to = peer;
        route = on;
        capacity = space;
        isBestEffort = false;
        namesSender = false;
        body.clear();
    }

    private static void encode(Encodable message, Fields into) {
        into.clear(Math.max(MIN_RETAINED_BYTES, 4 * into.position())); // a large buffer stays only while it is needed

        message.visitFields(into);
    }

    private void put(int type, Fields message) {
        context.sentBytes[type] += message.position();
        Wire.putVarint(body.put((byte) type), message.position());
        message.copyTo(body);
    }

    private void put(TransportMessage message) {
        encode(message, extraFields);
        put(TransportMessage.TYPE, extraFields);
    }

    private boolean piggyback(TypedMessage typed) {
        encode(typed.message(), extraFields);
        if (body.position() + TypedMessage.sizeBytes(extraFields.position()) <= capacity)
            put(typed.type(), extraFields);
        else if (body.position() == 0) oversized.add(typed);
        else return false;
        return true;
    }

    /** Sends the open packet, if there is one. */
    void flush() {
        Address peer = to;
        if (peer == null) return;
        to = null;
        int messageBytes = body.position();
        boolean isReply = route.equals(inbox.replyRoute(peer));
        // What is piggybacked stays within the amplification limit. It is for members only, so that only a join, which
        // checks its name, makes a process a member.
        if (route.isUdp() && messageBytes > 0)
            capacity = Math.min(capacity, packetSender.allowance(peer) - Sender.MAX_BYTES);
        if (!route.isRelay() && context.host.memberAt(peer) != null) context.host.piggyback(packer);
        if (body.position() == 0) return;
        if ((isBestEffort || namesSender) && route.isUdp()) put(new Sender(context.self.address()));
        if (isBestEffort) {
            int packetBytes = packetSender.packetBytes(peer, body.position() + PathProbe.MAX_UNPADDED_BYTES);
            // The peer checks the way of small replies.
            PathProbe probe = isReply && packetBytes <= TransportSettings.MIN_PACKET_BYTES
                    ? null
                    : paths.beforeSend(peer, body.slice(0, messageBytes), packetBytes);
            if (probe != null) put(probe);
        }
        packetSender.send(peer, route, body.flip());
        paths.afterSend(peer);
        if (isBestEffort && 2 * messageBytes > context.basePacketBytes()) paths.onLargePacket(peer);
    }

    /** Sends a packet that has only piggybacked messages. Returns those that are too large for it. */
    List<TypedMessage> sendPiggybacked(Address peer) {
        flush();
        Route on = paths.route(peer, false);
        open(peer, on, capacityFor(peer, on, false));
        flush();
        if (oversized.isEmpty()) return List.of();
        List<TypedMessage> left = List.copyOf(oversized);
        oversized.clear();
        return left;
    }
}
