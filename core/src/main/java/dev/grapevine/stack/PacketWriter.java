package dev.grapevine.stack;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effects;
import dev.grapevine.swim.Message;
import dev.grapevine.swim.Message.Update;
import dev.grapevine.swim.UpdateQueue;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Envelope;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.Wire;
import java.nio.ByteBuffer;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Packs messages into UDP packets. Consecutive messages to the same peer share a packet. Queued membership updates are
 * piggybacked in the remaining space, least-sent first.
 */
final class PacketWriter {
    /** Maximum UDP payload; fits the MTU of common networks. */
    static final int MAX_BYTES = 1_400;

    private final Envelope envelope;
    private final PeerSessions sessions;
    private final UpdateQueue queue;
    private final IntSupplier retransmitLimit; // retransmit limit of an update
    private final Predicate<Update> packer = this::packUpdate;
    private final Fields fields = Fields.growingWriter(); // encode buffer for the next message
    private final Fields updateFields = Fields.growingWriter(); // encode buffer for a piggybacked update
    private Effects effects = new Effects();
    private @Nullable ByteBuffer packet;
    private Address to = Address.loopback(0);
    private int end;
    private boolean containsJoin; // the packet contains a join

    /** Bytes of all messages, by the number of their protocol; 0 for membership. */
    final long[] sentBytes = new long[ProtocolDispatcher.NUMBER_LIMIT];

    PacketWriter(Envelope envelope, PeerSessions sessions, UpdateQueue queue, IntSupplier retransmitLimit) {
        this.envelope = envelope;
        this.sessions = sessions;
        this.queue = queue;
        this.retransmitLimit = retransmitLimit;
    }

    void begin(Effects effects) {
        this.effects = effects;
    }

    /** Returns the space for messages in one packet, in bytes. */
    int bodyBytes() {
        return MAX_BYTES - envelope.overheadBytes();
    }

    /** Adds a message to the packet for {@code to}, or begins a new packet. */
    void datagram(Address to, int type, Encodable message) {
        encode(message, fields);
        put(type, fields, reserve(to, TypedMessage.sizeBytes(fields.position())));
        containsJoin |= message instanceof Message.Join;
    }

    private static void encode(Encodable message, Fields fields) {
        fields.clear();
        message.visitFields(fields);
    }

    private void put(int type, Fields fields, ByteBuffer into) {
        int size = fields.position();
        count(type, size);
        Wire.putVarint(into.put((byte) type), size);
        fields.copyTo(into);
    }

    /** Adds a message to {@link #sentBytes}. */
    void count(int type, int bytes) {
        sentBytes[type < ProtocolDispatcher.FIRST_NUMBER ? 0 : type] += bytes;
    }

    private ByteBuffer reserve(Address to, int size) {
        if (packet != null && this.to.equals(to) && packet.position() + size <= end) return packet;
        flush();
        return open(to, size);
    }

    private ByteBuffer open(Address to, int size) {
        // An oversized message gets a larger datagram of its own.
        int total = Math.max(MAX_BYTES, size + envelope.overheadBytes());
        ByteBuffer opened = effects.buffer(total);
        this.to = to;
        end = total - trailerBytes();
        envelope.beginPacket(opened);
        packet = opened;
        return opened;
    }

    private int trailerBytes() {
        return envelope.isEncrypted() ? Envelope.TAG_BYTES : 0;
    }

    /** Fills the open packet with updates and sends it. */
    void flush() {
        ByteBuffer current = packet;
        if (current == null) return;
        // Piggybacked updates must not exceed the amplification limit of an unvalidated address.
        int allowance = sessions.allowance(to);
        if (allowance < end) end = Math.max(current.position(), allowance - trailerBytes());
        if (queue.size() > 0) queue.drain(packer, retransmitLimit.getAsInt());
        send(current);
    }

    /** Sends up to {@code count} packets that contain only updates. */
    void gossip(Address to, int count) {
        flush();
        for (int i = 0; i < count && queue.size() > 0; i++) {
            ByteBuffer opened = open(to, 0);
            if (queue.drain(packer, retransmitLimit.getAsInt()) == 0) {
                packet = null;
                return;
            }
            send(opened);
        }
    }

    private boolean packUpdate(Update update) {
        ByteBuffer into = packet;
        encode(update, updateFields);
        if (into == null || into.position() + TypedMessage.sizeBytes(updateFields.position()) > end) return false;
        put(update.type(), updateFields, into);
        return true;
    }

    private void send(ByteBuffer current) {
        sessions.send(to, current, containsJoin);
        packet = null;
        containsJoin = false;
    }
}
