package dev.grapevine.swim;

import dev.grapevine.core.Address;
import dev.grapevine.core.Limit;
import dev.grapevine.internal.Invariant;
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
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides which members have failed. A suspicion starts with a failed probe, collects independent confirmations, and
 * ends in a refutation or a failure declaration.
 *
 * <p>Self-preservation defers failure declarations while so many members become suspect at once that the cause is more
 * likely this node or the network.
 */
final class SuspicionTracker {
    /** The start of a suspicion; {@code reliable} if the reporter was healthy then. */
    private record SuspicionStart(long atNanos, MemberState suspect, String reporter, boolean reliable) {}

    // A member is probed once per interval, so a flaky one fails a tenth of its probes or more.
    static final int FLAKY_WINDOW_INTERVALS = 30;
    private static final int FLAKY_REPORTERS = 4; // distinct reporters, each in a separate suspicion
    private static final int FLAKY_MIN_MEMBERS = 8; // in smaller clusters reporters are not independent
    // With the least jitter, still the two intervals that a full probe may take.
    private static final int SKIPPED_CHECK_INTERVALS = 4;
    private static final int MAX_RECENT = 1 << 16;
    private static final int MASS_FAILURE_WAKEUPS = 4; // per probe interval
    private static final int FINAL_CHECKERS = 2; // in the whole cluster, at first
    private static final int FINAL_CHECKERS_IN_OUTAGE = 32;
    // For an overloaded process to refute. A choice: more tolerates longer pauses, and finds a hang later.
    static final int BUSY_GRACE_INTERVALS = 5;

    /** Probes the suspects. */
    final Prober prober;

    private final MembershipContext context;
    private final MemberUpdates memberUpdates;
    private final ArrayDeque<SuspicionStart> recentSuspicions = new ArrayDeque<>(); // oldest first
    private final ArrayDeque<Long> windowStartsNanos = new ArrayDeque<>(); // those in the self-preservation window

    SuspicionTracker(MembershipContext context, MemberUpdates memberUpdates) {
        this.context = context;
        this.memberUpdates = memberUpdates;
        prober = new Prober(context, this, memberUpdates);
    }

    // ---- starting and confirming suspicions ----

    /** Suspects a member that failed this node's own probe. */
    void onProbeFailed(MemberState state, List<Observation> observations) {
        Member member = state.member;
        if (!member.isLive()) return;
        List<String> otherReporters = context.health.isHealthy() && !Suspicion.hasResult(observations, ProbeResult.BUSY)
                ? flakyReporters(state)
                : List.of();
        Suspicion running = state.suspicion;
        boolean isNew = running == null;
        if (running == null)
            running = startSuspicion(state, member.incarnation(), context.selfName(), observations, null, 0);
        else running.addObservations(observations);
        boolean isFirstReporter = running.reporter().equals(context.selfName());
        if (!otherReporters.isEmpty()) {
            for (String other : otherReporters) running.confirm(other, FailureReport.MAX_CONFIRMERS);
            declareFailed(state, running, "flaky: recently suspected by " + otherReporters.size() + " other members");
            return;
        }
        // The kernel accepts connections even for an overloaded or stopped process, so a refused connection means that
        // the process is gone. Forging the RST would require the TCP sequence number.
        if (!isFirstReporter
                && Suspicion.hasResult(observations, ProbeResult.REFUSED)
                && context.health.failureDelayNanos() == 0) {
            declareFailed(state, running, "connection refused: the process is gone, or a firewall rejects its port");
            return;
        }
        if (running.confirm(context.selfName(), context.settings.confirmations()))
            context.disseminate(context.suspicionOf(member));
        scheduleTimeout(state, running);
        if (!isNew) return;
        context.send(member.address(), context.suspicionOf(member)); // so that it can refute as soon as it runs
        // Ask others to probe now, so that confirmations or a refutation take round trips instead of probe intervals.
        for (Member confirmer :
                context.table.sample(context.settings.confirmations() + 1, context.self, state, context.random))
            context.send(
                    confirmer.address(),
                    new Message.ConfirmRequest(member.name(), member.generation(), member.incarnation()));
    }

    void onSuspect(Update.Suspect update, ReturnAddress from) {
        MemberState state = context.table.state(update.name());
        if (state == context.self) {
            memberUpdates.self.onClaim(update.generation(), update.incarnation(), Status.SUSPECT, null, from);
            return;
        }
        if (state == null || !state.member.isLive() || state.member.generation() != update.generation()) return;
        suspect(state, update.incarnation(), update.reporter(), update.hops(), from);
    }

    private void suspect(MemberState state, long incarnation, String reporter, int hops, ReturnAddress from) {
        // Ignore reporters that are or recently were suspects themselves. Healthy members probe on their own.
        if (!isReliable(reporter)) return;
        Member member = state.member;
        Suspicion running = state.suspicion;
        if (running != null && member.incarnation() == incarnation) {
            if (!running.confirm(listedName(reporter), context.settings.confirmations())) return;
            scheduleTimeout(state, running);
            // In a mass failure, confirmations would be most of the gossip. The reporter gets them directly.
            if (!context.limits.isReached(Limit.MASS_FAILURE_SUSPECTS, countRecent()))
                context.disseminate(new Update.Suspect(member.name(), member.generation(), incarnation, reporter, hops)
                        .forwarded());
        } else if (MemberOrder.isOlderThan(member, member.generation(), incarnation, Status.SUSPECT))
            startSuspicion(state, incarnation, listedName(reporter), List.of(), from.address(), hops);
    }

    /** Returns whether that member's suspicions count: it must be alive and must not have refuted recently. */
    private boolean isReliable(String name) {
        int row = context.table.row(name);
        if (row < 0) return true; // an unknown reporter counts
        return row != context.self.row
                && context.table.member(row).status() == Status.ALIVE
                && context.nowNanos - context.table.refutedNanos(row)
                        > LocalHealth.DEGRADED_INTERVALS * context.settings.probeIntervalNanos();
    }

    /** Returns the table's instance of a name, so that a message's copy need not be kept. */
    private String listedName(String name) {
        Member member = context.table.member(name);
        return member == null ? name : member.name();
    }

    private void expireStarts() {
        long from = context.nowNanos - FLAKY_WINDOW_INTERVALS * context.settings.probeIntervalNanos();
        while (!recentSuspicions.isEmpty()
                && (recentSuspicions.getFirst().atNanos() < from || recentSuspicions.size() >= MAX_RECENT))
            recentSuspicions.removeFirst();
    }

    private void recordStart(MemberState suspect, String reporter) {
        expireStarts();
        boolean reliable = reporter.equals(context.selfName()) ? context.health.isHealthy() : isReliable(reporter);
        recentSuspicions.addLast(new SuspicionStart(context.nowNanos, suspect, reporter, reliable));
        if (countRecent() < MAX_RECENT) windowStartsNanos.addLast(context.nowNanos);
    }

    /**
     * Returns the other members that recently started separate suspicions of this member, if there are enough to call
     * it flaky even though it sometimes acks. Returns none if many other members were suspected too, because the cause
     * may then lie elsewhere.
     */
    private List<String> flakyReporters(MemberState state) {
        int live = context.table.live();
        if (context.health.isSelfPreserving()
                || live < FLAKY_MIN_MEMBERS
                || recentSuspicions.size() < FLAKY_REPORTERS - 1) return List.of();
        long from = context.nowNanos - FLAKY_WINDOW_INTERVALS * context.settings.probeIntervalNanos();
        List<String> reporters = new ArrayList<>();
        Set<MemberState> suspects = new HashSet<>(); // never iterated
        for (SuspicionStart start : recentSuspicions) {
            if (start.atNanos() < from || !start.reliable()) continue;
            suspects.add(start.suspect());
            if (suspects.size() > Math.max(2, live / 10)) return List.of();
            if (start.suspect() == state
                    && !start.reporter().equals(context.selfName())
                    && !reporters.contains(start.reporter())) reporters.add(start.reporter());
        }
        return reporters.size() >= FLAKY_REPORTERS - 1 ? reporters : List.of();
    }

    private Suspicion startSuspicion(
            MemberState state,
            long incarnation,
            String reporter,
            List<Observation> observations,
            @Nullable Address receivedFrom,
            int hops) {
        Member before = state.member;
        recordStart(state, reporter);
        memberUpdates.replace(state, before.withStatus(Status.SUSPECT, incarnation));
        Suspicion suspicion = new Suspicion(reporter, context.nowNanos, observations);
        state.suspicion = suspicion;
        state.provenance = context.provenance(state.provenance.from(), hops);
        if (context.health.isSelfPreserving()) suspicion.deferred = true;
        scheduleTimeout(state, suspicion);
        memberUpdates.publishChange(
                Kind.SUSPECTED, state, before, evidence(state, suspicion, receivedFrom, hops, cause(state, reporter)));
        context.disseminate(
                new Update.Suspect(before.name(), before.generation(), incarnation, reporter, hops).forwarded());
        if (!context.health.isSelfPreserving()) context.health.onSuspicionStarted(countRecent());
        return suspicion;
    }

    private String cause(MemberState state, String reporter) {
        PhiAccrual detector = reporter.equals(context.selfName()) ? state.phiAccrual : null;
        return detector != null && detector.phi(context.nowNanos) >= context.settings.phiThreshold()
                ? detector.describe(context.nowNanos)
                : reporter + " could not reach it";
    }

    // ---- suspicion timeouts ----

    private void scheduleTimeout(MemberState state, Suspicion suspicion) {
        scheduleCheck(state, Math.max(0, deadline(suspicion) - context.nowNanos));
    }

    private void scheduleCheck(MemberState state, long nanos) {
        long dueNanos = context.nowNanos + nanos;
        // In a mass failure, timeouts share wakeups. Otherwise their rate would grow with the cluster.
        long stepNanos = Math.max(1, context.settings.probeIntervalNanos() / MASS_FAILURE_WAKEUPS);
        if (context.limits.isReached(Limit.MASS_FAILURE_SUSPECTS, context.table.suspects()))
            dueNanos = Math.ceilDiv(dueNanos, stepNanos) * stepNanos;
        if (state.row >= 0 && state.suspicion != null) memberUpdates.setTimeout(state, dueNanos);
    }

    /**
     * Returns when a suspicion times out. A node that found no process at the member's address decides early, and the
     * others follow it. An overloaded process gets more time, because its refutation may be in flight. So does a member
     * that this node has not probed itself.
     */
    private long deadline(Suspicion suspicion) {
        int members = context.table.live();
        int expected = Math.max(0, Math.min(context.settings.confirmations(), members - 2));
        // With no possible confirmers, the suspect would otherwise always get the minimum timeout.
        long min = context.settings.minSuspicionNanos(members) * (expected == 0 ? 2 : 1);
        long deadline = suspicion.deadlineNanos(expected, min, min * context.settings.suspicionMaxMultiplier());
        return suspicion.unreachable
                ? deadline
                : Math.max(
                        deadline,
                        suspicion.startedNanos + BUSY_GRACE_INTERVALS * context.settings.probeIntervalNanos());
    }

    void expire(MemberState state) {
        Suspicion suspicion = state.suspicion;
        if (suspicion == null) return;
        checkSelfPreservation(); // here too, because a degraded node probes rarely
        long delay = context.health.failureDelayNanos();
        // A single reporter may be the faulty one, and the suspect may not know of the suspicion: probe it first.
        if (delay > 0 || suspicion.confirmers().isEmpty() || !suspicion.unreachable) suspicion.deferred = true;
        if (delay > 0) scheduleCheck(state, delay);
        else if (!suspicion.deferred) declareFailed(state, suspicion, "suspicion timed out");
        else if (!takesFinalCheck(suspicion)) {
            suspicion.skippedChecks++;
            // Long enough for another node's probe to fail, and for its declaration to spread.
            scheduleCheck(state, context.jittered(SKIPPED_CHECK_INTERVALS * context.settings.probeIntervalNanos()));
        } else if (!prober.probe(state, Prober.Purpose.FINAL_CHECK)) postpone(state);
    }

    /**
     * Decides whether this node probes a suspect now or leaves that to others. If all did, a member that is merely busy
     * would get N probes and never catch up. Those that have probed it before do, and a few more at random: four times
     * as many in each round, in case no declaration convinces the others.
     */
    private boolean takesFinalCheck(Suspicion suspicion) {
        int live = context.table.live();
        long checkers = suspicion.isPartOfOutage ? FINAL_CHECKERS_IN_OUTAGE : FINAL_CHECKERS;
        if (!suspicion.observations.isEmpty()) return true;
        return context.random.nextInt(live) < checkers << 2 * suspicion.skippedChecks;
    }

    /** Checks a deferred suspicion again after about one probe interval, or later if this node is overloaded. */
    void postpone(MemberState state) {
        scheduleCheck(state, context.health.backOff(context.jittered(context.settings.probeIntervalNanos())));
    }

    /** Handles the failed final probe of a deferred suspicion. */
    void onFinalProbeFailed(MemberState state, List<Observation> observations) {
        Suspicion suspicion = state.suspicion;
        if (suspicion == null) return;
        suspicion.addObservations(observations);
        long delay = context.health.failureDelayNanos();
        if (delay > 0) scheduleCheck(state, delay);
        else declareFailed(state, suspicion, "suspicion timed out and a final probe failed");
    }

    /**
     * Extends every suspicion by a local pause and requires a final probe, because timeouts during the pause prove
     * nothing.
     */
    void onPause(long pauseNanos) {
        for (MemberState state : context.table.states(Status.SUSPECT)) {
            if (state.suspicion == null) continue;
            state.suspicion.deferred = true;
            long due = state.timeout == null ? Long.MAX_VALUE : state.timeout.atNanos();
            if (due != Long.MAX_VALUE) memberUpdates.setTimeout(state, due + pauseNanos);
        }
    }

    // ---- failure declarations ----

    private void declareFailed(MemberState state, Suspicion suspicion, String reason) {
        Member before = state.member;
        List<String> confirmers = new ArrayList<>();
        if (!suspicion.reporter().equals(context.selfName())) confirmers.add(suspicion.reporter());
        for (String confirmer : suspicion.confirmers())
            if (!confirmer.equals(context.selfName()) && confirmers.size() < FailureReport.MAX_CONFIRMERS)
                confirmers.add(confirmer);
        List<FailureReport.Probe> probes = new ArrayList<>();
        for (Observation observation : suspicion.observations)
            probes.add(new FailureReport.Probe(
                    observation.type(), observation.result(), observation.durationNanos() / 1_000_000));
        long silentMillis = state.ackedNanos < 0 ? 0 : Math.max(1, (context.nowNanos - state.ackedNanos) / 1_000_000);
        FailureReport report =
                new FailureReport(context.selfName(), confirmers, probes, context.health.score(), silentMillis);
        fail(state, before.incarnation(), evidence(state, suspicion, null, 0, reason));
        context.disseminate(new Update.Failed(before.name(), before.generation(), before.incarnation(), report, 0));
    }

    void onFailed(Update.Failed update, ReturnAddress from) {
        MemberState state = context.table.state(update.name());
        if (state == context.self) {
            memberUpdates.self.onClaim(update.generation(), update.incarnation(), Status.FAILED, null, from);
            return;
        }
        if (state == null || state.member.generation() != update.generation()) return;
        if (!MemberOrder.isOlderThan(state.member, update.generation(), update.incarnation(), Status.FAILED)) return;
        if (!state.member.isLive()) {
            if (state.member.status() == Status.FAILED) {
                memberUpdates.replace(state, state.member.withStatus(Status.FAILED, update.incarnation()));
                context.disseminate(update.forwarded());
                memberUpdates.onFailed(state, 0);
            }
            return;
        }
        if (context.health.isSelfPreserving()) {
            if (state.suspicion == null)
                startSuspicion(
                        state,
                        update.incarnation(),
                        update.report().reporter(),
                        List.of(),
                        from.address(),
                        update.hops());
            return;
        }
        if (!isCredible(state, update.report())) {
            suspect(state, update.incarnation(), update.report().reporter(), update.hops(), from);
            return;
        }
        fail(state, update.incarnation(), reportedEvidence(state.member, update, from));
        context.disseminate(update.forwarded());
    }

    /**
     * Returns whether to accept a failure report immediately: if this node's own probe failed too, or if both the
     * reporter and a confirmer are reliable. Other reports count only as suspicions, because a firewall near the
     * reporter may refuse its connections.
     */
    private boolean isCredible(MemberState state, FailureReport report) {
        Suspicion running = state.suspicion;
        if (running != null && running.hasReporter(context.selfName())) return true;
        if (!isReliable(report.reporter())) return false;
        if (context.table.live() <= 3) return true; // too few members for a confirmation
        for (String confirmer : report.confirmers())
            if (confirmer.equals(context.selfName()) || isReliable(confirmer)) return true;
        return false;
    }

    private void fail(MemberState state, long incarnation, Evidence evidence) {
        Invariant.check(state != context.self, "a member never declares itself failed");
        Member before = state.member;
        memberUpdates.replace(state, before.withStatus(Status.FAILED, incarnation));
        state.provenance = context.provenance(state.provenance.from(), evidence.hops());
        memberUpdates.publishChange(Kind.FAILED, state, before, evidence.withStatus(Status.FAILED, incarnation));
        memberUpdates.onFailed(state, 0);
    }

    private Evidence reportedEvidence(Member member, Update.Failed update, ReturnAddress from) {
        FailureReport report = update.report();
        List<Observation> observations = new ArrayList<>();
        for (FailureReport.Probe probe : report.probes())
            observations.add(new Observation(
                    report.reporter(), probe.type(), "", probe.result(), -1, probe.durationMillis() * 1_000_000));
        String silence = report.silentMillis() == 0
                ? " without ever having received an ack"
                : " " + report.silentMillis() + " ms after its last ack to " + report.reporter();
        String reason = report.reporter() + " declared it failed" + silence;
        return memberUpdates
                .evidence(member, report.reporter(), from.address(), update.hops(), reason)
                .withProbes(report.confirmers(), observations, report.localHealth());
    }

    private Evidence evidence(
            MemberState state, Suspicion suspicion, @Nullable Address receivedFrom, int hops, String reason) {
        return memberUpdates
                .evidence(state.member, suspicion.reporter(), receivedFrom, hops, reason)
                .withProbes(suspicion.confirmers(), suspicion.observations, context.health.score());
    }

    // ---- failed members ----

    /** Probes a failed member in case it is back, with backoff until it is reaped. */
    void reconnect(MemberState state) {
        prober.probe(state, Prober.Purpose.RECONNECT);
        memberUpdates.scheduleReconnect(state);
    }

    // ---- self-preservation ----

    /** Returns the number of suspicions that began within the self-preservation window. */
    private int countRecent() {
        long from = context.nowNanos - context.settings.selfPreservationWindowNanos();
        while (!windowStartsNanos.isEmpty() && windowStartsNanos.getFirst() <= from) windowStartsNanos.removeFirst();
        return windowStartsNanos.size();
    }

    /** Ends self-preservation after a window without a new suspicion. Each deferred suspect gets a final probe when its time is up. */
    void checkSelfPreservation() {
        expireStarts();
        if (countRecent() > 0 || !context.health.isSelfPreserving()) return;
        int deferred = 0;
        for (MemberState state : context.table.states(Status.SUSPECT)) {
            if (state.suspicion == null) continue;
            state.suspicion.isPartOfOutage = !context.health.isCongested();
            if (!state.suspicion.deferred) continue;
            deferred++;
            long jitterNanos = context.random.nextLong(context.settings.probeIntervalNanos()); // spreads the probes
            scheduleCheck(state, Math.max(jitterNanos, deadline(state.suspicion) - context.nowNanos));
        }
        context.health.endSelfPreservation(deferred);
    }
}
