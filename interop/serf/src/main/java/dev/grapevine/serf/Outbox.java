package dev.grapevine.serf;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.serf.memberlist.Message;
import dev.grapevine.serf.memberlist.PacketCodec;
import dev.grapevine.serf.msgpack.Bytes;
import dev.grapevine.serf.msgpack.Dialect;
import dev.grapevine.serf.msgpack.MsgPackWriter;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Sends datagrams and fills them up with gossip. */
final class Outbox {
    /** The most bytes in a packet, without its checksum and before compression. */
    static final int PACKET_BYTES = 1400;

    private static final int COMPOUND_HEADER_BYTES = 2;
    private static final int COMPOUND_PART_BYTES = 2;

    private final SerfContext context;
    private final PacketCodec codec;
    private final BroadcastQueue queue;
    private final MsgPackWriter scratch = new MsgPackWriter(Dialect.GOSSIP);
    private long fills;
    private long datagrams;
    private long bytes;

    Outbox(SerfContext context, PacketCodec codec) {
        this.context = context;
        this.codec = codec;
        this.queue = new BroadcastQueue(context.settings.timings.retransmitMult());
    }

    BroadcastQueue queue() {
        return queue;
    }

    long datagrams() {
        return datagrams;
    }

    long bytes() {
        return bytes;
    }

    static Bytes encoded(Message message) {
        MsgPackWriter to = new MsgPackWriter(Dialect.GOSSIP);
        Message.write(message, to);
        return to.toBytes();
    }

    /** Queues gossip about {@code name}. It replaces what is queued about that node. */
    void broadcast(Message message, String name, @Nullable Runnable finished) {
        queue.add(encoded(message), name, finished);
    }

    void send(Address to, Message message, boolean crc) {
        send(to, List.of(encoded(message)), crc);
    }

    /** Sends a message of Serf at once, in a packet of its own. */
    void sendUser(Address to, Bytes payload) {
        send(to, new Message.User(payload), false);
    }

    /**
     * Sends one message with as much gossip as fits into the same packet. {@code n}: nodes in the table. An address that
     * is none of theirs gets no gossip: it may be the forged source of a ping, and each copy sent there would be missing
     * elsewhere.
     */
    void sendWithGossip(Address to, Message message, int n) {
        Bytes first = encoded(message);
        List<Bytes> parts = new ArrayList<>();
        parts.add(first);
        int budget = PACKET_BYTES - first.size() - COMPOUND_HEADER_BYTES - codec.overheadBytes();
        if (context.nodes.knows(to)) fill(to, n, null, budget, parts);
        send(to, parts, false);
    }

    private boolean any(Predicate<BroadcastQueue> such) {
        return such.test(queue) || context.queues.stream().anyMatch(such);
    }

    /** Whether gossip is waiting. */
    boolean hasGossip() {
        return any(each -> each.size() > 0);
    }

    /** Whether any gossip is {@linkplain BroadcastQueue#isPressing pressing}, in a table of {@code n}. */
    boolean isPressing(int n) {
        return any(each -> each.isPressing(n));
    }

    /** How many messages were ever queued. */
    long added() {
        long added = queue.added();
        for (BroadcastQueue each : context.queues) added += each.added();
        return added;
    }

    /** Runs a round of gossip: sends each of {@code targets} the messages that are due. */
    void gossip(List<Node> targets, int n) {
        int budget = PACKET_BYTES - COMPOUND_HEADER_BYTES - codec.overheadBytes();
        for (Node target : targets) {
            List<Bytes> parts = new ArrayList<>();
            fill(target.address.address(), n, targets.size() > 1 ? target.name : null, budget, parts);
            if (parts.isEmpty()) continue;
            send(target.address.address(), parts, target.versions.protocolMax() >= 5);
        }
    }

    /** Sends a node that may be dead what the next target would get. The copies do not count as sent. */
    void gossipAside(Node target) {
        int budget = PACKET_BYTES - COMPOUND_HEADER_BYTES - codec.overheadBytes();
        List<Bytes> parts = new ArrayList<>();
        int used = queue.repeat(COMPOUND_PART_BYTES, budget, parts);
        List<Bytes> fromAbove = new ArrayList<>();
        for (BroadcastQueue each : context.queues)
            used += each.repeat(COMPOUND_PART_BYTES + 1, budget - used, fromAbove);
        for (Bytes message : fromAbove) parts.add(user(message));
        if (!parts.isEmpty()) send(target.address.address(), parts, target.versions.protocolMax() >= 5);
    }

    /**
     * Fills a packet. If the upper layer has messages, it may use half of each packet, and all of every other one,
     * since a large message may need that. In the reference membership comes first: after a thousand joins it would
     * fill all packets for a minute. Events would wait that long, and the death notice of a leaving node would overtake
     * its intent.
     */
    private void fill(Address to, int n, @Nullable String reader, int budget, List<Bytes> parts) {
        if (budget <= 0) return;
        int left = budget;
        if (context.queues.stream().anyMatch(each -> each.size() > 0))
            left -= fillFromAbove(to, n, (fills++ & 1) == 1 ? left : left / 2, parts);
        queue.take(n, reader, COMPOUND_PART_BYTES, left, parts);
    }

    private int fillFromAbove(Address to, int n, int budget, List<Bytes> parts) {
        List<Bytes> fromAbove = new ArrayList<>();
        int used = 0;
        for (BroadcastQueue each : context.queues)
            used += each.take(n, context.delegate.skipped(to, each), COMPOUND_PART_BYTES + 1, budget - used, fromAbove);
        for (Bytes message : fromAbove) parts.add(user(message));
        return used;
    }

    private static Bytes user(Bytes payload) {
        byte[] message = new byte[1 + payload.size()];
        message[0] = Message.USER;
        System.arraycopy(payload.array(), 0, message, 1, payload.size());
        return Bytes.of(message);
    }

    /** Sends parts in one packet, or in several if a compound cannot hold them all. */
    void send(Address to, List<Bytes> parts, boolean crc) {
        for (int from = 0; from < parts.size(); from += PacketCodec.MAX_PARTS) {
            List<Bytes> some = parts.subList(from, Math.min(parts.size(), from + PacketCodec.MAX_PARTS));
            scratch.clear();
            if (some.size() == 1) scratch.raw(some.get(0));
            else PacketCodec.compound(some, scratch);
            ByteBuffer out = context.effects.buffer(scratch.size() + 5 + codec.overheadBytes());
            codec.seal(scratch.view(), crc, out);
            context.effects.add(new Effect.SendDatagram(to, out.flip()));
            datagrams++;
            bytes += out.remaining();
        }
    }
}
