package dev.grapevine.serf;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Observation;
import dev.grapevine.membership.ProbeResult;
import dev.grapevine.membership.ProbeType;
import dev.grapevine.serf.memberlist.Message;
import dev.grapevine.serf.memberlist.PushPull;
import dev.grapevine.serf.types.Bytes;
import dev.grapevine.serf.types.NodeAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Probes nodes in round-robin order and relays indirect pings for other nodes. Source: hashicorp/memberlist, state.go,
 * probeNode.
 */
final class Prober {
    /** Limit on outstanding indirect pings, which bounds the memory an attacker can consume. */
    private static final int MAX_FORWARDS = 4096;

    private static final int MAX_VERIFICATIONS = 256;

    private static final class Probe {
        final Node target;
        final long seqNo;
        final long sentNanos;
        final long deadlineNanos;
        final List<String> relays = new ArrayList<>();
        boolean direct = true;
        boolean tcpFallbackSent;
        int expectedNacks;
        int nacks;

        Probe(Node target, long seqNo, long sentNanos, long deadlineNanos) {
            this.target = target;
            this.seqNo = seqNo;
            this.sentNanos = sentNanos;
            this.deadlineNanos = deadlineNanos;
        }
    }

    /** A ping sent on behalf of {@code requester}. */
    private record Forward(Address requester, long seqNo, boolean nack) {}

    private final SerfContext context;
    private final Map<Long, Forward> forwards = new LinkedHashMap<>();
    private final Map<Long, Message.Alive> verifications = new LinkedHashMap<>();
    private @Nullable Probe current;
    private boolean tickMissed;
    private int healthScore;
    private long seqNo;

    Prober(SerfContext context) {
        this.context = context;
    }

    /**
     * Adjusts the local health score (Dadgar et al., "Lifeguard", 2017, local health multiplier). 0 is healthy; a
     * higher score lengthens the wait before this node suspects another.
     */
    void adjustHealthScore(int delta) {
        healthScore = Math.clamp(healthScore + delta, 0, context.settings.timings.awarenessMax() - 1);
    }

    int healthScore() {
        return healthScore;
    }

    private long nextSeqNo() {
        seqNo = (seqNo + 1) & 0xFFFF_FFFFL;
        return seqNo;
    }

    /**
     * Creates a ping without source fields. The ack then goes to the packet's source address, which saves 47 bytes per
     * probe.
     */
    private static Message.Ping ping(long seqNo, String node) {
        return new Message.Ping(seqNo, node, null, 0, "");
    }

    void tick() {
        if (current != null) {
            tickMissed = true;
            return;
        }
        for (Node target : context.nodes.probeOrder.next(1, node -> !context.isSelf(node.name) && !node.isGone()))
            probe(target);
    }

    private void probe(Node target) {
        long now = context.now();
        Probe probe =
                new Probe(target, nextSeqNo(), now, now + (healthScore + 1) * context.settings.timings.probeNanos());
        current = probe;
        Message.Ping ping = ping(probe.seqNo, target.name);
        if (target.state == PushPull.State.SUSPECT) pingSuspect(target, ping);
        else context.outbox.sendWithGossip(target.address.address(), ping);
        context.timers.set(new Timer.ProbeTimeout(probe.seqNo), now + context.settings.timings.probeTimeoutNanos());
        context.timers.set(new Timer.ProbeEnd(probe.seqNo), probe.deadlineNanos);
    }

    /** Sends a suspect message ahead of the ping, so that the refutation is piggybacked on the ack. */
    private void pingSuspect(Node target, Message.Ping ping) {
        Message.Suspect suspect = new Message.Suspect(target.incarnation, target.name, context.settings.name);
        List<Bytes> parts = List.of(Outbox.encode(suspect), Outbox.encode(ping));
        context.outbox.send(target.address.address(), parts, target.versions.protocolMax() >= 5);
    }

    /**
     * Sends a suspect message to a node that is dead here but gossiped as alive, so that it can refute. After a
     * partition, members that have reaped the node accept it again unchanged, and it would otherwise never learn that
     * others still consider it dead.
     */
    void challenge(Node dead) {
        long now = context.now();
        if (now < dead.lastChallengeNanos + context.settings.timings.probeNanos()) return;
        dead.lastChallengeNanos = now;
        pingSuspect(dead, ping(nextSeqNo(), dead.name));
    }

    /** Handles the timeout of the direct ping: sends indirect pings and a TCP fallback ping. */
    void onDirectTimeout(long seqNo) {
        Probe probe = current;
        if (probe == null || probe.seqNo != seqNo) return;
        probe.direct = false;
        Node target = probe.target;
        context.memberlistDebug(() -> "Failed ping: " + target.name + " (timeout reached)");
        List<Node> relays = context.nodes.sample(
                context.settings.timings.indirectChecks(),
                node -> node.state == PushPull.State.ALIVE && node != target && !context.isSelf(node.name));
        for (Node relay : relays) {
            boolean nack = relay.versions.protocolMax() >= 4;
            if (nack) probe.expectedNacks++;
            probe.relays.add(relay.name);
            NodeAddress local = context.settings.address;
            Message.IndirectPing request = new Message.IndirectPing(
                    seqNo,
                    target.address.ip(),
                    target.address.port(),
                    target.name,
                    nack,
                    local.ip(),
                    local.port(),
                    context.settings.name);
            context.outbox.sendWithGossip(relay.address.address(), request);
        }
        if (target.versions.protocolMax() >= 3 && probe.deadlineNanos > context.now()) {
            probe.tcpFallbackSent = true;
            context.streams.ping(target, seqNo, probe.deadlineNanos - context.now());
        }
    }

    /** Handles the end of the probe interval without an ack. */
    void onProbeDeadline(long seqNo) {
        Probe probe = current;
        if (probe == null || probe.seqNo != seqNo) return;
        current = null;
        if (probe.expectedNacks > 0)
            adjustHealthScore(probe.expectedNacks - Math.min(probe.nacks, probe.expectedNacks));
        else adjustHealthScore(1);
        Node target = probe.target;
        target.failedProbe = observations(probe);
        if (context.nodes.get(target.name) == target)
            context.rules.suspect(new Message.Suspect(target.incarnation, target.name, context.settings.name));
        tickIfMissed();
    }

    /** Returns the evidence of a failed probe. Nacks are anonymous, so only their number is known. */
    private List<Observation> observations(Probe probe) {
        String self = context.settings.name;
        long elapsed = context.now() - probe.sentNanos;
        List<Observation> observations = new ArrayList<>();
        observations.add(new Observation(self, ProbeType.UDP, "", ProbeResult.TIMEOUT, probe.sentNanos, elapsed));
        ProbeResult outcome = probe.nacks == probe.relays.size() ? ProbeResult.NACK : ProbeResult.TIMEOUT;
        for (String relay : probe.relays)
            observations.add(new Observation(self, ProbeType.INDIRECT, relay, outcome, probe.sentNanos, elapsed));
        if (probe.tcpFallbackSent)
            observations.add(new Observation(self, ProbeType.TCP, "", ProbeResult.TIMEOUT, probe.sentNanos, elapsed));
        return observations;
    }

    private void succeeded() {
        cancel();
        adjustHealthScore(-1);
        tickIfMissed();
    }

    private void tickIfMissed() {
        if (!tickMissed) return;
        tickMissed = false;
        tick();
    }

    /** Handles an ack to the TCP fallback ping. */
    void onTcpAck(long seqNo) {
        Probe probe = current;
        if (probe == null || probe.seqNo != seqNo) return;
        context.memberlistWarn("Was able to connect to " + probe.target.name
                + " over TCP but UDP probes failed, network may be misconfigured");
        succeeded();
    }

    /** Cancels the current probe after a local pause, since its outcome says nothing about the target. */
    void cancel() {
        Probe probe = current;
        if (probe == null) return;
        current = null;
        context.timers.cancel(new Timer.ProbeTimeout(probe.seqNo));
        context.timers.cancel(new Timer.ProbeEnd(probe.seqNo));
    }

    void onPing(Message.Ping ping, Address from) {
        if (!ping.node().isEmpty() && !context.isSelf(ping.node())) return;
        Address to = source(ping.sourceAddr(), ping.sourcePort(), from);
        context.outbox.sendWithGossip(to, new Message.Ack(ping.seqNo(), context.delegate.ackPayload(to)));
    }

    private static Address source(@Nullable Bytes ip, int port, Address from) {
        NodeAddress explicit = port == 0 ? null : NodeAddress.of(ip, port);
        return explicit == null ? from : explicit.address();
    }

    void onIndirectPing(Message.IndirectPing request, Address from) {
        int port = request.port() == 0 ? context.settings.bindPort : request.port();
        NodeAddress target = NodeAddress.of(request.target(), port);
        if (target == null || forwards.size() >= MAX_FORWARDS) return;
        long seq = nextSeqNo();
        Address requester = source(request.sourceAddr(), request.sourcePort(), from);
        forwards.put(seq, new Forward(requester, request.seqNo(), request.nack()));
        context.timers.set(new Timer.ForwardTimeout(seq), context.now() + context.settings.timings.probeTimeoutNanos());
        context.outbox.sendWithGossip(target.address(), ping(seq, request.node()));
    }

    void onForwardTimeout(long seq) {
        verifications.remove(seq);
        Forward forward = forwards.remove(seq);
        if (forward != null && forward.nack)
            context.outbox.sendWithGossip(forward.requester, new Message.Nack(forward.seqNo));
    }

    void onAck(Message.Ack ack) {
        Probe probe = current;
        if (probe != null && probe.seqNo == ack.seqNo()) {
            if (probe.direct)
                context.delegate.onPingComplete(probe.target, context.now() - probe.sentNanos, ack.payload());
            succeeded();
            return;
        }
        Forward forward = forwards.remove(ack.seqNo());
        if (forward != null) {
            context.timers.cancel(new Timer.ForwardTimeout(ack.seqNo()));
            context.outbox.sendWithGossip(forward.requester, new Message.Ack(forward.seqNo, null));
            return;
        }
        Message.Alive verified = verifications.remove(ack.seqNo());
        if (verified != null) {
            context.timers.cancel(new Timer.ForwardTimeout(ack.seqNo()));
            context.rules.alive(verified, true);
        }
    }

    void onNack(Message.Nack nack) {
        Probe probe = current;
        if (probe != null && probe.seqNo == nack.seqNo()) probe.nacks++;
    }

    /** Pings a reaped node that is gossiped as alive, to verify that it is. */
    void verifyAlive(Message.Alive alive, NodeAddress address) {
        if (verifications.size() >= MAX_VERIFICATIONS) return;
        for (Message.Alive pending : verifications.values()) if (pending.node().equals(alive.node())) return;
        long seq = nextSeqNo();
        verifications.put(seq, alive);
        context.timers.set(new Timer.ForwardTimeout(seq), context.now() + context.settings.timings.probeTimeoutNanos());
        context.outbox.send(address.address(), ping(seq, alive.node()), false);
    }
}
