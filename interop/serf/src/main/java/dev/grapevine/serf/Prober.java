package dev.grapevine.serf;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Observation;
import dev.grapevine.membership.ProbeResult;
import dev.grapevine.membership.ProbeType;
import dev.grapevine.serf.memberlist.Message;
import dev.grapevine.serf.memberlist.NodeAddress;
import dev.grapevine.serf.memberlist.PushPull;
import dev.grapevine.serf.msgpack.Bytes;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Probes one node after the other, and pings nodes for others. Source: hashicorp/memberlist, state.go, probeNode. */
final class Prober {
    /** Limit for open pings on behalf of others: a stranger must not make us remember more. */
    private static final int MAX_FORWARDS = 4096;

    private static final int MAX_VOUCHERS = 256;

    private static final class Probe {
        final Node target;
        final long seqNo;
        final long sentNanos;
        final long deadlineNanos;
        final List<String> helpers = new ArrayList<>();
        boolean direct = true;
        boolean streamTried;
        int expectedNacks;
        int nacks;

        Probe(Node target, long seqNo, long sentNanos, long deadlineNanos) {
            this.target = target;
            this.seqNo = seqNo;
            this.sentNanos = sentNanos;
            this.deadlineNanos = deadlineNanos;
        }
    }

    /** A ping sent because {@code requester} asked for it. */
    private record Forward(Address requester, long seqNo, boolean nack) {}

    private final SerfContext context;
    private final Map<Long, Forward> forwards = new LinkedHashMap<>();
    private final Map<Long, Message.Alive> vouchers = new LinkedHashMap<>();
    private @Nullable Probe current;
    private boolean tickMissed;
    private int score;
    private long seqNo;

    Prober(SerfContext context) {
        this.context = context;
    }

    /**
     * Changes this node's own health score (Dadgar et al., "Lifeguard", 2017, local health multiplier). 0 is healthy; a
     * higher score makes this node wait longer before it accuses others.
     */
    void doubt(int delta) {
        score = Math.clamp(score + delta, 0, context.settings.timings.awarenessMax() - 1);
    }

    int healthScore() {
        return score;
    }

    private long nextSeqNo() {
        seqNo = (seqNo + 1) & 0xFFFF_FFFFL;
        return seqNo;
    }

    /**
     * A ping without our own address. The answer then goes to the datagram's source, and every probe saves 47 bytes.
     */
    private static Message.Ping ping(long seqNo, String node) {
        return new Message.Ping(seqNo, node, null, 0, "");
    }

    void tick() {
        if (current != null) {
            tickMissed = true;
            return;
        }
        for (Node target : context.nodes.probes.next(1, node -> !context.isSelf(node.name) && !node.isGone()))
            probe(target);
    }

    private void probe(Node target) {
        long now = context.now();
        Probe probe = new Probe(target, nextSeqNo(), now, now + (score + 1) * context.settings.timings.probeNanos());
        current = probe;
        Message.Ping ping = ping(probe.seqNo, target.name);
        if (target.state == PushPull.State.SUSPECT) accuse(target, ping);
        else context.outbox.sendWithGossip(target.address.address(), ping, context.nodes.size());
        context.timers.set(
                Timer.Kind.PROBE_TIMEOUT.of(probe.seqNo), now + context.settings.timings.probeTimeoutNanos());
        context.timers.set(Timer.Kind.PROBE_END.of(probe.seqNo), probe.deadlineNanos);
    }

    /** Sends the accusation before the ping, so that the answer brings the refutation along. */
    private void accuse(Node target, Message.Ping ping) {
        Message.Suspect suspect = new Message.Suspect(target.incarnation, target.name, context.settings.name);
        List<Bytes> parts = List.of(Outbox.encoded(suspect), Outbox.encoded(ping));
        context.outbox.send(target.address.address(), parts, target.versions.protocolMax() >= 5);
    }

    /**
     * Sends our verdict to a node that we think dead and others call alive, so that it can refute. After a partition
     * some members have reaped that node, and accept it again as it is. Without the verdict it would never learn that
     * others still think it dead.
     */
    void confront(Node dead) {
        long now = context.now();
        if (now < dead.confrontedNanos + context.settings.timings.probeNanos()) return;
        dead.confrontedNanos = now;
        accuse(dead, ping(nextSeqNo(), dead.name));
    }

    /** No direct answer came in time: asks helpers, and tries a stream. */
    void timedOut(long seqNo) {
        Probe probe = current;
        if (probe == null || probe.seqNo != seqNo) return;
        probe.direct = false;
        Node target = probe.target;
        context.detail(() -> "Failed ping: " + target.name + " (timeout reached)");
        List<Node> helpers = context.nodes.sample(
                context.settings.timings.indirectChecks(),
                node -> node.state == PushPull.State.ALIVE && node != target && !context.isSelf(node.name));
        for (Node helper : helpers) {
            boolean nack = helper.versions.protocolMax() >= 4;
            if (nack) probe.expectedNacks++;
            probe.helpers.add(helper.name);
            NodeAddress own = context.settings.address;
            Message.IndirectPing request = new Message.IndirectPing(
                    seqNo,
                    target.address.ip(),
                    target.address.port(),
                    target.name,
                    nack,
                    own.ip(),
                    own.port(),
                    context.settings.name);
            context.outbox.sendWithGossip(helper.address.address(), request, context.nodes.size());
        }
        if (target.versions.protocolMax() >= 3 && probe.deadlineNanos > context.now()) {
            probe.streamTried = true;
            context.exchanger.ping(target, seqNo, probe.deadlineNanos - context.now());
        }
    }

    /** No answer came within the interval. */
    void ended(long seqNo) {
        Probe probe = current;
        if (probe == null || probe.seqNo != seqNo) return;
        current = null;
        if (probe.expectedNacks > 0) doubt(probe.expectedNacks - Math.min(probe.nacks, probe.expectedNacks));
        else doubt(1);
        Node target = probe.target;
        target.failedProbe = observations(probe);
        if (context.nodes.get(target.name) == target)
            context.rules.suspect(new Message.Suspect(target.incarnation, target.name, context.settings.name));
        tickIfMissed();
    }

    /** We know how many helpers got no answer either, but not which. */
    private List<Observation> observations(Probe probe) {
        long took = context.now() - probe.sentNanos;
        List<Observation> all = new ArrayList<>();
        all.add(new Observation(context.settings.name, ProbeType.UDP, "", ProbeResult.TIMEOUT, probe.sentNanos, took));
        ProbeResult outcome = probe.nacks == probe.helpers.size() ? ProbeResult.NACK : ProbeResult.TIMEOUT;
        for (String helper : probe.helpers)
            all.add(new Observation(context.settings.name, ProbeType.INDIRECT, helper, outcome, probe.sentNanos, took));
        if (probe.streamTried)
            all.add(new Observation(
                    context.settings.name, ProbeType.TCP, "", ProbeResult.TIMEOUT, probe.sentNanos, took));
        return all;
    }

    private void succeeded(Probe probe) {
        current = null;
        context.timers.cancel(Timer.Kind.PROBE_TIMEOUT.of(probe.seqNo));
        context.timers.cancel(Timer.Kind.PROBE_END.of(probe.seqNo));
        doubt(-1);
        tickIfMissed();
    }

    private void tickIfMissed() {
        if (!tickMissed) return;
        tickMissed = false;
        tick();
    }

    /** The target answered over a stream although datagrams failed. */
    void streamAnswered(long seqNo) {
        Probe probe = current;
        if (probe == null || probe.seqNo != seqNo) return;
        context.warnBelow("Was able to connect to " + probe.target.name
                + " over TCP but UDP probes failed, network may be misconfigured");
        succeeded(probe);
    }

    /** Drops the running probe. This node did not run for a while, so the probe says nothing about its target. */
    void abandon() {
        Probe probe = current;
        if (probe == null) return;
        current = null;
        context.timers.cancel(Timer.Kind.PROBE_TIMEOUT.of(probe.seqNo));
        context.timers.cancel(Timer.Kind.PROBE_END.of(probe.seqNo));
    }

    void onPing(Message.Ping ping, Address from) {
        if (!ping.node().isEmpty() && !context.isSelf(ping.node())) return;
        Address to = source(ping.sourceAddr(), ping.sourcePort(), from);
        context.outbox.sendWithGossip(
                to, new Message.Ack(ping.seqNo(), context.delegate.ackPayload(to)), context.nodes.size());
    }

    private static Address source(@Nullable Bytes ip, int port, Address from) {
        NodeAddress named = port == 0 ? null : NodeAddress.of(ip, port);
        return named == null ? from : named.address();
    }

    void onIndirectPing(Message.IndirectPing request, Address from) {
        int port = request.port() == 0 ? context.settings.bindPort : request.port();
        NodeAddress target = NodeAddress.of(request.target(), port);
        if (target == null || forwards.size() >= MAX_FORWARDS) return;
        long seq = nextSeqNo();
        Address requester = source(request.sourceAddr(), request.sourcePort(), from);
        forwards.put(seq, new Forward(requester, request.seqNo(), request.nack()));
        context.timers.set(
                Timer.Kind.FORWARD_TIMEOUT.of(seq), context.now() + context.settings.timings.probeTimeoutNanos());
        context.outbox.sendWithGossip(target.address(), ping(seq, request.node()), context.nodes.size());
    }

    void forwardTimedOut(long seq) {
        vouchers.remove(seq);
        Forward forward = forwards.remove(seq);
        if (forward != null && forward.nack)
            context.outbox.sendWithGossip(forward.requester, new Message.Nack(forward.seqNo), context.nodes.size());
    }

    void onAck(Message.Ack ack) {
        Probe probe = current;
        if (probe != null && probe.seqNo == ack.seqNo()) {
            if (probe.direct) context.delegate.onPong(probe.target, context.now() - probe.sentNanos, ack.payload());
            succeeded(probe);
            return;
        }
        Forward forward = forwards.remove(ack.seqNo());
        if (forward != null) {
            context.timers.cancel(Timer.Kind.FORWARD_TIMEOUT.of(ack.seqNo()));
            context.outbox.sendWithGossip(
                    forward.requester, new Message.Ack(forward.seqNo, null), context.nodes.size());
            return;
        }
        Message.Alive vouched = vouchers.remove(ack.seqNo());
        if (vouched != null) {
            context.timers.cancel(Timer.Kind.FORWARD_TIMEOUT.of(ack.seqNo()));
            context.rules.alive(vouched, true);
        }
    }

    void onNack(Message.Nack nack) {
        Probe probe = current;
        if (probe != null && probe.seqNo == nack.seqNo()) probe.nacks++;
    }

    /** Pings a node that was reaped and that others call alive. */
    void vouch(Message.Alive alive, NodeAddress address) {
        if (vouchers.size() >= MAX_VOUCHERS) return;
        for (Message.Alive open : vouchers.values()) if (open.node().equals(alive.node())) return;
        long seq = nextSeqNo();
        vouchers.put(seq, alive);
        context.timers.set(
                Timer.Kind.FORWARD_TIMEOUT.of(seq), context.now() + context.settings.timings.probeTimeoutNanos());
        context.outbox.send(address.address(), ping(seq, alive.node()), false);
    }
}
