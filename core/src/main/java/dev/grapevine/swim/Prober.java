package dev.grapevine.swim;

import dev.grapevine.core.Address;
import dev.grapevine.core.CloseReason;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.Observation;
import dev.grapevine.membership.ProbeResult;
import dev.grapevine.membership.ProbeType;
import dev.grapevine.membership.Status;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.ToLongBiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Probes members: first by datagram; without an answer in time, through k relays and by stream at once (SWIM §3,
 * Lifeguard). Also relays probes for other nodes, and probes a member at once when another node accuses it.
 */
final class Prober {
    /** Why a probe is made. This decides what a failed probe means. */
    enum Purpose {
        /** The regular round robin. On failure this node accuses the member. */
        ROUTINE,
        /** Another node accused the member. On failure this node confirms. */
        CONFIRM,
        /** The verdict on a suspect was postponed. On failure the member is declared failed. */
        VERIFY,
        /**
         * Another node's table lists the member as suspect or failed. On failure this node accuses it; an answer
         * refutes the claim.
         */
        DOUBT,
        /** The member had failed. Only an answer matters. */
        REVIVE,
        /** The same for a member that is alive in another node's table, together with many others. */
        RETURN,
        /** Another process claims the member's name. An answer keeps that process out. */
        NAME
    }

    private static final class Probe {
        final int sequence;
        final Entry entry;
        final Member target;
        final Purpose purpose;
        final long startedNanos;
        final Consumer<Boolean> whenDone;
        final List<Observation> observations = new ArrayList<>(); // empty for most probes
        /** The relays by address, with their names. */
        Map<Address, String> relays = Map.of();
        /** When the relays were asked; until then, when the probe was sent. */
        long requestedNanos;

        int digest; // that of the last ping
        boolean restarted; // its present timeout, after a pause of this process
        boolean directOver;
        boolean streamOver;
        boolean streamAsked;
        boolean streamAccepted;
        boolean refused;
        // Relays that sent a nack. A set, because the network may deliver a nack twice.
        Set<Address> nacked = Set.of(); // only looked up and counted, never iterated

        Probe(int sequence, Entry entry, Purpose purpose, long startedNanos, Consumer<Boolean> whenDone) {
            this.sequence = sequence;
            this.entry = entry;
            this.target = entry.member;
            this.purpose = purpose;
            this.startedNanos = startedNanos;
            this.whenDone = whenDone;
            this.requestedNanos = startedNanos;
        }
    }

    /** A probe made for another node. */
    private record Relay(Route requester, int theirSequence, Address target, long endNanos) {}

    private static final int MAX_RELAYS = 256;
    private static final int MAX_PROBES = 1_024; // limit for probes after a table difference
    private static final int SEQUENCES = 1 << 14; // two bytes as a varint
    private static final int DRAWN_PER_HELPER = 3;
    private static final int DETOURS_REPORTED =
            5; // at 10 % loss, chance alone produces this streak once in 4000 probes

    private final Turn turn;
    private final Suspicions suspicions;
    private final RoundTrip roundTrip = new RoundTrip();
    private final Map<Integer, Probe> probes = new LinkedHashMap<>();
    private final Map<Integer, Relay> relays = new LinkedHashMap<>();
    private int sequence;
    private ToLongBiFunction<Member, Member> detour = (relay, target) -> -1;

    Prober(Turn turn, Suspicions suspicions) {
        this.turn = turn;
        this.suspicions = suspicions;
        this.sequence = turn.random.nextInt(SEQUENCES);
    }

    /** Prefers relays with a short {@code detour} from now on. */
    void prefer(ToLongBiFunction<Member, Member> detour) {
        this.detour = detour;
    }

    // ---- probing ----

    /** Probes a member, unless a probe for that purpose runs already. Returns whether it began. */
    boolean probe(Entry entry, Purpose purpose) {
        return probe(entry, purpose, answered -> {});
    }

    /** The same. {@code whenDone} is called with whether the member answered, unless this node doubts its own health. */
    boolean probe(Entry entry, Purpose purpose, Consumer<Boolean> whenDone) {
        // A final probe always begins anew: an earlier one may concern an older incarnation and then decides nothing.
        if (purpose != Purpose.VERIFY)
            for (Probe running : probes.values())
                if (running.entry == entry && running.purpose == purpose) return false;
        if (purpose == Purpose.RETURN && probes.size() >= MAX_PROBES) return false;
        Probe probe = new Probe(nextSequence(), entry, purpose, turn.nowNanos, whenDone);
        probes.put(probe.sequence, probe);
        Member target = entry.member;
        if (turn.settings.phiThreshold() > 0) {
            if (entry.silence == null) entry.silence = new PhiAccrual(turn.settings);
            entry.silence.asked(turn.nowNanos);
        }
        turn.send(target.address(), ping(probe));
        // Lifeguard's buddy system: the accused member gets the accusation with the probe and can refute it in its
        // answer.
        if (target.status() == Status.FAILED) turn.send(target.address(), new Message.MemberRecord(target));
        else if (target.status() == Status.SUSPECT) turn.send(target.address(), turn.accusation(target));
        long timeout = timeout(entry);
        turn.timers.set(new Timer.ProbeTimeout(probe.sequence), turn.nowNanos + timeout);
        if (usesStreamAtOnce(purpose)) probeByStream(probe, timeout + patience(entry, timeout));
        return true;
    }

    /** Probes a member that another node lists as suspect or failed, and sends the member that claim to refute. */
    void doubt(Entry entry, Member claim) {
        if (probe(entry, Purpose.DOUBT))
            turn.send(
                    entry.member.address(),
                    new Message.MemberRecord(entry.member.withStatus(claim.status(), claim.incarnation())));
    }

    private static boolean isForReturn(Purpose purpose) {
        return purpose == Purpose.REVIVE || purpose == Purpose.RETURN;
    }

    private static boolean usesStreamAtOnce(Purpose purpose) {
        return purpose == Purpose.CONFIRM || purpose == Purpose.NAME;
    }

    private Message.Ping ping(Probe probe) {
        // After a table difference we probe hundreds of members at once. If each of them compared its table with ours,
        // a healed partition would make everybody send everything to everybody.
        boolean crowd = probe.purpose == Purpose.RETURN || probe.purpose == Purpose.DOUBT;
        probe.digest = crowd ? 0 : turn.digest();
        return new Message.Ping(probe.sequence, probe.target.identityTag(), probe.digest);
    }

    private long timeout(Entry entry) {
        return turn.health.stretch(roundTrip.timeoutNanos(
                entry.rttMicros * 1000L, turn.settings.minProbeTimeoutNanos(), turn.settings.maxProbeTimeoutNanos()));
    }

    /** How long the other paths have after {@code timeout} for the direct one: a busy member answers late. */
    private long patience(Entry entry, long timeout) {
        long usual = entry.silence == null ? turn.settings.probeIntervalNanos() / 2 : entry.silence.patienceNanos();
        return Math.max(2 * timeout, turn.health.stretch(usual));
    }

    private int nextSequence() {
        do sequence = (sequence + 1) % SEQUENCES;
        while (probes.containsKey(sequence) || relays.containsKey(sequence));
        return sequence;
    }

    /** The direct answer is late, so this tries the other paths. If they are late too, the probe ends. */
    void timeout(int sequence) {
        Probe probe = probes.get(sequence);
        if (probe == null) return;
        if (probe.directOver) {
            end(probe);
            return;
        }
        probe.directOver = true;
        probe.restarted = false;
        observe(probe, ProbeType.UDP, "", ProbeResult.TIMEOUT);
        long timeout = timeout(probe.entry);
        if (isForReturn(probe.purpose)) {
            end(probe);
            return;
        }
        if (!usesStreamAtOnce(probe.purpose)) {
            probe.requestedNanos = turn.nowNanos;
            probe.relays = new LinkedHashMap<>();
            probe.nacked = new HashSet<>();
            Message request = new Message.PingRequest(sequence, probe.target.identityTag(), probe.target.address());
            for (Member relay : helpers(probe)) {
                probe.relays.put(relay.address(), relay.name());
                turn.send(relay.address(), request);
            }
            probeByStream(probe, patience(probe.entry, timeout));
        }
        turn.timers.set(new Timer.ProbeTimeout(sequence), turn.nowNanos + patience(probe.entry, timeout));
        endIfHopeless(probe);
    }

    /**
     * Of some random members, those with the shortest detour. The first one stays random, since near helpers may share
     * our network trouble or the target's.
     */
    private List<Member> helpers(Probe probe) {
        int wanted = turn.settings.indirectProbes();
        List<Member> drawn = turn.table.sample(DRAWN_PER_HELPER * wanted, turn.self, probe.entry, turn.random);
        int count = Math.min(wanted, drawn.size());
        // Unsigned, so that an unknown detour counts as the longest.
        Comparator<Member> byDetour =
                Comparator.comparing(relay -> detour.applyAsLong(relay, probe.target), Long::compareUnsigned);
        for (int place = 1; place < count; place++) {
            Member nearest = Collections.min(drawn.subList(place, drawn.size()), byDetour);
            Collections.swap(drawn, place, drawn.indexOf(nearest));
        }
        return drawn.subList(0, count);
    }

    private void probeByStream(Probe probe, long timeoutNanos) {
        probe.streamAsked = true;
        turn.effects.add(
                new Membership.Effect.SendByStream(probe.target.address(), probe.sequence, ping(probe), timeoutNanos));
    }

    void streamAccepted(int sequence) {
        Probe probe = probes.get(sequence);
        if (probe != null) probe.streamAccepted = true;
    }

    void streamFailed(int sequence, CloseReason reason) {
        Probe probe = probes.get(sequence);
        if (probe == null || probe.streamOver) return;
        probe.streamOver = true;
        probe.refused |= reason == CloseReason.REFUSED;
        observe(probe, ProbeType.TCP, "", outcome(reason));
        // The host reports that nothing listens on that port. A restarted process then gets its old name at once.
        if (probe.refused && probe.purpose == Purpose.NAME) end(probe);
        else endIfHopeless(probe);
    }

    private static ProbeResult outcome(CloseReason reason) {
        return switch (reason) {
            case REFUSED -> ProbeResult.REFUSED;
            case UNREACHABLE -> ProbeResult.UNREACHABLE;
            case TIMED_OUT -> ProbeResult.TIMEOUT;
            case LOCAL, REMOTE, RESET, OVERLOADED -> ProbeResult.RESET;
        };
    }

    private void observe(Probe probe, ProbeType path, String relay, ProbeResult outcome) {
        probe.observations.add(new Observation(
                turn.selfName(), path, relay, outcome, probe.startedNanos, turn.nowNanos - probe.startedNanos));
    }

    // Ends the probe early once every path has failed.
    private void endIfHopeless(Probe probe) {
        if (probe.directOver && probe.streamOver && probe.nacked.size() == probe.relays.size()) end(probe);
    }

    private void end(Probe probe) {
        probes.remove(probe.sequence);
        turn.timers.cancel(new Timer.ProbeTimeout(probe.sequence));
        if (probe.streamAsked && !probe.streamOver)
            observe(probe, ProbeType.TCP, "", probe.streamAccepted ? ProbeResult.BUSY : ProbeResult.TIMEOUT);
        Entry entry = probe.entry;
        int missed = probe.relays.isEmpty() ? 1 : probe.relays.size() - probe.nacked.size();
        turn.health.unanswered(probe.purpose == Purpose.ROUTINE, missed, probe.refused);
        if (!probe.refused && (!probe.nacked.isEmpty() || probe.purpose == Purpose.CONFIRM))
            turn.health.missedTogether(probe.target.name());
        // A failed member may well be gone, so a short silence after its probe casts no doubt on this node.
        if (isForReturn(probe.purpose)) return;
        boolean deaf = !probe.refused && !turn.health.mayAccuse(probe.requestedNanos);
        if (deaf) turn.health.troubled();
        // The member refuted, moved or restarted meanwhile, so this probe proves nothing about its present state.
        if (entry.row < 0
                || entry.member.generation() != probe.target.generation()
                || entry.member.incarnation() != probe.target.incarnation()
                || !entry.member.isLive()) return;
        if (deaf) {
            // Not even a relay answered, so the fault is more likely ours.
            if (probe.purpose == Purpose.VERIFY) suspicions.postpone(entry);
            return;
        }
        switch (probe.purpose) {
            case ROUTINE, DOUBT, CONFIRM -> suspicions.accuse(entry, probe.observations);
            case VERIFY -> suspicions.verified(entry, probe.observations);
            case NAME, REVIVE, RETURN -> {}
        }
        probe.whenDone.accept(false);
    }

    /**
     * This process lost time, so running timeouts start again. Each does so only once, or a starved process would never
     * decide.
     */
    void paused() {
        for (Probe probe : probes.values()) {
            if (probe.entry.silence != null) probe.entry.silence.paused(turn.nowNanos);
            if (!probe.restarted)
                turn.timers.set(new Timer.ProbeTimeout(probe.sequence), turn.nowNanos + timeout(probe.entry));
            probe.restarted = true;
        }
    }

    // ---- answers ----

    void onAck(Message.Ack ack, Route from, Sync sync) {
        Relay relay = relays.get(ack.sequence());
        if (relay != null && relay.target().equals(from.address())) {
            relays.remove(ack.sequence());
            turn.timers.cancel(new Timer.RelayNack(ack.sequence()));
            turn.send(relay.requester(), new Message.Ack(relay.theirSequence(), 0));
            return;
        }
        Probe probe = probes.get(ack.sequence());
        if (probe == null) return;
        ProbeType path = path(probe, from);
        if (path == null) return;
        probes.remove(ack.sequence());
        turn.timers.cancel(new Timer.ProbeTimeout(ack.sequence()));
        Entry entry = probe.entry;
        entry.answeredNanos = turn.nowNanos;
        if (entry.silence != null) entry.silence.answered(turn.nowNanos);
        turn.health.answered(probe.purpose == Purpose.ROUTINE, path == ProbeType.UDP);
        // The member is alive; its refutation is on the way or lost. Check the suspicion again later, or it would never
        // end.
        if (probe.purpose == Purpose.VERIFY && entry.suspicion != null) suspicions.postpone(entry);
        if (path == ProbeType.UDP) {
            roundTrip.measured(turn.nowNanos - probe.startedNanos);
            entry.rttMicros = RoundTrip.smooth(entry.rttMicros, turn.nowNanos - probe.startedNanos);
            turn.effects.add(new Membership.Effect.RttMeasured(entry.member, turn.nowNanos - probe.startedNanos));
        }
        watchPaths(probe, path);
        probe.whenDone.accept(true);
        if (path != ProbeType.INDIRECT) sync.onDigest(from, ack.digest() == 0 ? probe.digest : ack.digest());
    }

    private static @Nullable ProbeType path(Probe probe, Route from) {
        if (from.isStream()) return probe.streamAsked ? ProbeType.TCP : null;
        if (from.address().equals(probe.target.address())) return ProbeType.UDP;
        return probe.relays.containsKey(from.address()) ? ProbeType.INDIRECT : null;
    }

    // A member that repeatedly answers on other paths but not by datagram is alive. The network between us is broken.
    private void watchPaths(Probe probe, ProbeType answered) {
        Entry entry = probe.entry;
        if (answered == ProbeType.UDP) {
            if (entry.detours >= DETOURS_REPORTED) publishPath(probe, answered, true);
            entry.detours = 0;
        } else if (probe.directOver && entry.detours < DETOURS_REPORTED) {
            entry.detours++;
            if (entry.detours == DETOURS_REPORTED) publishPath(probe, answered, false);
        }
    }

    private void publishPath(Probe probe, ProbeType answered, boolean restored) {
        observe(probe, answered, "", ProbeResult.ACK);
        String note = restored ? "datagrams get through again" : "datagrams are not answered, other paths are";
        Evidence evidence = suspicions.evidence(probe.entry, probe.observations, note);
        probe.entry.remember(evidence);
        turn.publish(new MembershipEvent.PathBroken(probe.entry.member, ProbeType.UDP, restored, evidence));
    }

    void onNack(Message.Nack nack, Route from) {
        Probe probe = probes.get(nack.sequence());
        String relay = probe == null ? null : probe.relays.get(from.address());
        if (probe == null || relay == null) return;
        if (!probe.nacked.add(from.address())) return;
        observe(probe, ProbeType.INDIRECT, relay, ProbeResult.NACK);
        // Relays send a nack early on purpose. While some have not, the target may still answer through them.
        endIfHopeless(probe);
    }

    // ---- probed by others ----

    void onPing(Message.Ping ping, Route from, boolean leaving, Sync sync) {
        if (leaving) return;
        Member self = turn.self.member;
        if (ping.target() != 0 && ping.target() != self.identityTag()) {
            // The ping was meant for an earlier process at this address. Send the identity of the present one.
            turn.send(from, new Message.MemberRecord(self));
            return;
        }
        int digest = turn.digest();
        turn.send(from, new Message.Ack(ping.sequence(), digest == ping.digest() ? 0 : digest));
        if (ping.digest() != 0) sync.onDigest(from, ping.digest());
    }

    void onPingRequest(Message.PingRequest request, Route from) {
        relays.values().removeIf(relay -> relay.endNanos() < turn.nowNanos);
        if (relays.size() >= MAX_RELAYS || request.address().equals(turn.self.member.address())) return;
        int ours = nextSequence();
        long timeout =
                roundTrip.timeoutNanos(0, turn.settings.minProbeTimeoutNanos(), turn.settings.maxProbeTimeoutNanos());
        relays.put(
                ours,
                new Relay(
                        from,
                        request.sequence(),
                        request.address(),
                        turn.nowNanos + turn.settings.probeIntervalNanos()));
        turn.send(request.address(), new Message.Ping(ours, request.target(), 0));
        turn.timers.set(new Timer.RelayNack(ours), turn.nowNanos + timeout * 4 / 5);
    }

    void relayNack(int sequence) {
        Relay relay = relays.get(sequence);
        if (relay != null) turn.send(relay.requester(), new Message.Nack(relay.theirSequence()));
    }

    void onAccuse(Message.ConfirmRequest accuse, Route from) {
        Entry entry = turn.table.entry(accuse.name());
        if (entry == turn.self) {
            suspicions.accused(accuse.generation(), accuse.incarnation(), from);
            return;
        }
        if (entry == null || entry.member.generation() != accuse.generation()) return;
        if (entry.member.incarnation() > accuse.incarnation() || !entry.member.isLive()) {
            // Our record is newer: the member has refuted, or its failure is already known.
            turn.send(from, new Message.MemberRecord(entry.member));
            return;
        }
        probe(entry, Purpose.CONFIRM, answered -> {
            if (!answered) turn.send(from, turn.accusation(entry.member));
        });
    }
}
