package dev.grapevine.swim;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.Observation;
import dev.grapevine.membership.ProbeResult;
import dev.grapevine.membership.Status;
import dev.grapevine.swim.Message.FailureReport;
import dev.grapevine.swim.Message.Update;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides which members have failed. A suspicion starts with an accusation, gathers independent confirmations, and ends
 * in a refutation or a verdict.
 *
 * <p>The storm brake postpones verdicts while so many members turn suspect at once that the fault more likely lies with
 * this node or the network.
 */
final class Suspicions {
    /** The start of a suspicion; {@code reliable} if the accuser was healthy then. */
    private record Accusation(long atNanos, Entry accused, String accuser, boolean reliable) {}

    private static final int UNSTEADY_PERIODS = 30; // probe periods to look back
    private static final int UNSTEADY_ACCUSERS = 4; // each in a separate suspicion
    private static final int UNSTEADY_MEMBERS = 8; // in smaller clusters accusers are not independent
    private static final int MAX_ACCUSATIONS = 1 << 16;
    private static final int BUSY_PERIODS = 5; // probe periods that a busy process gets to refute a suspicion

    /** Probes the members that this class judges. */
    final Prober prober;

    private final Turn turn;
    private final View view;
    private final ArrayDeque<Accusation> accusations = new ArrayDeque<>(); // recent ones, oldest first
    private long revivedNanos = Long.MIN_VALUE / 2;

    Suspicions(Turn turn, View view) {
        this.turn = turn;
        this.view = view;
        prober = new Prober(turn, this);
    }

    // ---- accusations ----

    /** This node's own probe got no answer. */
    void accuse(Entry entry, List<Observation> observations) {
        Member member = entry.member;
        if (!member.isLive()) return;
        if (view.neighbors != null) {
            view.neighbors.lost(entry);
            return;
        }
        List<String> others =
                turn.health.isWell() && !Suspicion.found(observations, ProbeResult.BUSY) ? unsteady(entry) : List.of();
        Suspicion running = entry.suspicion;
        boolean isNew = running == null;
        if (running == null) running = begin(entry, member.incarnation(), turn.selfName(), observations, null, 0);
        else running.observed(observations);
        boolean alone = running.accuser().equals(turn.selfName());
        if (!others.isEmpty()) {
            for (String other : others) running.confirm(other, FailureReport.MAX_CONFIRMERS);
            declareFailed(entry, running, "it answers too seldom: " + others.size() + " others found so of late");
            return;
        }
        // The operating system accepts connections also for a process that is busy or stopped, so this one is gone. A
        // forged refusal would need a random number that only the host has seen.
        if (!alone && Suspicion.found(observations, ProbeResult.REFUSED) && turn.health.judgeInNanos() == 0) {
            declareFailed(entry, running, "its process is gone: the host refuses connections");
            return;
        }
        if (running.confirm(turn.selfName(), turn.settings.confirmations())) turn.spread(turn.accusation(member));
        arm(entry, running);
        if (!isNew) return;
        turn.send(member.address(), turn.accusation(member)); // so that it can refute as soon as it runs
        // Other members probe at once, so that confirmations or a refutation take round trips, not probe periods.
        for (Member juror : turn.table.sample(turn.settings.confirmations() + 1, turn.self, entry, turn.random))
            turn.send(
                    juror.address(),
                    new Message.ConfirmRequest(member.name(), member.generation(), member.incarnation()));
    }

    void onSuspect(Update.Suspect claim, Route from) {
        Entry entry = turn.table.entry(claim.name());
        if (entry == turn.self) {
            accused(claim.generation(), claim.incarnation(), from);
            return;
        }
        if (entry == null || !entry.member.isLive() || entry.member.generation() != claim.generation()) return;
        suspect(entry, claim.incarnation(), claim.reporter(), claim.hops(), from);
    }

    /** Another node could not reach this node. */
    void accused(long generation, long incarnation, Route from) {
        view.self.claimed(generation, incarnation, Status.SUSPECT, null, from);
    }

    private void suspect(Entry entry, long incarnation, String accuser, int hops, Route from) {
        // An accuser that is or recently was a suspect itself proves nothing. Healthy members probe on their own.
        if (!isReliable(accuser)) return;
        Member member = entry.member;
        Suspicion running = entry.suspicion;
        if (running != null && member.incarnation() == incarnation) {
            if (!running.confirm(accuser, turn.settings.confirmations())) return;
            arm(entry, running);
            turn.spread(new Update.Suspect(member.name(), member.generation(), incarnation, accuser, hops).forwarded());
        } else if (member.isOlderThan(member.generation(), incarnation, Status.SUSPECT))
            begin(entry, incarnation, accuser, List.of(), from.address(), hops);
    }

    /** Whether accusations by that member count: it must be alive and not recently suspected. */
    private boolean isReliable(String name) {
        int row = turn.table.row(name);
        if (row < 0) return true; // an unknown accuser counts
        return row != turn.self.row
                && turn.table.member(row).status() == Status.ALIVE
                && turn.nowNanos - turn.table.entry(row).refutedNanos > 10 * turn.settings.probeIntervalNanos();
    }

    private void remember(Entry accused, String accuser) {
        long from = turn.nowNanos - UNSTEADY_PERIODS * turn.settings.probeIntervalNanos();
        while (!accusations.isEmpty()
                && (accusations.getFirst().atNanos() < from || accusations.size() >= MAX_ACCUSATIONS))
            accusations.removeFirst();
        boolean reliable = accuser.equals(turn.selfName()) ? turn.health.isWell() : isReliable(accuser);
        accusations.addLast(new Accusation(turn.nowNanos, accused, accuser, reliable));
    }

    /**
     * The other members that recently started a suspicion of this member, if they are enough to call it unsteady
     * although it answers now and then. Empty if there are fewer, or if many other members are in doubt too: then the
     * fault may lie elsewhere.
     */
    private List<String> unsteady(Entry entry) {
        int live = turn.table.live();
        if (turn.health.isStorm() || live < UNSTEADY_MEMBERS || accusations.size() < UNSTEADY_ACCUSERS - 1)
            return List.of();
        long from = turn.nowNanos - UNSTEADY_PERIODS * turn.settings.probeIntervalNanos();
        List<String> accusers = new ArrayList<>();
        Set<Entry> accused = new HashSet<>(); // only counted
        for (Accusation one : accusations) {
            if (one.atNanos() < from || !one.reliable()) continue;
            accused.add(one.accused());
            if (one.accused() == entry && !one.accuser().equals(turn.selfName()) && !accusers.contains(one.accuser()))
                accusers.add(one.accuser());
        }
        boolean alone = accused.size() <= Math.max(2, live / 10);
        return alone && accusers.size() >= UNSTEADY_ACCUSERS - 1 ? accusers : List.of();
    }

    private Suspicion begin(
            Entry entry,
            long incarnation,
            String accuser,
            List<Observation> observations,
            @Nullable Address toldBy,
            int hops) {
        Member before = entry.member;
        remember(entry, accuser);
        view.replace(entry, before.withStatus(Status.SUSPECT, incarnation));
        Suspicion suspicion = new Suspicion(accuser, turn.nowNanos, observations);
        entry.suspicion = suspicion;
        entry.learned = turn.learned(entry.learned.from(), hops);
        if (turn.health.isStorm()) suspicion.held = true;
        arm(entry, suspicion);
        view.changed(Kind.SUSPECTED, entry, before, evidence(entry, suspicion, toldBy, hops, cause(entry, accuser)));
        turn.spread(new Update.Suspect(before.name(), before.generation(), incarnation, accuser, hops).forwarded());
        if (!turn.health.isStorm()) turn.health.suspected(countRecent());
        return suspicion;
    }

    private String cause(Entry entry, String accuser) {
        PhiAccrual silence = accuser.equals(turn.selfName()) ? entry.silence : null;
        return silence != null && silence.phi(turn.nowNanos) >= turn.settings.phiThreshold()
                ? silence.describe(turn.nowNanos)
                : accuser + " could not reach it";
    }

    // ---- suspicion timeouts ----

    private void arm(Entry entry, Suspicion suspicion) {
        checkIn(entry, Math.max(0, deadline(suspicion) - turn.nowNanos));
    }

    private void checkIn(Entry entry, long nanos) {
        turn.timers.set(new Timer.SuspicionEnd(entry.member.name()), turn.nowNanos + nanos);
    }

    /**
     * When a suspicion runs out. A node that found nobody at the member's address decides soon, and the others believe
     * it. A busy process gets more time, because its refutation may be on the way. So does a member that this node has
     * not probed itself.
     */
    private long deadline(Suspicion suspicion) {
        int members = turn.table.live();
        int expected = Math.max(0, Math.min(turn.settings.confirmations(), members - 2));
        // Without anybody to confirm, the suspect would always get the shortest timeout.
        long min = turn.settings.minSuspicionNanos(members) * (expected == 0 ? 2 : 1);
        long soon = suspicion.deadlineNanos(expected, min, min * turn.settings.suspicionMaxMultiplier());
        return suspicion.gone
                ? soon
                : Math.max(soon, suspicion.startedNanos + BUSY_PERIODS * turn.settings.probeIntervalNanos());
    }

    void expire(String name) {
        Entry entry = turn.table.entry(name);
        Suspicion suspicion = entry == null ? null : entry.suspicion;
        if (entry == null || suspicion == null) return;
        checkStorm(); // here too, since a node in trouble probes rarely
        long wait = turn.health.judgeInNanos();
        // A single accuser may itself be at fault, and the suspect may not know of the suspicion: probe it first.
        if (wait > 0 || suspicion.confirmers().isEmpty() || !suspicion.gone) suspicion.held = true;
        if (wait > 0) checkIn(entry, wait);
        else if (suspicion.held) prober.probe(entry, Prober.Purpose.VERIFY);
        else declareFailed(entry, suspicion, "the suspicion ran out");
    }

    /** Checks a postponed suspicion again after about a probe period. */
    void postpone(Entry entry) {
        checkIn(entry, turn.jittered(turn.settings.probeIntervalNanos()));
    }

    /** The final probe of a postponed suspicion got no answer. */
    void verified(Entry entry, List<Observation> observations) {
        Suspicion suspicion = entry.suspicion;
        if (suspicion == null) return;
        suspicion.observed(observations);
        long wait = turn.health.judgeInNanos();
        if (wait > 0) checkIn(entry, wait);
        else declareFailed(entry, suspicion, "a fresh probe found nothing either");
    }

    /**
     * This process lost time, so timeouts that ended meanwhile prove nothing. Each suspect gets that time back and a
     * final probe.
     */
    void paused(long lostNanos) {
        for (Entry entry : turn.table.entries(Status.SUSPECT)) {
            if (entry.suspicion == null) continue;
            entry.suspicion.held = true;
            Timer end = new Timer.SuspicionEnd(entry.member.name());
            long due = turn.timers.deadlineNanos(end);
            if (due != Long.MAX_VALUE) turn.timers.set(end, due + lostNanos);
        }
    }

    // ---- verdicts ----

    private void declareFailed(Entry entry, Suspicion suspicion, String note) {
        Member before = entry.member;
        List<String> confirmers = new ArrayList<>();
        if (!suspicion.accuser().equals(turn.selfName())) confirmers.add(suspicion.accuser());
        for (String confirmer : suspicion.confirmers())
            if (!confirmer.equals(turn.selfName()) && confirmers.size() < FailureReport.MAX_CONFIRMERS)
                confirmers.add(confirmer);
        List<FailureReport.Probe> probes = new ArrayList<>();
        for (Observation seen : suspicion.observations)
            probes.add(new FailureReport.Probe(seen.type(), seen.result(), seen.durationNanos() / 1_000_000));
        long silentMillis =
                entry.answeredNanos < 0 ? 0 : Math.max(1, (turn.nowNanos - entry.answeredNanos) / 1_000_000);
        FailureReport verdict =
                new FailureReport(turn.selfName(), confirmers, probes, turn.health.score(), silentMillis);
        fail(entry, before.incarnation(), evidence(entry, suspicion, null, 0, note));
        turn.spread(new Update.Failed(before.name(), before.generation(), before.incarnation(), verdict, 0));
    }

    void onFailed(Update.Failed claim, Route from) {
        Entry entry = turn.table.entry(claim.name());
        if (entry == turn.self) {
            view.self.claimed(claim.generation(), claim.incarnation(), Status.FAILED, null, from);
            return;
        }
        if (entry == null || entry.member.generation() != claim.generation()) return;
        if (!entry.member.isOlderThan(claim.generation(), claim.incarnation(), Status.FAILED)) return;
        if (!entry.member.isLive()) {
            if (entry.member.status() == Status.FAILED) {
                view.replace(entry, entry.member.withStatus(Status.FAILED, claim.incarnation()));
                turn.spread(claim.forwarded());
                view.probeLater(entry);
            }
            return;
        }
        if (turn.health.isStorm()) {
            if (entry.suspicion == null)
                begin(entry, claim.incarnation(), claim.report().reporter(), List.of(), from.address(), claim.hops());
            return;
        }
        if (!isConvincing(entry, claim.report())) {
            suspect(entry, claim.incarnation(), claim.report().reporter(), claim.hops(), from);
            return;
        }
        fail(entry, claim.incarnation(), reportedEvidence(entry.member, claim, from));
        turn.spread(claim.forwarded());
    }

    /**
     * Whether this node accepts a verdict at once. It does if its own probe failed too, or if it trusts both the judge
     * and somebody who confirms the verdict. Other verdicts count as accusations: a firewall near the judge may refuse
     * its connections.
     */
    private boolean isConvincing(Entry entry, FailureReport verdict) {
        Suspicion running = entry.suspicion;
        if (running != null && running.hasAccuser(turn.selfName())) return true;
        if (!isReliable(verdict.reporter())) return false;
        if (turn.table.live() <= 3) return true; // nobody else could confirm it
        for (String confirmer : verdict.confirmers())
            if (confirmer.equals(turn.selfName()) || isReliable(confirmer)) return true;
        return false;
    }

    private void fail(Entry entry, long incarnation, Evidence evidence) {
        Member before = entry.member;
        view.replace(entry, before.withStatus(Status.FAILED, incarnation));
        entry.learned = turn.learned(entry.learned.from(), evidence.hops());
        view.changed(Kind.FAILED, entry, before, evidence.withStatus(Status.FAILED, incarnation));
        view.failed(entry);
    }

    private Evidence reportedEvidence(Member accused, Update.Failed claim, Route from) {
        FailureReport verdict = claim.report();
        List<Observation> observations = new ArrayList<>();
        for (FailureReport.Probe probe : verdict.probes())
            observations.add(new Observation(
                    verdict.reporter(), probe.type(), "", probe.result(), -1, probe.durationMillis() * 1_000_000));
        String silence = verdict.silentMillis() == 0
                ? " without ever having heard from it"
                : " after " + verdict.silentMillis() + " ms of silence";
        String note = verdict.reporter() + " declared it failed" + silence;
        return view.evidence(accused, verdict.reporter(), from.address(), claim.hops(), note)
                .withProbes(verdict.confirmers(), observations, verdict.localHealth());
    }

    /** Evidence from this node's own probes of a member. */
    Evidence evidence(Entry entry, List<Observation> observations, String note) {
        return view.evidence(entry.member, turn.selfName(), null, 0, note)
                .withProbes(List.of(), observations, turn.health.score());
    }

    private Evidence evidence(Entry entry, Suspicion suspicion, @Nullable Address toldBy, int hops, String note) {
        return view.evidence(entry.member, suspicion.accuser(), toldBy, hops, note)
                .withProbes(suspicion.confirmers(), suspicion.observations, turn.health.score());
    }

    // ---- failed members ----

    /** Probes a failed member in case it is back, at a falling rate until it is forgotten. */
    void revive(String name) {
        Entry entry = turn.table.entry(name);
        if (entry == null || entry.member.status() != Status.FAILED) return;
        // At most one such probe per half period, however many members have failed.
        long free = revivedNanos + turn.settings.probeIntervalNanos() / 2;
        if (turn.nowNanos < free) {
            turn.timers.set(new Timer.ReviveDue(name), free + turn.random.nextLong(turn.settings.probeIntervalNanos()));
            return;
        }
        revivedNanos = turn.nowNanos;
        prober.probe(entry, Prober.Purpose.REVIVE);
        view.probeLater(entry);
    }

    // ---- storms ----

    /** Number of suspicions that began within the storm window. */
    private int countRecent() {
        int begun = 0;
        for (Iterator<Accusation> latest = accusations.descendingIterator(); latest.hasNext(); begun++)
            if (latest.next().atNanos() <= turn.nowNanos - turn.settings.selfPreservationWindowNanos()) break;
        return begun;
    }

    /** Ends a storm once its window passed without a new suspicion. Each postponed suspect then gets a final probe. */
    void checkStorm() {
        if (!turn.health.isStorm() || countRecent() > 0) return;
        int held = 0;
        for (Entry entry : turn.table.entries(Status.SUSPECT)) {
            if (entry.suspicion == null || !entry.suspicion.held) continue;
            held++;
            checkIn(
                    entry,
                    turn.random.nextLong(turn.settings.probeIntervalNanos())); // spreads the probes over a period
        }
        turn.health.stormEnded(held);
    }
}
