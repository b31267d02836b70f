package dev.grapevine.stack;

import dev.grapevine.core.Address;
import dev.grapevine.core.CoverageProbe;
import dev.grapevine.core.Limit;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.Broadcast;
import dev.grapevine.protocol.MemberHashes;
import dev.grapevine.protocol.Protocol;
import dev.grapevine.protocol.ProtocolContext;
import dev.grapevine.protocol.SpanningTree;
import dev.grapevine.protocol.Subtree;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.Hash;
import dev.grapevine.wire.Wire;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Broadcasts small messages of other protocols to all members; see {@link Protocol.Effect.Broadcast}. They travel as a
 * {@link Broadcast}. Only the hop into
 * another zone is acked, and repeated through another gateway, so a message may be lost or arrive twice.
 *
 * <p>In a plaintext cluster anyone can forge a broadcast, which costs one packet per member. So a plaintext node
 * forwards only for known members, and every node rate-limits forwarding.
 */
final class TreeBroadcast implements Protocol<TreeBroadcast.Packet, TreeBroadcast.Start> {
    static final int NUMBER = 46;

    private static final int MAX_ATTEMPTS = 3;
    private static final long SECOND_NANOS = 1_000_000_000L;
    private static final int ACK = 0; // in place of a protocol number
    private static final int FOR_GATEWAY = 0x80; // added to the protocol number

    /** Broadcasts a message of the protocol {@code number}. Never completes. */
    record Start(int number, Encodable message) {}

    sealed interface Packet extends Encodable {
        /** Decodes what {@link #visitFields} writes; {@code decoder} decodes the inner message. */
        static Packet decode(ByteBuffer from, BiFunction<Integer, ByteBuffer, Encodable> decoder) {
            Fields f = Fields.reader(from);
            int first = f.u8(0);
            if (first == ACK) return new Ack(f.varint(0, 1, GatewayAcks.MAX_ID));
            int number = first & ~FOR_GATEWAY;
            f.check(number != NUMBER);
            long zones = first == number ? 0 : f.varint(0, 0, Subtree.WHOLE.zones());
            int id = first == number ? 0 : f.varint(0, 0, GatewayAcks.MAX_ID);
            f.check(first == number || zones != 0 || id != 0);
            Subtree subtree = new Subtree(zones, f.i64(0));
            Address origin = Wire.address(from);
            byte[] bytes = new byte[from.remaining()];
            from.get(bytes);
            Encodable known = Fields.readKnown(() -> decoder.apply(number, ByteBuffer.wrap(bytes)));
            return new Message(origin, subtree, id, number, new Received(bytes, known));
        }
    }

    /**
     * A broadcast message of the protocol {@code number}, which the receiver forwards to its subtree.
     *
     * @param id for the {@link Ack}; 0 if none is wanted
     */
    record Message(Address origin, Subtree subtree, int id, int number, Encodable message) implements Packet {
        Message with(Subtree part, int ackId) {
            return new Message(origin, part, ackId, number, message);
        }

        @Override
        public Message visitFields(Fields f) {
            boolean isForGateway = subtree.zones() != 0 || id != 0;
            f.u8(isForGateway ? number | FOR_GATEWAY : number);
            if (isForGateway) {
                f.varint(subtree.zones(), 0, Subtree.WHOLE.zones());
                f.varint(id, 0, GatewayAcks.MAX_ID);
            }
            f.i64(subtree.length());
            f.address(origin);
            message.visitFields(f);
            return this;
        }
    }

    /**
     * A message that is forwarded as it came, with whatever a later release has added.
     *
     * @param known null if this release cannot read it
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared or changed
    record Received(byte[] bytes, @Nullable Encodable known) implements Encodable {
        @Override
        public Received visitFields(Fields f) {
            f.raw(bytes, bytes.length);
            return this;
        }
    }

    /** A gateway has forwarded a message. */
    record Ack(int id) implements Packet {
        @Override
        public Ack visitFields(Fields f) {
            f.u8(ACK);
            f.varint(id, 1, GatewayAcks.MAX_ID);
            return this;
        }
    }

    private final GatewayAcks acks = new GatewayAcks();
    private final Map<Address, List<Packet>> outbox = new LinkedHashMap<>(); // messages to one peer share packets
    private long gatewayTimeouts; // each makes this node choose other gateways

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
    public void handle(Input<Packet, Start> input, ProtocolContext context, List<Effect<Packet>> effects) {
        switch (input) {
            case Input.CommandReceived(long id, Start(int number, Encodable message)) ->
                forward(new Message(context.self().address(), Subtree.WHOLE, 0, number, message), context);
            case Input.Received(Address from, Message message) -> onMessage(from, message, context);
            case Input.Received(Address from, Ack(int id)) -> acks.onAck(id, context.nowNanos());
            case Input.RttMeasured(Member member, long nanos) -> acks.onRoundTrip(member, nanos);
            case Input.Tick() -> {
                for (GatewayAcks.Pending lost; (lost = acks.pollOverdue(context.nowNanos())) != null; )
                    retry(lost, context);
                outbox.forEach((to, packets) -> {
                    for (Packet packet : packets) effects.add(new Effect.Send<>(to, packet));
                });
                outbox.clear();
                flushAtNanos = Long.MAX_VALUE;
            }
            default -> {}
        }
    }

    @Override
    public long nextDeadlineNanos() {
        return Math.min(flushAtNanos, acks.nextDeadlineNanos());
    }

    private void onMessage(Address from, Message message, ProtocolContext context) {
        if (context.nowNanos() - windowStartNanos >= SECOND_NANOS) {
            windowStartNanos = context.nowNanos();
            forwardedBytes = 0;
        }
        // In an encrypted cluster, a member may also send from behind a NAT whose address is in no member list.
        if (forwardedBytes >= bytesPerSecond || plaintext && !context.hasLiveMemberAt(from)) return;
        if (message.id() != 0) send(from, new Ack(message.id()), context);
        forwardedBytes += (long) forward(message, context) * message.sizeBytes();
    }

    private long salt(Message message) {
        return Hash.mix(message.origin().hashCode()) + gatewayTimeouts;
    }

    /** Sends a message to this node's children, and returns their number. */
    private int forward(Message message, ProtocolContext context) {
        Member self = context.self();
        long start = MemberHashes.hash(self.name());
        List<Member> arc = context.livePeersInArc(start, message.subtree().length());
        if (arc.isEmpty()) return 0; // most members are leaves
        var branches = new Broadcast(context.limits().get(Limit.TREE_FANOUT), salt(message))
                .branches(self, start, message.subtree(), arc);
        for (Broadcast.Branch branch : branches) {
            Limit.TREE_FANOUT.crossedIf(!branch.isLeaf());
            Message part = message.with(branch.subtree(), 0);
            if (!branch.isLeaf() && !branch.child().zone().equals(self.zone()))
                sendToGateway(branch.child(), part, 1, context);
            else send(branch.child().address(), part, context);
        }
        return branches.size();
    }

    private void sendToGateway(Member gateway, Message message, int attempt, ProtocolContext context) {
        int id = acks.add(new GatewayAcks.Pending(gateway, message, attempt, context.nowNanos()));
        send(gateway.address(), message.with(message.subtree(), id), context);
    }

    private void retry(GatewayAcks.Pending lost, ProtocolContext context) {
        if (lost.attempt() == MAX_ATTEMPTS) return;
        CoverageProbe.GATEWAY_REPLACED.hit();
        gatewayTimeouts++;
        Member silent = lost.gateway();
        List<Member> others = context.livePeersInArc(0, Subtree.WHOLE.length()).stream()
                .filter(peer ->
                        peer.zone().equals(silent.zone()) && !peer.name().equals(silent.name()))
                .toList();
        var tree = new SpanningTree<Member>(
                member -> member, context.limits().get(Limit.TREE_FANOUT), salt(lost.message()));
        Member gateway = others.isEmpty() ? silent : others.get(tree.gatewayIndex(others));
        sendToGateway(gateway, lost.message(), lost.attempt() + 1, context);
    }

    private void send(Address to, Packet packet, ProtocolContext context) {
        if (outbox.isEmpty()) flushAtNanos = context.nowNanos();
        outbox.computeIfAbsent(to, key -> new ArrayList<>()).add(packet);
    }
}
