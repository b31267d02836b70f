package dev.grapevine.serf;

import dev.grapevine.core.Address;
import dev.grapevine.core.Input;
import dev.grapevine.serf.memberlist.Message;
import dev.grapevine.serf.memberlist.PacketCodec;
import dev.grapevine.serf.memberlist.PushPull;
import dev.grapevine.serf.msgpack.MalformedMessageException;
import dev.grapevine.serf.types.Bytes;
import dev.grapevine.serf.types.NodeAddress;
import dev.grapevine.serf.types.Timings;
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
 * The memberlist layer: SWIM failure detection and dissemination. Handles all network input. Source:
 * hashicorp/memberlist, state.go.
 */
final class Memberlist {
    /** The minimum number of joins and departures that counts as high churn, however small the cluster. */
    private static final int MIN_CHURN = 8;

    private final SerfContext context;
    private final PacketCodec packets;
    private boolean passive;
    private long queuedBefore;
    private long churnAtLastPushPull;
    private long lastGossipNanos = Long.MIN_VALUE / 2;
    private long packetsReceived;
    private long packetsRejected;
    private long bytesReceived;

    Memberlist(SerfContext context, PacketCodec packets) {
        this.context = context;
        this.packets = packets;
    }

    /** Announces the local node and starts the periodic timers, each at a random offset within its first interval. */
    void start(@Nullable Bytes meta) {
        context.rules.announce(meta, null);
        Timings timings = context.settings.timings;
        context.timers.set(Timer.Singleton.PROBE, context.jittered(timings.probeNanos()));
        context.timers.set(Timer.Singleton.GOSSIP, context.jittered(timings.gossipNanos()));
        context.timers.set(Timer.Singleton.PUSH_PULL, context.jittered(timings.pushPullNanos()));
    }

    /** Handles every input except commands and DNS results. */
    void handle(Input input) {
        switch (input) {
            case Input.Datagram(Address from, ByteBuffer packet) -> onDatagram(from, packet);
            case Input.StreamAccepted(long stream, Address from) -> context.streams.onAccepted(stream, from);
            case Input.StreamConnected(long stream) -> context.streams.onConnected(stream);
            case Input.StreamBytes(long stream, ByteBuffer bytes) -> context.streams.onBytes(stream, bytes);
            case Input.StreamEnded(long stream) -> context.streams.onEnded(stream);
            case Input.StreamClosed closed -> context.streams.onClosed(closed.stream(), closed.reason());
            case Input.Paused(long lostNanos) -> onPaused(lostNanos);
            case Input.Tick tick -> context.tasks.runSteps();
            case Input.WallClock(long epochMillis) -> context.setClock(epochMillis);
            default -> {}
        }
    }

    private void onDatagram(Address from, ByteBuffer packet) {
        packetsReceived++;
        bytesReceived += packet.remaining();
        List<Message> messages = new ArrayList<>();
        try {
            packets.decode(packet, messages);
        } catch (MalformedMessageException e) {
            packetsRejected++;
            return;
        }
        if (!messages.isEmpty()) context.unknownSenders.onPacket(from);
        for (Message message : messages) {
            switch (message) {
                case Message.Ping ping -> {
                    if (!passive) context.prober.onPing(ping, from);
                }
                case Message.IndirectPing request -> {
                    if (!passive) context.prober.onIndirectPing(request, from);
                }
                case Message.Ack ack -> context.prober.onAck(ack);
                case Message.Nack nack -> context.prober.onNack(nack);
                case Message.Suspect suspect -> context.rules.suspect(suspect);
                case Message.Alive alive -> context.rules.alive(alive, false);
                case Message.Dead dead -> context.rules.dead(dead);
                case Message.User(Bytes payload) -> context.delegate.onUserMessage(payload);
                case Message.Err err -> packetsRejected++;
                case PushPull state -> packetsRejected++;
            }
        }
    }

    /** Compensates for a local pause: extends all suspicion timeouts by its length and cancels the current probe. */
    private void onPaused(long lostNanos) {
        context.prober.cancel();
        for (Node node : context.nodes.all()) {
            Suspicion suspicion = node.suspicion;
            if (suspicion == null) continue;
            suspicion.postpone(lostNanos);
            context.timers.set(new Timer.SuspicionExpiry(node.name), suspicion.deadlineNanos());
        }
    }

    void tick(Timer.Singleton due) {
        switch (due) {
            case PROBE -> {
                context.timers.set(due, context.now() + context.settings.timings.probeNanos());
                reap();
                if (!passive) context.prober.tick();
            }
            case GOSSIP -> {
                if (!passive) gossip();
                // With nothing to send or no peers, leave the timer off; the next broadcast sets it.
                long interval = context.settings.timings.gossipNanos();
                if (context.outbox.hasGossip() && context.nodes.liveCount() > 1)
                    context.timers.set(
                            due,
                            context.now() + (context.outbox.hasUrgent(context.nodes.size()) ? interval / 5 : interval));
                else expeditePushPullAfterChurn();
            }
            case PUSH_PULL -> {
                // Up to twice memberlist's interval, because round-robin gossip rarely misses a node. Jittered every
                // time, because a burst of churn may have synchronized the nodes.
                context.timers.set(due, context.jittered(pushPullNanos()) + pushPullNanos());
                churnAtLastPushPull = context.nodes.churn();
                if (!passive) pushPull();
            }
            default -> throw new IllegalArgumentException("not a memberlist timer: " + due);
        }
    }

    /**
     * Brings the next gossip round forward after a new broadcast, to within a twentieth of the interval. Rounds stay at
     * least a fifth of the interval apart, so that messages are still batched.
     */
    void expediteGossip() {
        long queued = context.outbox.totalQueued();
        if (queued == queuedBefore || passive) return;
        queuedBefore = queued;
        long interval = context.settings.timings.gossipNanos();
        long early = Math.max(context.jittered(interval / 20 + 1), lastGossipNanos + interval / 5);
        if (early < context.timers.deadlineNanos(Timer.Singleton.GOSSIP))
            context.timers.set(Timer.Singleton.GOSSIP, early);
    }

    /**
     * Brings the next push/pull forward if at least an eighth of the members joined or left since the last one. Gossip
     * misses a node with a small probability per change, and that adds up under churn. When a partition heals, half of
     * all copies go to nodes that already have the message.
     */
    private void expeditePushPullAfterChurn() {
        long threshold = Math.max(MIN_CHURN, context.nodes.size() / 8);
        if (context.nodes.churn() - churnAtLastPushPull < threshold || context.nodes.liveCount() <= 1) return;
        long early = context.jittered(pushPullNanos() / 10);
        if (early < context.timers.deadlineNanos(Timer.Singleton.PUSH_PULL))
            context.timers.set(Timer.Singleton.PUSH_PULL, early);
    }

    long nextDeadlineNanos() {
        return context.tasks.isEmpty() ? context.timers.nextDeadlineNanos() : context.now() + 1;
    }

    /**
     * Runs a gossip round. One dead node gets a copy of what the next live node gets, so that it can refute if it is in
     * fact alive. That copy does not count against the retransmit limit, whereas memberlist may use up a message's
     * transmissions on dead nodes.
     */
    private void gossip() {
        if (!context.outbox.hasGossip()) return;
        lastGossipNanos = context.now();
        for (Node node : context.nodes.sampleGone(1, this::isRecentlyDead)) context.outbox.gossipToDead(node);
        List<Node> targets = context.nodes.gossipOrder.next(
                context.settings.timings.gossipNodes(), node -> !node.isGone() && !context.isSelf(node.name));
        context.outbox.gossip(targets);
    }

    private boolean isRecentlyDead(Node node) {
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
            context.streams.pushPull(peer.address.address(), false, error -> {
                if (error != null) context.memberlistWarn("Push/Pull with " + peer.name + " failed: " + error);
            });
    }

    /**
     * Merges the state in a push/pull response. If the peer considered us gone, sends it the refutation directly: with
     * gossip alone, one peer in 200 would miss it until its next push/pull.
     */
    void mergeResponse(PushPull remote, Address peer, Consumer<@Nullable String> onMerged) {
        long before = context.rules.incarnation();
        merge(remote, error -> {
            if (context.rules.incarnation() != before && !passive)
                context.outbox.send(peer, context.rules.localAlive(), false);
            onMerged.accept(error);
        });
    }

    /** Merges a peer's state. {@code onMerged} receives the error or null. */
    void merge(PushPull remote, Consumer<@Nullable String> onMerged) {
        String error = VersionCheck.check(context.nodes.all(), remote.nodes());
        if (error != null) {
            onMerged.accept(error);
            return;
        }
        boolean isolated = context.nodes.liveCount() <= 1;
        Iterator<PushPull.NodeState> nodes = remote.nodes().iterator();
        context.tasks.add(() -> {
            if (nodes.hasNext()) {
                merge(nodes.next());
                return true;
            }
            BooleanSupplier mergeStep = remote.userState().size() == 0
                    ? () -> false
                    : context.delegate.mergeRemoteState(remote.userState(), remote.join(), isolated);
            context.tasks.add(() -> {
                if (mergeStep.getAsBoolean()) return true;
                onMerged.accept(null);
                return false;
            });
            return false;
        });
    }

    private void merge(PushPull.NodeState node) {
        if (passive && context.isSelf(node.name())) onNameHolder(node);
        else if (node.state() == PushPull.State.ALIVE.ordinal())
            context.rules.alive(
                    new Message.Alive(
                            node.incarnation(), node.name(), node.addr(), node.port(), node.meta(), node.vsn()),
                    false);
        else if (node.state() == PushPull.State.LEFT.ordinal()) {
            if (context.nodes.get(node.name()) == null) context.reapedNodes.add(node);
            else context.rules.dead(new Message.Dead(node.incarnation(), node.name(), node.name()));
        } else if (node.state() == PushPull.State.DEAD.ordinal() || node.state() == PushPull.State.SUSPECT.ordinal())
            // Treat a remote dead state as a suspicion, so that the node can refute it.
            context.rules.suspect(new Message.Suspect(node.incarnation(), node.name(), context.settings.name));
    }

    /** Handles an entry with our name while we wait for the name to become free; it describes the current holder. */
    private void onNameHolder(PushPull.NodeState holder) {
        Node self = context.nodes.get(context.settings.name);
        NodeAddress address =
                NodeAddress.of(holder.addr(), holder.port() == 0 ? context.settings.bindPort : holder.port());
        boolean live =
                holder.state() == PushPull.State.ALIVE.ordinal() || holder.state() == PushPull.State.SUSPECT.ordinal();
        if (self == null || address == null) return;
        if (live && !address.address().equals(context.settings.address.address()))
            context.conflicts.onConflict(self, address);
        else
            // The holder is gone; our next alive message must supersede its incarnation.
            context.rules.supersede(holder.incarnation());
    }

    private void reap() {
        long retention = context.settings.timings.gossipToTheDeadNanos();
        for (Node node : context.nodes.reap(
                node -> context.now() - node.stateChangeNanos > retention && !context.isSelf(node.name)))
            context.reapedNodes.add(node.toWire());
    }

    /**
     * Sets passive mode, in which the node does not gossip, probe or answer pings. It still receives, and runs a
     * push/pull on command.
     */
    void setPassive(boolean enabled) {
        passive = enabled;
        if (enabled) context.prober.cancel();
    }

    /** Returns whether the node is leaving or waiting for its name to become free. */
    boolean isInactive() {
        return passive || context.rules.isLeaving();
    }

    /** Returns the size of the largest user message that fits in a gossip packet. */
    int maxUserBytes() {
        return Outbox.PACKET_BYTES - 2 - packets.overheadBytes() - 3;
    }

    Map<String, Long> metrics() {
        Map<String, Long> metrics = new LinkedHashMap<>();
        metrics.put("packets_sent", context.outbox.packetsSent());
        metrics.put("packet_bytes_sent", context.outbox.bytesSent());
        metrics.put("packets_received", packetsReceived);
        metrics.put("packet_bytes_received", bytesReceived);
        metrics.put("packets_rejected", packetsRejected);
        metrics.put("packet_parts_rejected", packets.partsRejected());
        metrics.put("messages_rejected", context.rules.dropped());
        metrics.put("streams_rejected", context.streams.rejected());
        metrics.put("stream_bytes_sent", context.streams.bytesSent());
        metrics.put("streams_open", (long) context.streams.openStreams());
        metrics.put("member_queue", (long) context.outbox.queue().size());
        return metrics;
    }
}
