package dev.grapevine.testkit.guarantees;

import dev.grapevine.NodeHealth;
import dev.grapevine.RejectedException;
import dev.grapevine.core.Limit;
import dev.grapevine.testkit.history.Call;
import dev.grapevine.testkit.history.Checks;
import dev.grapevine.testkit.history.Disturbance;
import dev.grapevine.testkit.history.Disturbance.Cause;
import dev.grapevine.testkit.history.Event;
import dev.grapevine.testkit.history.History;
import dev.grapevine.testkit.history.Invariant;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** Locks and elections. */
final class LockInvariants {
    /** Longer than a failover. */
    static final double WATCHED = 10;

    /** A hold of so many seconds, while others time out, is worth an alarm. */
    private static final double STUCK = 180;

    private static final double HALF_A_LEASE = 2;

    /** An attempt to drop voters that has failed, and one that succeeds. */
    private static final double CASCADE_GAP = 0.6;

    private static final Set<Cause> HARMLESS_TO_OTHERS = EnumSet.of(
            Cause.START,
            Cause.LEAVE,
            Cause.CRASH,
            Cause.PAUSE,
            Cause.DRIFT,
            Cause.STUCK_PODS,
            Cause.SLOW_LISTENERS,
            Cause.THROWING_CODE,
            Cause.ABANDONED_FUTURES,
            Cause.UNREADY);

    static final List<Invariant> ALL = List.of(
            new Invariant("mutual-exclusion", LockInvariants::mutualExclusion),
            new Invariant("reservation-holds", LockInvariants::reservationHolds),
            new Invariant("free-lock-is-granted", LockInvariants::freeLockIsGranted),
            new Invariant("others-cost-no-lease", LockInvariants::othersCostNoLease),
            new Invariant("lost-lock-is-reported", LockInvariants::lostLockIsReported),
            new Invariant("stuck-lock-is-reported", LockInvariants::stuckLockIsReported));

    private LockInvariants() {}

    private static void mutualExclusion(History history, Checks checks) {
        for (String prefix : List.of(LockWorkload.PREFIX, JobWorkload.PREFIX)) {
            RingInvariants.neverOverlap(history, checks, prefix);
            RingInvariants.tokensGrow(history, checks, prefix);
        }
    }

    private static void reservationHolds(History history, Checks checks) {
        Map<String, List<Tenure>> tenures = Tenure.byResource(history, LockWorkload.PREFIX);
        for (Call<LockWorkload.Reserve> call : history.calls(LockWorkload.Reserve.class)) {
            if (!call.succeeded()) continue;
            LockWorkload.Reserve reserve = call.operation();
            double until = call.invokedAt() + reserve.seconds() * (1 - JobInvariants.MAX_RATE_DIFFERENCE);
            tenures.getOrDefault(reserve.lock(), List.of()).stream()
                    .filter(hold -> hold.from >= call.invokedAt() && hold.token > reserve.token())
                    .findFirst()
                    .ifPresent(next -> checks.require(
                            next.from >= until
                                    || Excuse.LOST_RESERVATION.applies(
                                            checks, mayHaveLostReservation(history, call.endedAt(), next.from))
                                    || Quorums.excusesTwoOwners(history, checks, next.from),
                            next.from,
                            reserve.lock(),
                            () -> next.owner + " gets " + reserve.lock() + " although " + call + " at " + call.endedAt()
                                    + " s"));
        }
    }

    /** Returns whether the group has stood still in this period, and gone on without the members from its beginning. */
    private static boolean mayHaveLostReservation(History history, double from, double to) {
        List<Tenure> sessions = GroupWorkload.sessions(history).stream()
                .sorted(Comparator.comparingDouble(session -> session.from))
                .toList();
        return JobInvariants.mayHaveLostRecord(history, from, to)
                || Tenure.gaps(sessions, history.now()).stream()
                        .anyMatch(gap -> gap.overlaps(from, to)
                                && !Tenure.isHeld(
                                        sessions, gap.to(), member -> Tenure.isHeld(sessions, from, member::equals)));
    }

    private static void freeLockIsGranted(History history, Checks checks) {
        List<Tenure> sessions = GroupWorkload.sessions(history);
        for (Call<LockWorkload.Acquire> call : history.calls(LockWorkload.Acquire.class)) {
            boolean isRejected = call.failure()
                            .filter(failure -> failure.is(RejectedException.class))
                            .isPresent()
                    && history.setup().limits().containsKey(Limit.LOCKS_PER_MEMBER);
            if (call.operation().lock().equals(LockWorkload.QUICK)
                    && !isRejected
                    && GroupWorkload.isAvailable(
                            history,
                            sessions,
                            call.invokedAt(),
                            call.invokedAt() + call.operation().timeout()))
                checks.require(call.succeeded(), call.invokedAt(), LockWorkload.QUICK, call::toString);
        }
    }

    /** Looks at the leases that were held when another process crashed or paused or clocks began to drift, and nothing but such things happened. */
    private static void othersCostNoLease(History history, Checks checks) {
        List<Tenure> sessions = GroupWorkload.sessions(history);
        double watched = WATCHED * history.setup().slowness();
        for (Disturbance fault : history.disturbances(Cause.CRASH, Cause.PAUSE, Cause.DRIFT)) {
            double at = fault.from();
            double since = history.lastHealthy(at);
            List<Disturbance> all = history.disturbances(since, at + watched);
            if (since == 0
                    || at + watched > history.now()
                    || !all.stream().allMatch(other -> HARMLESS_TO_OTHERS.contains(other.cause()))) continue;
            if (!Quorums.hasArbiter(history, at) && Quorums.hasLostQuorum(history, at, at + watched)) continue;
            for (Tenure session : sessions)
                if (session.covers(at - 1e-6) && session.owner.wasAwake(since, at + watched))
                    checks.require(
                            session.to >= at + watched
                                    || Excuse.CASCADE.applies(checks, isCascade(history, session.to)),
                            at,
                            session.resource,
                            () -> "the healthy " + session.owner + " loses its locks and its runs at " + session.to
                                    + " s");
        }
    }

    /** Returns whether voters with an arbiter had no time to agree on their successors, in all of a lease's last half. */
    private static boolean isCascade(History history, double lostAt) {
        double quietSince = lostAt - HALF_A_LEASE;
        double[] faults = history.disturbances(Cause.CRASH, Cause.PAUSE).stream()
                .mapToDouble(Disturbance::from)
                .filter(at -> at > lostAt - HALF_A_LEASE && at < lostAt)
                .sorted()
                .toArray();
        for (double at : faults) {
            if (at - quietSince >= CASCADE_GAP) return false;
            quietSince = at;
        }
        return lostAt - quietSince < CASCADE_GAP && Quorums.hasArbiter(history, lostAt);
    }

    /** A lease that another process has had by the time it is closed was lost. */
    private static void lostLockIsReported(History history, Checks checks) {
        Map<String, List<Tenure>> tenures = Tenure.byResource(history, LockWorkload.PREFIX);
        Set<LockWorkload.ToldLost> told = history.events(LockWorkload.ToldLost.class).stream()
                .map(Event::fact)
                .collect(Collectors.toSet());
        Map<String, Integer> next = new HashMap<>();
        Map<String, Long> latest = new HashMap<>(); // not the highest, since a full stop can forget tokens
        for (Event<LockWorkload.Closed> closed : history.events(LockWorkload.Closed.class)) {
            String lock = closed.fact().lock();
            List<Tenure> holds = tenures.getOrDefault(lock, List.of());
            for (int i = next.getOrDefault(lock, 0);
                    i < holds.size()
                            && (holds.get(i).from < closed.at()
                                    || holds.get(i).token == closed.fact().token());
                    next.put(lock, ++i)) latest.put(lock, holds.get(i).token);
            if (latest.getOrDefault(lock, 0L) > closed.fact().token()
                    && closed.instance().stoppedAt() > closed.at() + 1)
                checks.require(
                        told.contains(new LockWorkload.ToldLost(
                                        lock, closed.fact().token()))
                                || Quorums.excusesTwoOwners(history, checks, closed.at()),
                        closed.at(),
                        lock,
                        () -> closed.instance() + " closes " + lock
                                + ", which another has had meanwhile, and is told nothing");
        }
    }

    private static void stuckLockIsReported(History history, Checks checks) {
        List<Call<LockWorkload.Acquire>> calls = history.calls(LockWorkload.Acquire.class);
        for (List<Tenure> tenures :
                Tenure.byResource(history, LockWorkload.PREFIX).values())
            for (Tenure hold : tenures) {
                double at = hold.from + STUCK;
                if (hold.resource.equals(GroupWorkload.LEADER)) continue;
                boolean isStuck = at < Math.min(hold.to, history.now())
                        && calls.stream()
                                .anyMatch(call -> call.operation().lock().equals(hold.resource)
                                        && call.failure()
                                                .filter(failure -> !failure.is(RejectedException.class))
                                                .isPresent()
                                        && call.endedAt() > hold.from
                                        && call.endedAt() < at);
                checks.require(
                        !isStuck || HealthInvariants.isReported(history, Set.of(NodeHealth.Feature.COORDINATION), at),
                        at,
                        hold.resource,
                        () -> hold.owner + " has held " + hold.resource
                                + " for three minutes, others time out, and nobody reports that");
            }
    }
}
