package dev.grapevine.testkit.guarantees;

import dev.grapevine.testkit.guarantees.RingInvariants.Owned;
import dev.grapevine.testkit.history.Checks;
import dev.grapevine.testkit.history.Disturbance;
import dev.grapevine.testkit.history.Disturbance.Cause;
import dev.grapevine.testkit.history.Event;
import dev.grapevine.testkit.history.History;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Invariant;
import dev.grapevine.testkit.history.Period;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** How fast keys move when one thing happens to a healthy cluster. */
final class HandoffInvariants {
    /** How long the effects of a join are watched. */
    static final double JOIN_SECONDS = 4;

    private static final double CRASH_FAILOVER = 6;
    private static final double LEAVE_HANDOFF = 0.5;
    private static final double JOIN_HANDOFF = 1;
    private static final double AFTER_DETECTION = 0.5;
    private static final double SIDE_FORMS = 2;

    static final List<Invariant> ALL = List.of(
            Timed.invariant("crash-failover", HandoffInvariants::crashFailover),
            Timed.invariant("leave-handoff", HandoffInvariants::leaveHandoff),
            Timed.invariant("join-handoff", HandoffInvariants::joinHandoff),
            new Invariant("revoked-before-assigned", HandoffInvariants::revokedBeforeAssigned),
            Timed.invariant("majority-side-owns", HandoffInvariants::majoritySideOwns),
            Timed.invariant("available-without-quorum", HandoffInvariants::availableWithoutQuorum),
            new Invariant("successor-is-replica", HandoffInvariants::successorIsReplica));

    private HandoffInvariants() {}

    private static void crashFailover(History history, Checks checks) {
        for (Disturbance crash : history.disturbances(Cause.CRASH)) {
            if (!history.isAlone(crash, CRASH_FAILOVER)
                    || Quorums.participants(history, crash.from()).size() < 2) continue;
            if (Quorums.tolerated(history, crash.from()) > 0)
                requireShortGaps(
                        checks,
                        RingInvariants.keys(history, RingWorkload.LEASED),
                        crash.from(),
                        CRASH_FAILOVER,
                        CRASH_FAILOVER);
            List<Instance> others = Quorums.participants(history, crash.from()).stream()
                    .filter(other -> !crash.hits(other))
                    .toList();
            List<Instance> victims = Quorums.participants(history, crash.from()).stream()
                    .filter(crash::hits)
                    .toList();
            double seconds = Math.max(
                    CRASH_FAILOVER,
                    declaredAt(history, others, victims, crash.from()) - crash.from() + AFTER_DETECTION);
            if (history.isAlone(crash, seconds))
                requireShortGaps(
                        checks, RingInvariants.keys(history, RingWorkload.OPEN), crash.from(), seconds, seconds);
        }
    }

    /** Returns when each of some processes had declared each of some others failed; never if one did not. */
    private static double declaredAt(History history, List<Instance> observers, List<Instance> victims, double since) {
        double latest = since;
        for (Instance observer : observers)
            for (Instance victim : victims)
                latest = Math.max(
                        latest,
                        history.events(MemberWorkload.DeclaredFailed.class).stream()
                                .filter(failed -> failed.at() >= since
                                        && failed.instance() == observer
                                        && failed.fact().member().equals(victim.name()))
                                .mapToDouble(Event::at)
                                .min()
                                .orElse(History.NEVER));
        return latest;
    }

    private static void leaveHandoff(History history, Checks checks) {
        for (Disturbance leave : history.disturbances(Cause.LEAVE)) {
            double seconds = leave.to() - leave.from() + LEAVE_HANDOFF;
            int staying = Quorums.participants(history, leave.from()).size() - 1;
            if (staying < 1 || !history.isAlone(leave, seconds)) continue;
            requireShortGaps(
                    checks, RingInvariants.keys(history, RingWorkload.OPEN), leave.from(), seconds, LEAVE_HANDOFF);
            if (staying >= Quorums.quorum(history, leave.from()))
                requireShortGaps(
                        checks,
                        RingInvariants.keys(history, RingWorkload.LEASED),
                        leave.from(),
                        seconds,
                        LEAVE_HANDOFF);
        }
    }

    private static void joinHandoff(History history, Checks checks) {
        for (Disturbance start : history.disturbances(Cause.START))
            if (history.isAlone(start, JOIN_SECONDS))
                for (String ring : List.of(RingWorkload.LEASED, RingWorkload.OPEN))
                    requireShortGaps(
                            checks,
                            RingInvariants.keys(history, ring),
                            start.from(),
                            JOIN_SECONDS - JOIN_HANDOFF,
                            JOIN_HANDOFF);
    }

    /** Whenever a key loses its owner in a period, another process must own it soon after. */
    private static void requireShortGaps(Checks checks, List<Owned> keys, double from, double seconds, double limit) {
        for (Owned key : keys)
            for (Period gap : Tenure.gaps(key.tenures(), History.NEVER))
                if (gap.from() >= from && gap.from() <= from + seconds)
                    checks.require(
                            gap.seconds() <= limit,
                            gap.from(),
                            key.resource(),
                            () -> key.resource() + " has no owner for " + gap.seconds() + " s");
    }

    private static void revokedBeforeAssigned(History history, Checks checks) {
        Map<String, List<Tenure>> tenures = Tenure.byResource(history, RingWorkload.BATCH);
        for (Event<RingWorkload.Revoking> revoking : history.events(RingWorkload.Revoking.class)) {
            double until = revoking.fact().until();
            boolean followsJoinOrLeave = history.disturbances(0, revoking.at(), Cause.START, Cause.LEAVE).stream()
                    .anyMatch(cause -> until - cause.from() < 60 && history.isAlone(cause, until - cause.from()));
            if (!followsJoinOrLeave) continue;
            for (Tenure next : tenures.getOrDefault(revoking.fact().resource(), List.of()))
                if (next.owner != revoking.instance() && next.to > revoking.at())
                    checks.require(
                            next.from >= until - 1e-6,
                            next.from,
                            next.resource,
                            () -> next.owner + " gets " + next.resource + ", but the listener of " + revoking.instance()
                                    + " runs until " + until + " s");
        }
    }

    private static void majoritySideOwns(History history, Checks checks) {
        for (Disturbance partition : history.disturbances(Cause.PARTITION)) {
            double from = partition.from();
            if (partition.to() <= from + CRASH_FAILOVER || !history.isAlone(partition, CRASH_FAILOVER)) continue;
            if (Quorums.participants(history, from).stream()
                            .filter(partition::hits)
                            .count()
                    > Quorums.minority(history, from)) continue;
            for (Owned key : RingInvariants.keys(history, RingWorkload.LEASED))
                for (double at : List.of(from + CRASH_FAILOVER, partition.to() - 1e-3))
                    if (Tenure.isHeld(key.tenures(), from, owner -> true) && history.isAlone(partition, at - from))
                        checks.require(
                                Tenure.isHeld(key.tenures(), at, owner -> !partition.hits(owner)),
                                at,
                                key.resource(),
                                () -> key.resource() + " has no owner on the larger side "
                                        + RingWatch.reasons(history, key.ring(), at));
        }
    }

    private static void availableWithoutQuorum(History history, Checks checks) {
        for (Disturbance partition : history.disturbances(Cause.PARTITION)) {
            Map<Boolean, List<Instance>> sides = Quorums.participants(history, partition.from()).stream()
                    .collect(Collectors.partitioningBy(partition::hits));
            sides.forEach((isHit, side) -> {
                double at =
                        declaredAt(history, side, sides.getOrDefault(!isHit, List.of()), partition.from()) + SIDE_FORMS;
                if (side.isEmpty() || at >= partition.to() || !history.isAlone(partition, at - partition.from()))
                    return;
                for (Owned key : RingInvariants.keys(history, RingWorkload.OPEN))
                    checks.require(
                            Tenure.isHeld(key.tenures(), at, side::contains),
                            at,
                            key.resource(),
                            () -> key.resource() + " has no owner among " + side);
            });
        }
    }

    /** A replica that has been flapping gives up all keys once enough of the rest are steady, as when another such leaves. */
    private static boolean mayBeDamped(History history, RingWorkload.View view, double at) {
        String replica = view.replicas().getLast();
        return Quorums.wasSeparated(history, 0, at)
                && Tenure.byResource(history, RingWorkload.resource(view.ring(), "")).values().stream()
                        .noneMatch(tenures ->
                                Tenure.isHeld(tenures, at, owner -> owner.name().equals(replica)));
    }

    private static void successorIsReplica(History history, Checks checks) {
        Map<String, List<Tenure>> tenures = Tenure.byResource(history, "");
        for (Disturbance end : history.disturbances(Cause.CRASH, Cause.LEAVE))
            for (Event<RingWorkload.View> event : history.events(RingWorkload.View.class)) {
                RingWorkload.View view = event.fact();
                if (!view.owns() || !end.hits(event.instance()) || !history.isHealthy(event.at(), end.from())) continue;
                tenures.getOrDefault(RingWorkload.resource(view.ring(), view.key()), List.of()).stream()
                        .filter(next -> next.from >= end.from() && history.isAlone(end, next.from - end.from()))
                        .findFirst()
                        .filter(next -> view.candidates().contains(next.owner.name()))
                        .filter(next -> !mayBeDamped(history, view, next.from))
                        .ifPresent(next -> checks.require(
                                view.replicas().contains(next.owner.name()),
                                next.from,
                                next.resource,
                                () -> next.owner + " gets " + next.resource + ", whose replicas were "
                                        + view.replicas()));
            }
    }
}
