package dev.grapevine.stack;

import dev.grapevine.core.Address;
import dev.grapevine.protocol.Protocol;
import dev.grapevine.protocol.ProtocolContext;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.Hash;
import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.MalformedPacketException.Reason;
import dev.grapevine.wire.Wire;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Brings small messages of other protocols to all members, see {@link Protocol.Effect.Broadcast}. Every member has a
 * position on a ring, the hash of its address. Each message says how long a part of the ring its receiver is responsible
 * for, from its own position on. The receiver divides this part among a few members there. So members need no common
 * view and keep no state. Each hop shortens the part, so a message ends after a logarithmic number of hops, even if
 * members disagree on an address and so on a position.
 *
 * <p>In a cluster without a key anybody can forge such a message, and one costs a packet for each member. So a node there
 * passes messages on for members only, and in any cluster only so many bytes a second.
 */
final class TreeBroadcast implements Protocol<TreeBroadcast.Message, TreeBroadcast.SendToAll> {
    static final int NUMBER = 46;

    private static final int BRANCHES = 8;
    private static final long SECOND_NANOS = 1_000_000_000L;
    private static final long PACKET_NANOS = 1_000_000; // messages of this time share packets
    private static final long WHOLE_RING = -1; // without the position of this node itself, unsigned

    /** Sends a message of the protocol {@code number}; has no answer. */
    record SendToAll(int number, Encodable message) {}

    /**
     * A message of the protocol {@code number}, for all members at the next {@code length} positions after the
     * receiver's, unsigned.
     */
    record Message(Address origin, long length, int number, Encodable message) implements Encodable {
        /** Reads what {@link #visitFields} writes; {@code decoder} reads a message of a protocol. */
        static Message decode(ByteBuffer from, BiFunction<Integer, ByteBuffer, Encodable> decoder) {
            int start = from.position();
            int number = Wire.u8(from);
            if (number == NUMBER) throw new MalformedPacketException(Reason.BAD_VALUE, start);
            long length = Wire.i64(from);
            return new Message(Wire.address(from), length, number, decoder.apply(number, from));
        }

        @Override
        public Message visitFields(Fields f) {
            f.u8(number);
            f.i64(length);
            f.address(origin);
            message.visitFields(f);
            return this;
        }
    }

    private final Map<Address, List<Message>> outbox = new LinkedHashMap<>(); // messages to one peer share packets
    private final long bytesPerSecond;
    private final boolean clear;
    private long outboxNanos = Long.MAX_VALUE;
    private long nextPacketNanos = Long.MIN_VALUE; // when the next ones may leave
    private long secondNanos;
    private long passedBytes; // since then, for others

    /**
     * @param bytesPerSecond most bytes passed on for others
     * @param clear whether the cluster has no key, so that strangers can send such messages too
     */
    TreeBroadcast(long bytesPerSecond, boolean clear) {
        this.clear = clear;
        this.bytesPerSecond = bytesPerSecond;
    }

    @Override
    public void handle(Input<Message, SendToAll> input, ProtocolContext moment, List<Effect<Message>> effects) {
        Address self = moment.self().address();
        switch (input) {
            case Input.CommandReceived<Message, SendToAll>(long id, SendToAll(int number, Encodable message)) ->
                divide(new Message(self, WHOLE_RING, number, message), moment);
            case Input.Received<Message, SendToAll>(Address from, Message message) -> {
                if (moment.nowNanos() - secondNanos >= SECOND_NANOS) {
                    secondNanos = moment.nowNanos();
                    passedBytes = 0;
                }
                // With a key, a member may also send from behind a gateway, whose address is in no list.
                if (passedBytes < bytesPerSecond
                        && (!clear || moment.snapshot().livePeers().contains(from)))
                    passedBytes += (long) divide(message, moment) * message.sizeBytes();
            }
            case Input.Tick<Message, SendToAll>() -> {
                if (moment.nowNanos() < outboxNanos) return;
                outbox.forEach((to, messages) -> {
                    for (Message message : messages) effects.add(new Effect.Send<>(to, message));
                });
                outbox.clear();
                outboxNanos = Long.MAX_VALUE;
                nextPacketNanos = moment.nowNanos() + PACKET_NANOS;
            }
            default -> {}
        }
    }

    @Override
    public long nextDeadlineNanos() {
        return outboxNanos;
    }

    private static long position(Address address) {
        return Hash.mix(address.high() ^ Hash.mix(address.low() << 16 | address.port()));
    }

    /**
     * Sends a message to the first member in each of several equal parts of the receiver's part of the ring. Returns how
     * many there are.
     */
    private int divide(Message message, ProtocolContext moment) {
        long start = position(moment.self().address());
        long length = message.length();
        if (length == 0) return 0;
        int copies = 0;
        long part = Long.divideUnsigned(length, BRANCHES) + 1;
        @Nullable Address[] first = new Address[BRANCHES];
        long[] nearest = new long[BRANCHES];
        for (Address peer : moment.snapshot().livePeers()) {
            long ahead = position(peer) - start - 1;
            if (Long.compareUnsigned(ahead, length) >= 0) continue;
            int branch = (int) Long.divideUnsigned(ahead, part);
            if (first[branch] != null && Long.compareUnsigned(ahead, nearest[branch]) >= 0) continue;
            first[branch] = peer;
            nearest[branch] = ahead;
        }
        long end = length;
        for (int branch = BRANCHES - 1; branch >= 0; branch--) {
            Address to = first[branch];
            if (to == null) continue;
            copies++;
            if (outbox.isEmpty()) outboxNanos = Math.max(moment.nowNanos(), nextPacketNanos);
            outbox.computeIfAbsent(to, none -> new ArrayList<>())
                    .add(new Message(message.origin(), end - nearest[branch] - 1, message.number(), message.message()));
            end = nearest[branch];
        }
        return copies;
    }
}
