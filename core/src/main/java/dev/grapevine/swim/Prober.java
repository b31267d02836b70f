package dev.grapevine.swim;

import dev.grapevine.core.Address;
import dev.grapevine.core.CloseReason;
import dev.grapevine.core.Limit;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Observation;
import dev.grapevine.membership.ProbeResult;
import dev.grapevine.membership.ProbeType;
import dev.grapevine.membership.Status;
import dev.grapevine.protocol.MemberHashes;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Probes members over UDP and, on timeout, through k relays and over TCP in parallel (SWIM §3, Lifeguard). Also relays
 * indirect probes for other nodes, and probes a member immediately when another node asks for confirmation.
 */
final class Prober {
    /** Why a probe is sent, which determines what its failure means. */
    enum Purpose {
        /** The regular round robin. Failure starts a suspicion. */
        ROUTINE,
        /** Another node suspects the member. Failure confirms the suspicion. */
        CONFIRM,
        /** The last check of a suspect whose failure declaration was deferred. Failure declares it failed. */
        FINAL_CHECK,
        /**
         * Another node's table lists the member as suspect or failed. Failure starts a suspicion; otherwise the member
         * refutes.
         */
        CHECK_CLAIM,
        /** The member has failed and may be back. Only an ack matters. */
        RECONNECT,
        /** Like {@link #RECONNECT}, for one of many members that another node's table lists as alive, or that are told of a leave. */
        BULK_RECONNECT,
        /** Another process claims the member's name. An ack keeps that process out. */
        NAME_CONFLICT
    }

    private static final class Probe {
        final int sequence;
        final MemberState state;
        final Member target;
        final Purpose purpose;
        final long startedNanos;
        final Consumer<Boolean> callback;
        final List<Observation> observations = new ArrayList<>(); // empty for most probes
        /** The relays by address, with their names. */
        Map<Address, String> relays = Map.of();
        /** When the relays were asked; until then, when the probe was sent. */
        long requestedNanos;

        int digest; // sent in the last ping
        boolean timeoutRestarted; // whether the current timeout was restarted after a local pause
        int healthScore; // of this node, at the start
        boolean udpTimedOut;
        boolean hadGrace; // whether the last timeout was extended for a busy member
        boolean tcpFailed;
        boolean tcpStarted;
        boolean tcpAccepted;
        boolean refused;
        // Relays that sent a nack. A set, because the network may deliver a nack twice.
        Set<Address> nacked = Set.of(); // never iterated, so hash order does not matter

        Probe(int sequence, MemberState state, Purpose purpose, long startedNanos, Consumer<Boolean> callback) {
            this.sequence = sequence;
            this.state = state;
            this.target = state.member;
            this.purpose = purpose;
            this.startedNanos = startedNanos;
            this.callback = callback;
            this.requestedNanos = startedNanos;
        }
    }

    /** An indirect probe on behalf of another node. */
    private record Relay(ReturnAddress requester, int requesterSequence, Address target, long endNanos) {}

    private static final int MAX_PROBES = 1_024; // limits the probes that anti-entropy triggers
    private static final int MAX_SUSPICION_PROBES = 32; // half of a driver's outbound connections
    private static final int SEQUENCES = 1 << 14; // two bytes as a varint
    private static final int CANDIDATES_PER_RELAY = 3;

    private final MembershipContext context;
    private final SuspicionTracker suspicions;
    private final MemberUpdates memberUpdates;
    private final RttEstimator ownZoneRtt = new RttEstimator();
    private final RttEstimator otherZonesRtt =
            new RttEstimator(); // apart, since its samples are few and may be far longer

    private final Map<Integer, Probe> probes = new LinkedHashMap<>();
    private final Map<Integer, Relay> relays = new LinkedHashMap<>();
    private int sequence;
    private @Nullable String provenRelay;
    private ProbeTotals totals = ProbeTotals.NONE;

    Prober(MembershipContext context, SuspicionTracker suspicions, MemberUpdates memberUpdates) {
        this.memberUpdates = memberUpdates;
        this.context = context;
        this.suspicions = suspicions;
    }

    /** Picks a random initial sequence number. */
    void start() {
        sequence = context.random.nextInt(SEQUENCES);
    }

    // ---- probing ----

    /**
     * Probes a member, unless a probe for the same purpose or too many others are already running. Returns whether a
     * probe was started.
     */
    boolean probe(MemberState state, Purpose purpose) {
        return probe(state, purpose, acked -> {});
    }

    /** Probes a member. {@code callback} receives whether it acked, unless the result is inconclusive. */
    boolean probe(MemberState state, Purpose purpose, Consumer<Boolean> callback) {
        // A final check always starts afresh: an earlier one may be for an older incarnation and so decide nothing.
        if (purpose != Purpose.FINAL_CHECK)
            for (Probe running : probes.values())
                if (running.state == state && running.purpose == purpose) return false;
        if (probes.size() >= maxProbes(purpose)) return false;
        Probe probe = new Probe(nextSequence(), state, purpose, context.nowNanos, callback);
        probe.healthScore = context.health.score();
        probes.put(probe.sequence, probe);
        state.probedNanos = context.nowNanos;
        Member target = state.member;
        if (context.settings.phiThreshold() > 0) {
            if (state.phiAccrual == null) state.phiAccrual = new PhiAccrual(context.settings);
            state.phiAccrual.onProbe(context.nowNanos);
        }
        context.send(target.address(), ping(probe));
        // Lifeguard's buddy system: the probe carries the suspicion, so that the member can refute it with its ack.
        if (target.status() == Status.FAILED) context.send(target.address(), new Message.MemberRecord(target));
        else if (target.status() == Status.SUSPECT) context.send(target.address(), context.suspicionOf(target));
        long timeout = timeout(state);
        context.timers.set(new Timer.ProbeTimeout(probe.sequence), context.nowNanos + timeout);
        if (usesTcpImmediately(purpose)) probeOverTcp(probe, timeout + fallbackTimeout(state, timeout));
        return true;
    }

    /** Probes a member that another node lists as suspect or failed, and sends it that record to refute. */
    void checkClaim(MemberState state, Member claim) {
        if (probe(state, Purpose.CHECK_CLAIM))
            context.send(
                    state.member.address(),
                    new Message.MemberRecord(state.member.withStatus(claim.status(), claim.incarnation())));
    }

    /**
     * Limits the probes that suspicions trigger. Each costs relays and a connection, and may start another suspicion, so
     * without a limit an overload would sustain itself.
     */
    private int maxProbes(Purpose purpose) {
        return switch (purpose) {
            case CONFIRM, FINAL_CHECK, CHECK_CLAIM -> {
                int reconnects = 0; // they cost one packet each
                for (Probe probe : probes.values()) if (isReconnect(probe.purpose)) reconnects++;
                yield reconnects + MAX_SUSPICION_PROBES;
            }
            case BULK_RECONNECT -> MAX_PROBES;
            case ROUTINE, RECONNECT, NAME_CONFLICT -> Integer.MAX_VALUE; // paced by timers, or by the joiner
        };
    }

    private static boolean isReconnect(Purpose purpose) {
        return purpose == Purpose.RECONNECT || purpose == Purpose.BULK_RECONNECT;
    }

    private static boolean usesTcpImmediately(Purpose purpose) {
        return purpose == Purpose.CONFIRM || purpose == Purpose.NAME_CONFLICT;
    }

    /**
     * Silence on this node's own paths does not show that a member is gone. Only a confirmation needs no relays, because it
     * is itself one of several opinions.
     */
    private static boolean asksRelays(Purpose purpose) {
        return purpose != Purpose.CONFIRM;
    }

    private Message.Ping ping(Probe probe) {
        // Anti-entropy can trigger hundreds of probes at once. If each carried a digest, a healed partition would cause
        // all-to-all table comparisons.
        boolean bulk = probe.purpose == Purpose.BULK_RECONNECT || probe.purpose == Purpose.CHECK_CLAIM;
        probe.digest = bulk ? 0 : context.digest();
        return new Message.Ping(probe.sequence, MemberHashes.identityTag(probe.target), probe.digest);
    }

    ProbeTotals totals() {
        return totals;
    }

    private RttEstimator rtt(@Nullable Member member) {
        return member == null || member.zone().equals(context.self.member.zone()) ? ownZoneRtt : otherZonesRtt;
    }

    long roundTripNanos(MemberState state) {
        return state.rttMicros > 0 ? state.rttMicros * 1000L : rtt(state.member).smoothedNanos();
    }

    private long timeout(MemberState state) {
        return context.health.scale(rtt(state.member)
                .timeoutNanos(
                        state.rttMicros * 1000L,
                        context.settings.minProbeTimeoutNanos(),
                        context.settings.maxProbeTimeoutNanos()));
    }

    /**
     * Returns how long the indirect and TCP probes get after the direct probe's {@code timeout}: an overloaded member
     * acks late.
     */
    private long fallbackTimeout(MemberState state, long timeout) {
        long base =
                state.phiAccrual == null ? context.settings.probeIntervalNanos() / 2 : state.phiAccrual.timeoutNanos();
        return Math.max(2 * timeout, context.health.scale(base));
    }

    private int nextSequence() {
        do sequence = (sequence + 1) % SEQUENCES;
        while (probes.containsKey(sequence) || relays.containsKey(sequence));
        return sequence;
    }

    /** Handles a probe timeout. The first one starts the indirect and TCP probes; the second one fails the probe. */
    void timeout(int sequence) {
        Probe probe = probes.get(sequence);
        if (probe == null) return;
        if (probe.udpTimedOut) {
            long graceNanos =
                    probe.tcpAccepted && !probe.tcpFailed && !probe.hadGrace ? context.health.busyGraceNanos() : 0;
            probe.hadGrace = true;
            if (graceNanos > 0) context.timers.set(new Timer.ProbeTimeout(sequence), context.nowNanos + graceNanos);
            else fail(probe);
            return;
        }
        long sentNanos = context.handshakes.sentNanos(probe.target.address(), probe.startedNanos);
        if (sentNanos > probe.startedNanos && sentNanos + timeout(probe.state) > context.nowNanos) {
            context.timers.set(new Timer.ProbeTimeout(sequence), sentNanos + timeout(probe.state));
            return;
        }
        probe.udpTimedOut = true;
        probe.timeoutRestarted = false;
        observe(
                probe,
                context.usesTcp.test(probe.target.address()) ? ProbeType.TCP : ProbeType.UDP,
                "",
                ProbeResult.TIMEOUT);
        long timeout = timeout(probe.state);
        if (isReconnect(probe.purpose)) {
            fail(probe);
            return;
        }
        if (asksRelays(probe.purpose)) {
            probe.requestedNanos = context.nowNanos;
            probe.relays = new LinkedHashMap<>();
            probe.nacked = new HashSet<>();
            Message request =
                    new Message.PingRequest(sequence, MemberHashes.identityTag(probe.target), probe.target.address());
            for (Member relay : chooseRelays(probe)) {
                probe.relays.put(relay.address(), relay.name());
                context.send(relay.address(), request);
            }
        }
        if (!probe.tcpStarted) probeOverTcp(probe, fallbackTimeout(probe.state, timeout));
        context.timers.set(new Timer.ProbeTimeout(sequence), context.nowNanos + fallbackTimeout(probe.state, timeout));
        failIfExhausted(probe);
    }

    /**
     * Picks the relays with the shortest detour from a random sample. The first stays random, because nearby relays may
     * share our network problem or the target's.
     */
    private List<Member> chooseRelays(Probe probe) {
        int limit = context.settings.indirectProbes();
        List<Member> candidates =
                context.table.sample(CANDIDATES_PER_RELAY * limit, context.self, probe.state, context.random);
        int count = Math.min(limit, candidates.size());
        // Unsigned, so that an unknown detour counts as the longest.
        Comparator<Member> byDetour =
                Comparator.comparing(relay -> context.detour.applyAsLong(relay, probe.target), Long::compareUnsigned);
        for (int index = 1; index < count; index++) {
            Member nearest = Collections.min(candidates.subList(index, candidates.size()), byDetour);
            Collections.swap(candidates, index, candidates.indexOf(nearest));
        }
        List<Member> chosen = new ArrayList<>(candidates.subList(0, count));
        Member proven = provenRelay();
        if (count > 0 && proven != null && !proven.name().equals(probe.target.name()) && !chosen.contains(proven))
            chosen.add(proven);
        return chosen;
    }

    /** Returns the relay that last bridged a gap, if it is alive. Where few members can, a random sample misses them. */
    @Nullable
    Member provenRelay() {
        Member relay = provenRelay == null ? null : context.table.member(provenRelay);
        Address sender = context.health.lastSender();
        // While relays do not even nack, a member that reaches this node is a better guess than a random one.
        if (relay == null && sender != null && context.health.score() > 0)
            relay = context.table.addresses.memberAt(sender);
        return relay != null && relay.status() == Status.ALIVE && !relay.name().equals(context.selfName())
                ? relay
                : null;
    }

    private void probeOverTcp(Probe probe, long timeoutNanos) {
        probe.tcpStarted = true;
        context.effects.add(
                new Membership.Effect.SendByStream(probe.target.address(), probe.sequence, ping(probe), timeoutNanos));
    }

    void onStreamAccepted(int sequence) {
        Probe probe = probes.get(sequence);
        if (probe != null) probe.tcpAccepted = true;
    }

    void onStreamFailed(int sequence, CloseReason reason) {
        Probe probe = probes.get(sequence);
        if (probe == null || probe.tcpFailed) return;
        probe.tcpFailed = true;
        probe.refused |= reason == CloseReason.REFUSED;
        observe(probe, ProbeType.TCP, "", toResult(reason));
        failIfExhausted(probe); // a refusal alone proves nothing, since a firewall may send it
    }

    private static ProbeResult toResult(CloseReason reason) {
        return switch (reason) {
            case REFUSED -> ProbeResult.REFUSED;
            case UNREACHABLE -> ProbeResult.UNREACHABLE;
            case TIMED_OUT -> ProbeResult.TIMEOUT;
            case LOCAL, REMOTE, RESET, OVERLOADED -> ProbeResult.RESET;
        };
    }

    private void observe(Probe probe, ProbeType type, String relay, ProbeResult result) {
        probe.observations.add(new Observation(
                context.selfName(), type, relay, result, probe.startedNanos, context.nowNanos - probe.startedNanos));
    }

    // Ends the probe early once every path has failed.
    private void failIfExhausted(Probe probe) {
        if (probe.udpTimedOut && probe.tcpFailed && probe.nacked.size() == probe.relays.size()) fail(probe);
    }

    private void fail(Probe probe) {
        probes.remove(probe.sequence);
        context.timers.cancel(new Timer.ProbeTimeout(probe.sequence));
        if (probe.tcpStarted && !probe.tcpFailed)
            observe(probe, ProbeType.TCP, "", probe.tcpAccepted ? ProbeResult.BUSY : ProbeResult.TIMEOUT);
        MemberState state = probe.state;
        int missingNacks = probe.relays.isEmpty() ? 1 : probe.relays.size() - probe.nacked.size();
        context.health.onProbeFailed(probe.purpose == Purpose.ROUTINE, missingNacks, probe.refused);
        if (!probe.refused && (!probe.nacked.isEmpty() || probe.purpose == Purpose.CONFIRM))
            context.flapDamper.onConfirmedUnreachable(probe.target.name());
        // A failed member is expected to be silent, so that says nothing about this node's health.
        if (isReconnect(probe.purpose)) return;
        // In an overload acks are late too, unless all nacks came in time.
        boolean mayBeLate = context.health.isOverloaded()
                && missingNacks > 0
                && context.table.live() > LocalHealth.MAX_MEMBERS_WITHOUT_OVERLOAD;
        boolean inconclusive = !probe.refused && (mayBeLate || !context.health.maySuspect(probe.requestedNanos));
        if (inconclusive) context.health.markDegraded();
        // The member refuted, moved or restarted meanwhile, so this probe proves nothing about its current state.
        if (state.row < 0
                || state.member.generation() != probe.target.generation()
                || state.member.incarnation() != probe.target.incarnation()
                || !state.member.isLive()) return;
        // With phi accrual a degraded node can wait for a minute, and so outlast its own outage.
        boolean hasRecovered = state.phiAccrual != null && probe.healthScore > 0 && context.health.score() == 0;
        if (inconclusive || hasRecovered) {
            // Not even a relay replied, or this node was degraded, so the problem is more likely local.
            if (probe.purpose == Purpose.FINAL_CHECK) suspicions.postpone(state);
            return;
        }
        switch (probe.purpose) {
            case ROUTINE, CHECK_CLAIM, CONFIRM -> context.view().onProbeFailed(state, probe.observations);
            case FINAL_CHECK -> suspicions.onFinalProbeFailed(state, probe.observations);
            case NAME_CONFLICT, RECONNECT, BULK_RECONNECT -> {}
        }
        probe.callback.accept(false);
    }

    /**
     * Restarts the running timeouts after a local pause. Each restarts only once, or a starved process would never
     * decide.
     */
    void onPause() {
        for (Probe probe : probes.values()) {
            if (probe.state.phiAccrual != null) probe.state.phiAccrual.onPause(context.nowNanos);
            Timer timer = new Timer.ProbeTimeout(probe.sequence);
            long dueNanos = context.nowNanos + timeout(probe.state);
            if (!probe.timeoutRestarted && dueNanos > context.timers.deadlineNanos(timer))
                context.timers.set(timer, dueNanos);
            probe.timeoutRestarted = true;
        }
    }

    // ---- acks ----

    void onAck(Message.Ack ack, ReturnAddress from, AntiEntropy antiEntropy) {
        Relay relay = relays.get(ack.sequence());
        if (relay != null && isSameHost(relay.target(), from.address())) {
            relays.remove(ack.sequence());
            context.timers.cancel(new Timer.RelayNack(ack.sequence()));
            context.send(relay.requester(), new Message.Ack(relay.requesterSequence(), 0));
            return;
        }
        Probe probe = probes.get(ack.sequence());
        if (probe == null ? ack.sequence() < SEQUENCES : probe.udpTimedOut) context.health.onDelay();
        if (probe == null) return;
        ProbeType type = ackType(probe, from);
        if (type == null) return;
        probes.remove(ack.sequence());
        context.timers.cancel(new Timer.ProbeTimeout(ack.sequence()));
        MemberState state = probe.state;
        state.ackedNanos = context.nowNanos;
        if (state.phiAccrual != null) state.phiAccrual.onResponse(context.nowNanos);
        boolean isDirect = type != ProbeType.INDIRECT && !from.isStream();
        context.health.onProbeAcked(probe.purpose == Purpose.ROUTINE, isDirect);
        // The member is alive, and its refutation is in flight or lost. Check again later, or the suspicion would never
        // end.
        if (probe.purpose == Purpose.FINAL_CHECK && state.suspicion != null) suspicions.postpone(state);
        // An ack that comes long after the host has accepted a connection measures a pause, not the network.
        boolean wasPaused = probe.tcpAccepted
                && context.nowNanos - probe.startedNanos > 2 * context.settings.maxProbeTimeoutNanos();
        if (isDirect && !wasPaused) {
            long rttNanos = context.nowNanos - context.handshakes.sentNanos(probe.target.address(), probe.startedNanos);
            rtt(state.member).addSample(rttNanos);
            totals = totals.plus(rttNanos);
            state.rttMicros = RttEstimator.smooth(state.rttMicros, rttNanos);
            context.effects.add(new Membership.Effect.RttMeasured(state.member, rttNanos));
        }
        if (type == ProbeType.INDIRECT && !probe.tcpAccepted)
            provenRelay = probe.relays.get(relayAt(probe, from.address()));
        if (!isDirect && probe.udpTimedOut)
            context.effects.add(new Membership.Effect.DirectProbeFailed(state.member.address()));
        probe.callback.accept(true);
        memberUpdates.departures.onAck(probe.target, probe.startedNanos);
        if (type != ProbeType.INDIRECT && probe.digest != 0)
            context.effects.add(new Membership.Effect.DigestCompared(
                    state.member.address(), ack.digest() == 0, probe.startedNanos));
        if (type != ProbeType.INDIRECT) {
            antiEntropy.onDigest(from, ack.digest() == 0 ? probe.digest : ack.digest());
            antiEntropy.pullAwaitedPeers(from);
        }
    }

    private @Nullable ProbeType ackType(Probe probe, ReturnAddress from) {
        if (from.isStream()) return probe.tcpStarted ? ProbeType.TCP : null;
        if (from.address().equals(probe.target.address())) return from.isTcp() ? ProbeType.TCP : ProbeType.UDP;
        if (probe.relays.containsKey(from.address())) return ProbeType.INDIRECT;
        if (isSameHost(probe.target.address(), from.address())) return from.isTcp() ? ProbeType.TCP : ProbeType.UDP;
        return probe.relays.containsKey(relayAt(probe, from.address())) ? ProbeType.INDIRECT : null;
    }

    /**
     * A NAT may send a reply from another port than the one that was addressed, and a dual-stack member from its other address. The
     * sequence number identifies the probe.
     */
    private boolean isSameHost(Address addressed, Address source) {
        Member member = context.table.addresses.memberAt(addressed);
        for (Address address : member == null ? List.of(addressed) : member.addresses())
            if (address.withPort(source.port()).equals(source)) return true;
        return false;
    }

    /** Returns the address of the relay that a reply is from; {@code source} itself if it is from none. */
    private Address relayAt(Probe probe, Address source) {
        if (probe.relays.containsKey(source)) return source;
        for (Address relay : probe.relays.keySet()) if (isSameHost(relay, source)) return relay;
        return source;
    }

    void onNack(Message.Nack nack, ReturnAddress from) {
        Probe probe = probes.get(nack.sequence());
        if (probe == null) return;
        Address address = relayAt(probe, from.address());
        String relay = probe.relays.get(address);
        if (relay == null || !probe.nacked.add(address)) return;
        observe(probe, ProbeType.INDIRECT, relay, ProbeResult.NACK);
        // Relays nack early on purpose. Until all have, an ack may still arrive through the others.
        failIfExhausted(probe);
    }

    // ---- probed by others ----

    void onPing(Message.Ping ping, ReturnAddress from, boolean leaving, AntiEntropy antiEntropy) {
        Member self = context.self.member;
        if (leaving) { // the gossip about it may still wait for handshakes
            if (context.handshakes.usesTls())
                context.send(
                        from,
                        new Message.Update.Left(self.name(), self.generation(), self.incarnation(), self.name(), 0));
            return;
        }
        if (ping.target() != 0 && ping.target() != MemberHashes.identityTag(self)) {
            // The ping was meant for an earlier process at this address. Reply with the current identity.
            context.send(from, new Message.MemberRecord(self));
            return;
        }
        int digest = context.digest();
        context.send(from, new Message.Ack(ping.sequence(), digest == ping.digest() ? 0 : digest));
        if (ping.digest() != 0) antiEntropy.onDigest(from, ping.digest());
    }

    void onPingRequest(Message.PingRequest request, ReturnAddress from) {
        relays.values().removeIf(relay -> relay.endNanos() < context.nowNanos);
        if (context.limits.isReached(Limit.RELAYED_PROBES, relays.size())
                || request.address().equals(context.self.member.address())) return;
        int relaySequence = nextSequence();
        Member target = context.table.addresses.memberAt(request.address());
        long timeout = rtt(target)
                .timeoutNanos(0, context.settings.minProbeTimeoutNanos(), context.settings.maxProbeTimeoutNanos());
        relays.put(
                relaySequence,
                new Relay(
                        from,
                        request.sequence(),
                        request.address(),
                        context.nowNanos + context.settings.probeIntervalNanos()));
        // Whoever has an unknown address may belong to another cluster, and would answer with its identity.
        if (target != null || !context.needsAgreement())
            context.send(request.address(), new Message.Ping(relaySequence, request.target(), 0));
        // At 80 % of the timeout, as in Lifeguard.
        context.timers.set(new Timer.RelayNack(relaySequence), context.nowNanos + timeout * 4 / 5);
    }

    void onRelayTimeout(int sequence) {
        Relay relay = relays.get(sequence);
        if (relay != null) context.send(relay.requester(), new Message.Nack(relay.requesterSequence()));
    }

    void onConfirmRequest(Message.ConfirmRequest request, ReturnAddress from) {
        MemberState state = context.table.state(request.name());
        if (state == context.self) {
            memberUpdates.self.onClaim(request.generation(), request.incarnation(), Status.SUSPECT, null, from);
            return;
        }
        if (state == null || state.member.generation() != request.generation()) return;
        if (state.member.incarnation() > request.incarnation() || !state.member.isLive()) {
            // Our record is newer: the member has refuted, or its failure is already known.
            context.send(from, new Message.MemberRecord(state.member));
            return;
        }
        probe(state, Purpose.CONFIRM, acked -> {
            // A NAT's flow for the source may have expired by now, if the request has waited through a pause.
            if (!acked) context.send(from.sender(), context.suspicionOf(state.member));
            // Only a refutation ends the suspicion, and its reporter may have no path on which to ask for one.
            else if (state.member.incarnation() == request.incarnation()) context.send(state.member.address(), request);
        });
    }
}
