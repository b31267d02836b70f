package dev.grapevine.serf;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.serf.memberlist.Message;
import dev.grapevine.serf.memberlist.PacketCodec;
import dev.grapevine.serf.msgpack.Encoding;
import dev.grapevine.serf.msgpack.MsgPackWriter;
import dev.grapevine.serf.types.Bytes;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Sends UDP packets and piggybacks gossip on them. */
final class Outbox {
    /** The maximum packet size, before compression and without the checksum. */
    static final int PACKET_BYTES = 1400;

    private static final int COMPOUND_HEADER_BYTES = 2;
    private static final int COMPOUND_PART_BYTES = 2;

    private final SerfContext context;
    private final PacketCodec codec;
    private final BroadcastQueue queue;
    private final MsgPackWriter scratch = new MsgPackWriter(Encoding.GOSSIP);
    private long fills;
    private long packetsSent;
    private long bytesSent;

    Outbox(SerfContext context, PacketCodec codec) {
        this.context = context;
        this.codec = codec;
        this.queue = new BroadcastQueue(context.settings.timings.retransmitMult());
    }

    BroadcastQueue queue() {
        return queue;
    }

    long packetsSent() {
        return packetsSent;
    }

    long bytesSent() {
        return bytesSent;
    }

    static Bytes encode(Message message) {
        MsgPackWriter to = new MsgPackWriter(Encoding.GOSSIP);
        Message.write(message, to);
        return to.toBytes();
    }

    /** Queues a broadcast about node {@code name}, invalidating any queued one about the same node. */
    void broadcast(Message message, String name, @Nullable Runnable onSent) {
        queue.add(encode(message), name, onSent);
    }

    void send(Address to, Message message, boolean crc) {
        send(to, List.of(encode(message)), crc);
    }

    /** Sends a Serf message immediately, in its own packet. */
    void sendUser(Address to, Bytes payload) {
        send(to, new Message.User(payload), false);
    }

    /**
     * Sends a message with as much piggybacked gossip as fits; {@code n} is the cluster size. An unknown address gets
     * no gossip: it may be a spoofed source, and the transmissions would be wasted.
     */
    void sendWithGossip(Address to, Message message) {
        Bytes first = encode(message);
        List<Bytes> parts = new ArrayList<>();
        parts.add(first);
        int budget = PACKET_BYTES - first.size() - COMPOUND_HEADER_BYTES - codec.overheadBytes();
        if (context.nodes.containsAddress(to)) fill(to, null, true, budget, parts);
        send(to, parts, false);
    }

    private boolean anyQueue(Predicate<BroadcastQueue> predicate) {
        return predicate.test(queue) || context.queues.stream().anyMatch(predicate);
    }

    boolean hasGossip() {
        return anyQueue(candidate -> candidate.size() > 0);
    }

    /**
     * Returns whether any queue has an {@linkplain BroadcastQueue#hasUrgent urgent} message in a cluster of {@code n}.
     */
    boolean hasUrgent(int n) {
        return anyQueue(candidate -> candidate.hasUrgent(n));
    }

    /** Returns the total number of messages ever queued. */
    long totalQueued() {
        long totalQueued = queue.totalQueued();
        for (BroadcastQueue serfQueue : context.queues) totalQueued += serfQueue.totalQueued();
        return totalQueued;
    }

    /** Runs a gossip round, sending one packet to each target. */
    void gossip(List<Node> targets) {
        int budget = PACKET_BYTES - COMPOUND_HEADER_BYTES - codec.overheadBytes();
        for (Node target : targets) {
            List<Bytes> parts = new ArrayList<>();
            fill(target.address.address(), targets.size() > 1 ? target.name : null, false, budget, parts);
            if (parts.isEmpty()) continue;
            send(target.address.address(), parts, target.versions.protocolMax() >= 5);
        }
    }

    /** Sends a possibly dead node what the next target would get, without counting the transmissions. */
    void gossipToDead(Node target) {
        int budget = PACKET_BYTES - COMPOUND_HEADER_BYTES - codec.overheadBytes();
        List<Bytes> parts = new ArrayList<>();
        int used = queue.peek(0, COMPOUND_PART_BYTES, budget, parts);
        List<Bytes> serfMessages = new ArrayList<>();
        for (BroadcastQueue serfQueue : context.queues)
            used += serfQueue.peek(0, COMPOUND_PART_BYTES + 1, budget - used, serfMessages);
        for (Bytes message : serfMessages) parts.add(encode(new Message.User(message)));
        if (!parts.isEmpty()) send(target.address.address(), parts, target.versions.protocolMax() >= 5);
    }

    /**
     * Fills a packet with gossip. Serf's messages may use half of each packet, and all of every second packet so that
     * large ones fit. memberlist gives membership strict priority: after a thousand joins it would fill every packet
     * for a minute, which delays events and lets a leaving node's dead message overtake its intent.
     */
    private void fill(Address to, @Nullable String recipient, boolean piggybacked, int budget, List<Bytes> parts) {
        if (budget <= 0) return;
        int n = context.nodes.size();
        int remaining = budget;
        if (context.queues.stream().anyMatch(serfQueue -> serfQueue.size() > 0))
            remaining -=
                    fillWithSerfMessages(to, n, piggybacked, (fills++ & 1) == 1 ? remaining : remaining / 2, parts);
        queue.take(n, recipient, COMPOUND_PART_BYTES, remaining, parts);
    }

    /** A piggybacked copy is not counted: its recipient may have had one, and the last in the cycle would get none. */
    private int fillWithSerfMessages(Address to, int n, boolean piggybacked, int budget, List<Bytes> parts) {
        List<Bytes> serfMessages = new ArrayList<>();
        int used = 0;
        for (BroadcastQueue serfQueue : context.queues) {
            long skipped = context.delegate.broadcastsToSkip(to, serfQueue);
            used += piggybacked
                    ? serfQueue.peek(skipped, COMPOUND_PART_BYTES + 1, budget - used, serfMessages)
                    : serfQueue.take(n, skipped, COMPOUND_PART_BYTES + 1, budget - used, serfMessages);
        }
        for (Bytes message : serfMessages) parts.add(encode(new Message.User(message)));
        return used;
    }

    /** Sends the parts in one packet, or in several if they exceed the limit of a compound message. */
    void send(Address to, List<Bytes> parts, boolean crc) {
        for (int from = 0; from < parts.size(); from += PacketCodec.MAX_PARTS) {
            List<Bytes> batch = parts.subList(from, Math.min(parts.size(), from + PacketCodec.MAX_PARTS));
            scratch.clear();
            if (batch.size() == 1) scratch.raw(batch.get(0));
            else PacketCodec.compound(batch, scratch);
            ByteBuffer out = context.effects.buffer(scratch.size() + 5 + codec.overheadBytes());
            codec.encode(scratch.view(), crc, out);
            context.effects.add(new Effect.SendDatagram(to, out.flip()));
            packetsSent++;
            bytesSent += out.remaining();
        }
    }
}
