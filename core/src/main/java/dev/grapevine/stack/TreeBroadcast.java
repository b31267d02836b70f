package dev.grapevine.stack;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.MemberSnapshot;
import dev.grapevine.protocol.Protocol;
import dev.grapevine.protocol.ProtocolContext;
import dev.grapevine.protocol.SortedList;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.Hash;
import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.MalformedPacketException.Reason;
import dev.grapevine.wire.Wire;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Broadcasts small messages of other protocols to all members; see {@link Protocol.Effect.Broadcast}. Members are
 * placed on a hash ring by address. Each message assigns its receiver an arc of the ring, starting at the receiver's
 * position, and the receiver splits that arc among a few members in it. This needs neither a common view nor any state.
 * Every hop shortens the arc, so a broadcast terminates after O(log N) hops even if members disagree about an address.
 *
 * <p>In a plaintext cluster anyone can forge a broadcast, which costs one packet per member. So a plaintext node
 * forwards only for known members, and every node rate-limits forwarding.
 */
final class TreeBroadcast implements Protocol<TreeBroadcast.Message, TreeBroadcast.Broadcast> {
    static final int NUMBER = 46;

    private static final int FANOUT = 8;
    private static final long SECOND_NANOS = 1_000_000_000L;
    private static final long WHOLE_RING = -1; // unsigned; excludes this node's own position

    /** Broadcasts a message of the protocol {@code number}. Never completes. */
    record Broadcast(int number, Encodable message) {}

    /**
     * A broadcast message of the protocol {@code number}. The receiver forwards it to all members within the next
     * {@code length} ring positions (unsigned) after its own.
     */
    record Message(Address origin, long length, int number, Encodable message) implements Encodable {
        /** Decodes what {@link #visitFields} writes; {@code decoder} decodes the inner message. */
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
    private final SortedList<Address> ring = new SortedList<>(Comparator.comparingLong(TreeBroadcast::position));
    private MemberSnapshot snapshot = MemberSnapshot.EMPTY; // whose live peers are on the ring
    private final long bytesPerSecond;
    private final boolean plaintext;
    private long flushAtNanos = Long.MAX_VALUE;
    private long windowStartNanos;
    private long forwardedBytes; // in the current second

    /**
     * Creates the protocol.
     *
     * @param bytesPerSecond rate limit for forwarding
     * @param plaintext whether the cluster is unencrypted, so that senders are not authenticated
     */
    TreeBroadcast(long bytesPerSecond, boolean plaintext) {
        this.plaintext = plaintext;
        this.bytesPerSecond = bytesPerSecond;
    }

    @Override
    public void handle(Input<Message, Broadcast> input, ProtocolContext context, List<Effect<Message>> effects) {
        Address self = context.self().address();
        switch (input) {
            case Input.CommandReceived<Message, Broadcast>(long id, Broadcast(int number, Encodable message)) ->
                forward(new Message(self, WHOLE_RING, number, message), context);
            case Input.Received<Message, Broadcast>(Address from, Message message) -> {
                if (context.nowNanos() - windowStartNanos >= SECOND_NANOS) {
                    windowStartNanos = context.nowNanos();
                    forwardedBytes = 0;
                }
                // In an encrypted cluster, a member may also send from behind a NAT whose address is in no member list.
                if (forwardedBytes < bytesPerSecond && (!plaintext || isLivePeer(from, context)))
                    forwardedBytes += (long) forward(message, context) * message.sizeBytes();
            }
            case Input.Tick<Message, Broadcast>() -> {
                if (context.nowNanos() < flushAtNanos) return;
                outbox.forEach((to, messages) -> {
                    for (Message message : messages) effects.add(new Effect.Send<>(to, message));
                });
                outbox.clear();
                flushAtNanos = Long.MAX_VALUE;
            }
            default -> {}
        }
    }

    @Override
    public long nextDeadlineNanos() {
        return flushAtNanos;
    }

    private static long position(Address address) {
        return Hash.mix(address.high() ^ Hash.mix(address.low() << 16 | address.port()));
    }

    private void updateRing(ProtocolContext context) {
        // Nobody else covers this node's arc, and the cached snapshot of a newcomer may still be without any peer.
        MemberSnapshot latest = context.freshSnapshot();
        if (latest == snapshot) return;
        String self = context.self().name();
        for (MemberSnapshot.Change change : latest.changesSince(snapshot)) {
            Member before = change.before();
            Member after = change.after();
            if (before != null && before.isLive() && !before.name().equals(self)) ring.remove(before.address());
            if (after != null && after.isLive() && !after.name().equals(self)) ring.add(after.address());
        }
        snapshot = latest;
    }

    private boolean isLivePeer(Address address, ProtocolContext context) {
        updateRing(context);
        return address.equals(firstFrom(position(address)));
    }

    /** Returns the first live peer at or after a position; null if there are no live peers. */
    private @Nullable Address firstFrom(long position) {
        List<Address> peers = ring.asList();
        if (peers.isEmpty()) return null;
        return peers.get(ring.lowerBound(peer -> Long.compare(position(peer), position)) % peers.size());
    }

    /**
     * Splits the message's arc into equal parts and sends it to the first member in each. Returns the number of copies.
     */
    private int forward(Message message, ProtocolContext context) {
        long start = position(context.self().address());
        long length = message.length();
        if (length == 0) return 0;
        int copies = 0;
        long partLength = Long.divideUnsigned(length, FANOUT) + 1;
        updateRing(context);
        long end = length;
        for (int branch = FANOUT - 1; branch >= 0; branch--) {
            long first = branch * partLength;
            Address to = firstFrom(start + 1 + first);
            if (to == null) break;
            long distance = position(to) - start - 1;
            if (Long.compareUnsigned(distance, first) < 0 || Long.compareUnsigned(distance, end) >= 0) continue;
            copies++;
            if (outbox.isEmpty()) flushAtNanos = context.nowNanos();
            outbox.computeIfAbsent(to, key -> new ArrayList<>())
                    .add(new Message(message.origin(), end - distance - 1, message.number(), message.message()));
            end = distance;
        }
        return copies;
    }
}
