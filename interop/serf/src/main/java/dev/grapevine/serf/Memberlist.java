package dev.grapevine.serf;

import dev.grapevine.core.Address;
import dev.grapevine.core.Input;
import dev.grapevine.serf.memberlist.Message;
import dev.grapevine.serf.memberlist.NodeAddress;
import dev.grapevine.serf.memberlist.PacketCodec;
import dev.grapevine.serf.memberlist.PushPull;
import dev.grapevine.serf.memberlist.Timings;
import dev.grapevine.serf.msgpack.Bytes;
import dev.grapevine.serf.msgpack.MalformedMessageException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The lower layer of a node: finds out which nodes are alive, and spreads the changes. It handles the network's inputs.
 * Source: hashicorp/memberlist, state.go.
 */
final class Memberlist {
    /** Fewer joins and departures than this are no rush, however small the cluster. */
    private static final int MIN_RUSH = 8;

    private final SerfContext context;
    private final PacketCodec packets;
    private boolean quiet;
    private long queuedBefore;
    private long turnoverExchanged;
    private long lastGossipNanos = Long.MIN_VALUE / 2;
    private long packetsReceived;
    private long packetsRefused;
    private long bytesReceived;

    Memberlist(SerfContext context, PacketCodec packets) {
        this.context = context;
        this.packets = packets;
    }

    /** Announces this node and starts all cycles, each at a random moment of its first interval. */
    void start(@Nullable Bytes meta) {
        context.rules.announce(meta, null);
        Timings timings = context.settings.timings;
        context.timers.set(Timer.Only.PROBE, context.soon(timings.probeNanos()));
        context.timers.set(Timer.Only.GOSSIP, context.soon(timings.gossipNanos()));
        context.timers.set(Timer.Only.PUSH_PULL, context.soon(timings.pushPullNanos()));
    }

    /** Handles all inputs but commands and looked up addresses. */
    void handle(Input input) {
        switch (input) {
            case Input.Datagram(Address from, ByteBuffer packet) -> onDatagram(from, packet);
            case Input.StreamAccepted(long stream, Address from) -> context.exchanger.onAccepted(stream, from);
            case Input.StreamConnected(long stream) -> context.exchanger.onConnected(stream);
            case Input.StreamBytes(long stream, ByteBuffer bytes) -> context.exchanger.onBytes(stream, bytes);
            case Input.StreamEnded(long stream) -> context.exchanger.onEnded(stream);
            case Input.StreamClosed closed -> context.exchanger.onClosed(closed.stream(), closed.reason());
            case Input.Paused(long lostNanos) -> onPaused(lostNanos);
            case Input.Tick tick -> context.chores.work();
            case Input.WallClock(long epochMillis) -> context.setClock(epochMillis);
            default -> {}
        }
    }

    private void onDatagram(Address from, ByteBuffer packet) {
        packetsReceived++;
        bytesReceived += packet.remaining();
        List<Message> messages = new ArrayList<>();
        try {
            packets.open(packet, messages);
        } catch (MalformedMessageException e) {
            packetsRefused++;
            return;
        }
        if (!messages.isEmpty()) context.strangers.onPacket(from);
        for (Message message : messages) {
            switch (message) {
                case Message.Ping ping -> {
                    if (!quiet) context.prober.onPing(ping, from);
                }
                case Message.IndirectPing request -> {
                    if (!quiet) context.prober.onIndirectPing(request, from);
                }
                case Message.Ack ack -> context.prober.onAck(ack);
                case Message.Nack nack -> context.prober.onNack(nack);
                case Message.Suspect suspect -> context.rules.suspect(suspect);
                case Message.Alive alive -> context.rules.alive(alive, false);
                case Message.Dead dead -> context.rules.dead(dead);
                case Message.User(Bytes payload) -> context.delegate.onUserMessage(payload);
                case Message.Err err -> packetsRefused++;
                case PushPull state -> packetsRefused++;
            }
        }
    }

    /**
     * Silence during a pause of our own is no evidence: suspects get the time back, and the running probe is dropped.
     */
    private void onPaused(long lostNanos) {
        context.prober.abandon();
        for (Node node : context.nodes.all()) {
            Suspicion suspicion = node.suspicion;
            if (suspicion == null) continue;
            suspicion.postpone(lostNanos);
            context.timers.set(new Timer.SuspicionExpiry(node.name), suspicion.deadlineNanos());
        }
    }

    void tick(Timer.Only due) {
        switch (due) {
            case PROBE -> {
                context.timers.set(due, context.now() + context.settings.timings.probeNanos());
                reap();
                if (!quiet) context.prober.tick();
            }
            case GOSSIP -> {
                if (!quiet) gossip();
                // Without messages or receivers no round is set. The next message sets one.
                long interval = context.settings.timings.gossipNanos();
                if (context.outbox.hasGossip() && context.nodes.living() > 1)
                    context.timers.set(
                            due,
                            context.now()
                                    + (context.outbox.isPressing(context.nodes.size()) ? interval / 5 : interval));
                else compareAfterRush();
            }
            case PUSH_PULL -> {
                // Up to twice the reference's pause, because gossip in turns hardly ever misses a node. Random each
                // time, because a rush may have made all nodes start together.
                context.timers.set(due, context.soon(pushPullNanos()) + pushPullNanos());
                turnoverExchanged = context.nodes.turnover();
                if (!quiet) pushPull();
            }
            default -> throw new IllegalArgumentException("a timer of Serf: " + due);
        }
    }

    /**
     * Sends new messages before the next round is due: within a twentieth of the interval. While messages are pressing,
     * rounds are a fifth of the interval apart, so that many messages still share packets.
     */
    void hurry() {
        long queued = context.outbox.added();
        if (queued == queuedBefore || quiet) return;
        queuedBefore = queued;
        long interval = context.settings.timings.gossipNanos();
        long early = Math.max(context.soon(interval / 20 + 1), lastGossipNanos + interval / 5);
        if (early < context.timers.deadlineNanos(Timer.Only.GOSSIP)) context.timers.set(Timer.Only.GOSSIP, early);
    }

    /**
     * Moves the next full exchange forward when an eighth of the members or more came or went since the last. Gossip
     * misses a node with a small probability for each change, and many changes add up. When two halves of a cluster
     * meet again, every other copy goes to a node that has the message already.
     */
    private void compareAfterRush() {
        long rush = Math.max(MIN_RUSH, context.nodes.size() / 8);
        if (context.nodes.turnover() - turnoverExchanged < rush || context.nodes.living() <= 1) return;
        long early = context.soon(pushPullNanos() / 10);
        if (early < context.timers.deadlineNanos(Timer.Only.PUSH_PULL)) context.timers.set(Timer.Only.PUSH_PULL, early);
    }

    long nextDeadlineNanos() {
        return context.chores.isEmpty() ? context.timers.nextDeadlineNanos() : context.now() + 1;
    }

    /**
     * Runs a round of gossip. One dead node gets a copy of what the next living node gets: it may be alive after all,
     * and refute. That copy does not count as sent. The reference may spend the few copies of a message on dead nodes.
     */
    private void gossip() {
        if (!context.outbox.hasGossip()) return;
        lastGossipNanos = context.now();
        for (Node node : context.nodes.sampleGone(1, this::isLatelyDead)) context.outbox.gossipAside(node);
        List<Node> living = context.nodes.gossip.next(
                context.settings.timings.gossipNodes(), node -> !node.isGone() && !context.isSelf(node.name));
        context.outbox.gossip(living, context.nodes.size());
    }

    private boolean isLatelyDead(Node node) {
        return node.state == PushPull.State.DEAD
                && context.now() - node.stateChangeNanos <= context.settings.timings.gossipToTheDeadNanos();
    }

    private long pushPullNanos() {
        int n = context.nodes.size();
        if (n <= 32) return context.settings.timings.pushPullNanos();
        double doublings = Math.ceil(Math.log(n) / Math.log(2) - 5);
        return context.settings.timings.pushPullNanos() * (1 + (long) doublings);
    }

    private void pushPull() {
        List<Node> peers =
                context.nodes.sample(1, node -> node.state == PushPull.State.ALIVE && !context.isSelf(node.name));
        for (Node peer : peers)
            context.exchanger.exchange(peer.address.address(), false, error -> {
                if (error != null) context.warnBelow("Push/Pull with " + peer.name + " failed: " + error);
            });
    }

    /**
     * Merges the state that {@code peer} answered with. If the peer thought us gone, we refute directly: by gossip
     * alone, one peer in two hundred would not learn it before its next full exchange.
     */
    void mergeAnswer(PushPull remote, Address peer, Consumer<@Nullable String> merged) {
        long before = context.rules.incarnation();
        merge(remote, error -> {
            if (context.rules.incarnation() != before && !quiet) context.outbox.send(peer, context.rules.own(), false);
            merged.accept(error);
        });
    }

    /** Merges a peer's state. {@code merged} receives the error, or null. */
    void merge(PushPull remote, Consumer<@Nullable String> merged) {
        String error = VersionCheck.check(context.nodes.all(), remote.nodes());
        if (error != null) {
            merged.accept(error);
            return;
        }
        boolean alone = context.nodes.living() <= 1;
        Iterator<PushPull.NodeState> nodes = remote.nodes().iterator();
        context.chores.add(() -> {
            if (nodes.hasNext()) {
                merge(nodes.next());
                return true;
            }
            BooleanSupplier rest = remote.userState().size() == 0
                    ? () -> false
                    : context.delegate.mergeRemoteState(remote.userState(), remote.join(), alone);
            context.chores.add(() -> {
                if (rest.getAsBoolean()) return true;
                merged.accept(null);
                return false;
            });
            return false;
        });
    }

    private void merge(PushPull.NodeState node) {
        if (quiet && context.isSelf(node.name())) onOurName(node);
        else if (node.state() == PushPull.State.ALIVE.ordinal())
            context.rules.alive(
                    new Message.Alive(
                            node.incarnation(), node.name(), node.addr(), node.port(), node.meta(), node.vsn()),
                    false);
        else if (node.state() == PushPull.State.LEFT.ordinal()) {
            if (context.nodes.get(node.name()) == null) context.graveyard.bury(node);
            else context.rules.dead(new Message.Dead(node.incarnation(), node.name(), node.name()));
        } else if (node.state() == PushPull.State.DEAD.ordinal() || node.state() == PushPull.State.SUSPECT.ordinal())
            // Another node's "dead" counts as a suspicion here, so that the accused can refute it.
            context.rules.suspect(new Message.Suspect(node.incarnation(), node.name(), context.settings.name));
    }

    /** While we wait for our name, entries with that name describe its holder. */
    private void onOurName(PushPull.NodeState holder) {
        Node self = context.nodes.get(context.settings.name);
        NodeAddress address =
                NodeAddress.of(holder.addr(), holder.port() == 0 ? context.settings.bindPort : holder.port());
        boolean living =
                holder.state() == PushPull.State.ALIVE.ordinal() || holder.state() == PushPull.State.SUSPECT.ordinal();
        if (self == null || address == null) return;
        if (living && !address.address().equals(context.settings.address.address()))
            context.conflicts.onConflict(self, address);
        else
            // The holder is dead or gone, and our next announcement must beat it.
            context.rules.outbid(holder.incarnation());
    }

    private void reap() {
        long after = context.settings.timings.gossipToTheDeadNanos();
        for (Node node :
                context.nodes.reap(node -> context.now() - node.stateChangeNanos > after && !context.isSelf(node.name)))
            context.graveyard.bury(node.toWire());
    }

    /**
     * A quiet node announces nothing, probes nobody and answers no pings. It still receives, and exchanges on command.
     */
    void quiet(boolean on) {
        quiet = on;
        if (on) context.prober.abandon();
    }

    /** Whether this node takes no part in the cluster: it leaves, or waits for its name. */
    boolean isAside() {
        return quiet || context.rules.isLeaving();
    }

    /** The largest message of the layer above that gossip can carry, bytes. */
    int maxUserBytes() {
        return Outbox.PACKET_BYTES - 2 - packets.overheadBytes() - 3;
    }

    Map<String, Long> counters() {
        Map<String, Long> counters = new LinkedHashMap<>();
        counters.put("packets_sent", context.outbox.datagrams());
        counters.put("packet_bytes_sent", context.outbox.bytes());
        counters.put("packets_received", packetsReceived);
        counters.put("packet_bytes_received", bytesReceived);
        counters.put("packets_refused", packetsRefused);
        counters.put("packet_parts_refused", packets.partsRefused());
        counters.put("messages_refused", context.rules.dropped());
        counters.put("streams_refused", context.exchanger.refused());
        counters.put("stream_bytes_sent", context.exchanger.bytesSent());
        counters.put("streams_open", (long) context.exchanger.openStreams());
        counters.put("member_queue", (long) context.outbox.queue().size());
        return counters;
    }
}
