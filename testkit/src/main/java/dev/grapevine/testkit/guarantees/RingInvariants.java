package dev.grapevine.testkit.guarantees;

import dev.grapevine.core.Limit;
import dev.grapevine.testkit.faults.Run;
import dev.grapevine.testkit.guarantees.RingWorkload.View;
import dev.grapevine.testkit.history.Checks;
import dev.grapevine.testkit.history.Disturbance;
import dev.grapevine.testkit.history.Disturbance.Cause;
import dev.grapevine.testkit.history.Event;
import dev.grapevine.testkit.history.History;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Invariant;
import dev.grapevine.testkit.history.Period;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;

/** Exclusive ownership, and when keys have owners. */
final class RingInvariants {
    private static final double RESTART = 15;
    private static final double VOTERS_CHOSEN = 0.5;
    private static final double FAILOVER = 6;

    /** A call in flight, a read, and a write each to replace the voters, to evict, to admit and to hand off. */
    private static final int CALLS_PER_FAILOVER = 6;

    /** None of these may keep a ring with an arbiter from having owners. */
    private static final Set<Cause> HARMLESS = EnumSet.of(
            Cause.SLOW_ARBITER,
            Cause.STUCK_PODS,
            Cause.MISCONFIGURATION,
            Cause.SLOW_LISTENERS,
            Cause.THROWING_CODE,
            Cause.ABANDONED_FUTURES,
            Cause.UNREADY);

    static final List<Invariant> ALL = List.of(
            new Invariant("single-owner", (history, checks) -> neverOverlap(history, checks, RingWorkload.LEASED)),
            new Invariant("token-grows", (history, checks) -> tokensGrow(history, checks, RingWorkload.LEASED)),
            new Invariant("token-means-lease", RingInvariants::tokenMeansLease),
            new Invariant("every-key-owned", RingInvariants::everyKeyOwned),
            new Invariant("stopped-ring-restarts", RingInvariants::stoppedRingRestarts),
            new Invariant("arbiter-restores-owners", RingInvariants::arbiterRestoresOwners),
            new Invariant("newcomers-stop-nothing", RingInvariants::newcomersStopNothing),
            Timed.invariant("arbiter-picks-a-side", RingInvariants::arbiterPicksASide),
            Timed.invariant("grace-period-holds", RingInvariants::gracePeriodHolds),
            new Invariant("unjoined-owns-nothing", RingInvariants::unjoinedOwnsNothing),
            new Invariant("only-participants", RingInvariants::onlyParticipants));

    /** Something that must always have one holder, and the exclusive ring that it depends on. */
    record Owned(String ring, String resource, List<Tenure> tenures) {}

    private RingInvariants() {}

    /** Returns the keys of the exclusive ring and the leadership of the group, as far as the history has them. */
    static List<Owned> leased(History history) {
        List<Owned> all = new ArrayList<>(keys(history, RingWorkload.LEASED));
        if (GroupWorkload.isNeeded(history.setup()))
            all.add(new Owned(
                    GroupWorkload.RING,
                    GroupWorkload.LEADER,
                    Tenure.byResource(history, GroupWorkload.LEADER).getOrDefault(GroupWorkload.LEADER, List.of())));
        return all;
    }

    static List<Owned> keys(History history, String ring) {
        if (!RingWorkload.rings(history.setup()).contains(ring)) return List.of();
        Map<String, List<Tenure>> tenures = Tenure.byResource(history, ring);
        return RingWorkload.KEYS.stream()
                .map(key -> RingWorkload.resource(ring, key))
                .map(resource -> new Owned(ring, resource, tenures.getOrDefault(resource, List.of())))
                .toList();
    }

    static void neverOverlap(History history, Checks checks, String prefix) {
        for (List<Tenure> tenures : Tenure.byResource(history, prefix).values())
            for (Tenure tenure : tenures) {
                Tenure other = tenure.overlapped;
                if (other == null) checks.require(true, tenure.from, tenure.resource, String::new);
                else
                    checks.require(
                            Quorums.excusesTwoOwners(history, checks, other.from),
                            other.from,
                            tenure.resource,
                            () -> other.owner + " gets " + tenure.resource + " while " + tenure.owner + " holds it");
            }
    }

    static void tokensGrow(History history, Checks checks, String prefix) {
        for (List<Tenure> tenures : Tenure.byResource(history, prefix).values())
            for (int i = 1; i < tenures.size(); i++) {
                Tenure earlier = tenures.get(i - 1);
                Tenure later = tenures.get(i);
                if (later.since < earlier.from) continue; // a real process was slow to record it
                checks.require(
                        grows(earlier, later)
                                || Quorums.excusesTwoOwners(history, checks, later.from)
                                || wasSecondOwner(history, checks, earlier, later, tenures.subList(0, i))
                                || Quorums.excusesLowerToken(history, checks, earlier.from, later.from),
                        later.from,
                        later.resource,
                        () -> later.owner + " gets " + later.resource + " with the token " + later.token + ", after "
                                + earlier.owner + " had " + earlier.token);
            }
    }

    private static boolean grows(Tenure earlier, Tenure later) {
        return earlier.owner == later.owner ? later.token >= earlier.token : later.token > earlier.token;
    }

    /** The first ring goes on with its own tokens if a second one, which rightly ran beside it, ends before they meet. */
    private static boolean wasSecondOwner(
            History history, Checks checks, Tenure earlier, Tenure later, List<Tenure> before) {
        // A key always has an owner in both rings. A lock may have been free in the first.
        boolean isLock = Stream.of(LockWorkload.PREFIX, JobWorkload.PREFIX).anyMatch(later.resource::startsWith);
        return (isLock
                        ? GroupWorkload.hadTwoLeaders(history, earlier.from, earlier.to)
                        : before.stream()
                                .anyMatch(
                                        first -> first != earlier && first.covers(earlier.from) && grows(first, later)))
                && Quorums.excusesTwoOwners(history, checks, earlier.from);
    }

    private static void tokenMeansLease(History history, Checks checks) {
        for (Event<View> event : history.events(View.class)) {
            View view = event.fact();
            checks.require(
                    view.hasToken() == (view.owns() && view.ring().equals(RingWorkload.LEASED)),
                    event,
                    () -> event.instance() + " has " + view);
        }
    }

    private static void everyKeyOwned(History history, Checks checks) {
        List<Owned> all = new ArrayList<>(leased(history));
        all.addAll(keys(history, RingWorkload.OPEN));
        for (Owned key : all) {
            // The last healthy moment at which it had an owner, or else when the first members agreed to start the
            // ring.
            double ownedAt = key.tenures.isEmpty() ? 0 : Math.max(0, key.tenures.getFirst().from - VOTERS_CHOSEN);
            for (Period healthy : untouchedPeriods(history)) {
                double at = healthy.to() - 1e-6;
                long owners =
                        key.tenures.stream().filter(tenure -> tenure.covers(at)).count();
                boolean isOpen = key.ring.equals(RingWorkload.OPEN);
                boolean isDue = isOpen
                        || healthy.seconds()
                                >= History.EVENTUALLY * history.setup().slowness();
                double since = ownedAt <= at ? ownedAt : 0;
                if (owners == 1) ownedAt = at;
                if (Quorums.participants(history, at).isEmpty() || !isDue && owners != 1) continue;
                List<String> reasons = RingWatch.reasons(history, key.ring, at);
                checks.require(
                        owners == 1
                                || owners == 0
                                        && !isOpen
                                        && (Excuse.LOST_MAJORITY.applies(
                                                        checks,
                                                        !reasons.isEmpty()
                                                                && (Quorums.mayHaveLostMajority(history, since, at)
                                                                        || predatesArbiter(history, key, at)))
                                                || awaitsSeeds(history, checks, key.ring, at)
                                                || awaitsFirstStart(history, checks, key, at)
                                                || awaitsGracePeriod(history, checks, since, healthy.from(), at)),
                        at,
                        key.resource,
                        () -> key.resource + " has " + owners + " owners in a healthy cluster " + reasons);
            }
        }
    }

    /** Returns the healthy periods, each only up to the arrival of an operator. */
    private static List<Period> untouchedPeriods(History history) {
        List<Period> periods = new ArrayList<>();
        for (Period healthy : history.healthyPeriods())
            periods.add(new Period(
                    healthy.from(),
                    history.events(Run.OperatorArrives.class).stream()
                            .mapToDouble(Event::at)
                            .filter(at -> at >= healthy.from())
                            .reduce(healthy.to(), Math::min)));
        return periods;
    }

    /** Returns whether members without the arbiter have crashed before the ring ever ran with it, or since it last did. */
    private static boolean predatesArbiter(History history, Owned key, double at) {
        if (awaitsOtherArbiter(history, key, at)) return true;
        double lastOld = history.instances().stream()
                .filter(instance ->
                        instance.pod().isParticipant() && !instance.pod().hasArbiter())
                .mapToDouble(Instance::endedAt)
                .max()
                .orElse(History.NEVER);
        return lastOld <= at
                && key.tenures.stream().noneMatch(tenure -> tenure.from < at && tenure.to > lastOld + History.SETTLING);
    }

    /** Returns whether the ring names a member with another arbiter, which was cut off or crashed, and so may still run it. */
    private static boolean awaitsOtherArbiter(History history, Owned key, double at) {
        List<String> reasons = RingWatch.reasons(history, key.ring, at);
        return history.instances().stream()
                .filter(member -> member.endedAt() <= at
                        && Quorums.otherArbiters(history, member.startedAt(), member.startedAt())
                                .anyMatch(fault -> fault.hits(member))
                        && history.had(member.startedAt(), member.endedAt(), Cause.PARTITION, Cause.CRASH))
                .map(member -> Pattern.compile("may have one: [^;]*\\b" + member.name() + "\\b"))
                .anyMatch(name -> reasons.stream().anyMatch(name.asPredicate()));
    }

    /** Returns whether a ring with a size has never run with its arbiter, and lacks the majority that it then needs. */
    private static boolean awaitsFirstStart(History history, Checks checks, Owned key, double at) {
        List<Instance> participants = Quorums.participants(history, at);
        int size = participants.stream().mapToInt(Quorums::expected).max().orElse(1);
        return Excuse.FIRST_START.applies(
                checks,
                Quorums.hasArbiter(history, at)
                        && key.tenures.stream().noneMatch(tenure -> tenure.from < at)
                        && (2 * participants.size() <= size
                                || Quorums.participantsBetween(history, 0, at).count() - participants.size()
                                        > Math.min(size, history.setup().limit(Limit.VOTERS)) / 2));
    }

    /** Returns whether all voters may have been lost since the ring last ran, and their grace period has not passed since a time. */
    private static boolean awaitsGracePeriod(History history, Checks checks, double ran, double from, double at) {
        return Excuse.GRACE_PERIOD.applies(
                checks,
                Quorums.participants(history, at).stream()
                                .anyMatch(instance -> instance.pod().hasArbiter())
                        && Quorums.mayHaveLostAllVoters(history, ran, at)
                        && at
                                <= from
                                        + Quorums.takeoverSeconds(history, at)
                                        + FAILOVER * history.setup().slowness());
    }

    /** Returns whether a cold start waits for silent seeds and says so, or did until a moment ago. */
    private static boolean awaitsSeeds(History history, Checks checks, String ring, double at) {
        return Excuse.SILENT_SEEDS.applies(
                checks,
                DoubleStream.of(0, 0.25, 0.5, 0.75, 1)
                        .mapToObj(share -> RingWatch.reasons(
                                history,
                                ring,
                                at - share * RESTART * history.setup().slowness()))
                        .flatMap(List::stream)
                        .anyMatch(reason -> reason.contains("waiting for seeds")));
    }

    private static void stoppedRingRestarts(History history, Checks checks) {
        double seconds = RESTART * history.setup().slowness();
        for (Owned key : leased(history)) {
            double[] times = history.events(RingWatch.ForcedLeaves.class).stream()
                    .filter(forced -> forced.fact().ring().equals(key.ring))
                    .mapToDouble(Event::at)
                    .toArray();
            for (int i = 0; i < times.length; i++) {
                double at = times[i] + seconds;
                boolean isLast = i + 1 == times.length || times[i + 1] > at;
                if (isLast && history.isHealthy(times[i], at) && Quorums.canStart(history, at))
                    checks.require(
                            Tenure.isHeld(key.tenures, at, owner -> true) || awaitsSeeds(history, checks, key.ring, at),
                            at,
                            key.resource,
                            () -> key.resource + " still has no owner " + RingWatch.reasons(history, key.ring, at));
            }
        }
    }

    /** Looks at each period without an owner for a time in which nothing changed, and only harmless faults lasted. */
    private static void arbiterRestoresOwners(History history, Checks checks) {
        double[] changes = DoubleStream.concat(
                        history.disturbances().stream()
                                .filter(disturbance -> !HARMLESS.contains(disturbance.cause()))
                                .mapToDouble(Disturbance::to),
                        history.instances().stream().mapToDouble(Instance::readyAt))
                .sorted()
                .toArray();
        for (Owned key : leased(history))
            for (Period gap : Tenure.gaps(key.tenures, history.now())) {
                if (!Quorums.hasArbiter(history, gap.to())) continue;
                double limit = restoreSeconds(history, gap);
                OptionalDouble stuckSince = DoubleStream.concat(DoubleStream.of(gap.from()), Arrays.stream(changes))
                        .filter(from -> from >= gap.from()
                                && from + limit < gap.to()
                                && couldTakeOver(history, from + 1e-6, from + limit))
                        .findFirst();
                double at = stuckSince.orElse(gap.from()) + limit;
                checks.require(
                        stuckSince.isEmpty()
                                || Excuse.LOST_MAJORITY.applies(checks, predatesArbiter(history, key, at))
                                || awaitsSeeds(history, checks, key.ring, at)
                                || awaitsFirstStart(history, checks, key, at),
                        at,
                        key.resource,
                        () -> key.resource + " has had no owner for " + Math.round(limit) + " s "
                                + RingWatch.reasons(history, key.ring, at));
            }
    }

    private static double restoreSeconds(History history, Period gap) {
        // A call that began during an outage may hang until its timeout.
        int calls = history.had(gap.from(), gap.to(), Cause.SLOW_ARBITER)
                ? CALLS_PER_FAILOVER
                : history.had(gap.from(), gap.to(), Cause.ARBITER_OUTAGE) ? 1 : 0;
        return RESTART * history.setup().slowness()
                + calls * Quorums.CALL_SECONDS
                + (Quorums.mayHaveLostAllVoters(history, gap.from(), gap.to())
                        ? Quorums.takeoverSeconds(history, gap.to())
                        : 0);
    }

    private static boolean couldTakeOver(History history, double from, double to) {
        return Quorums.hasArbiter(history, from)
                && history.disturbances(from, to).stream()
                        .allMatch(disturbance -> HARMLESS.contains(disturbance.cause()))
                && Quorums.participants(history, to).stream()
                        .anyMatch(instance -> instance.readyAt() <= from + History.SETTLING);
    }

    private static void newcomersStopNothing(History history, Checks checks) {
        double seconds = RESTART * history.setup().slowness();
        List<Owned> keys = leased(history);
        for (Disturbance start : history.disturbances(Cause.START)) {
            double from = start.from();
            double at = from + seconds;
            if (!history.isHealthy(from, from)
                    || at > history.now()
                    || !history.disturbances(from, at).stream()
                            .allMatch(other -> other.cause() == Cause.START || other.cause() == Cause.MISCONFIGURATION))
                continue;
            for (Owned key : keys)
                if (Tenure.isHeld(key.tenures, from - 1e-6, owner -> true))
                    checks.require(
                            Tenure.gaps(key.tenures, history.now()).stream()
                                    .noneMatch(gap -> gap.from() < from + seconds / 2 && gap.to() >= at),
                            at,
                            key.resource,
                            () -> key.resource + " has no owner " + RingWatch.reasons(history, key.ring, at));
        }
    }

    private static void arbiterPicksASide(History history, Checks checks) {
        List<Owned> keys = leased(history);
        for (Disturbance partition : history.disturbances(Cause.PARTITION)) {
            double from = partition.from();
            double at = from + FAILOVER;
            if (partition.to() < at || !history.isHealthy(from, from) || !Quorums.hasArbiter(history, from)) continue;
            List<Disturbance> others = history.disturbances(from, at).stream()
                    .filter(other -> other != partition)
                    .toList();
            if (!others.stream()
                    .allMatch(other -> EnumSet.of(Cause.ARBITER_OUTAGE, Cause.SEEDS_OUTAGE, Cause.UNLISTED_PODS)
                            .contains(other.cause()))) continue;
            // One whole side reaches the arbiter, and the other not at all.
            Predicate<Instance> isCutOff = instance -> others.stream()
                    .anyMatch(other -> other.cause() == Cause.ARBITER_OUTAGE
                            && other.from() == from
                            && other.to() >= at
                            && other.hits(instance));
            List<Instance> participants = Quorums.participants(history, from);
            if (participants.stream().filter(isCutOff).count() > Quorums.tolerated(history, from)
                    || others.stream()
                                    .filter(other -> other.cause() == Cause.ARBITER_OUTAGE)
                                    .count()
                            != 1) continue;
            if (participants.stream()
                            .map(instance -> partition.hits(instance) == isCutOff.test(instance))
                            .distinct()
                            .count()
                    != 1) continue;
            for (Owned key : keys)
                if (Tenure.isHeld(key.tenures, from - 1e-6, owner -> true))
                    checks.require(
                            Tenure.isHeld(key.tenures, at, isCutOff.negate()),
                            at,
                            key.resource,
                            () -> "6 s into the partition, the side with the arbiter does not hold " + key.resource
                                    + " " + RingWatch.reasons(history, key.ring, at));
        }
    }

    private static void gracePeriodHolds(History history, Checks checks) {
        List<Owned> keys = leased(history);
        for (Disturbance outage : history.disturbances(Cause.ARBITER_OUTAGE)) {
            // The last heartbeat may be a second old.
            double seconds = Math.min(history.setup().gracePeriod() - 1.1, outage.to() - outage.from());
            if (Quorums.participants(history, outage.from()).size() < 2
                    || seconds <= 0
                    || !history.isAlone(outage, seconds)) continue;
            for (Owned key : keys)
                if (Tenure.isHeld(key.tenures, outage.from() - History.SETTLING / 2, owner -> true))
                    checks.require(
                            Tenure.isHeld(key.tenures, outage.from() + seconds, owner -> true),
                            outage.from() + seconds,
                            key.resource,
                            () -> key.resource + " has no owner "
                                    + RingWatch.reasons(history, key.ring, outage.from() + seconds));
        }
    }

    private static void unjoinedOwnsNothing(History history, Checks checks) {
        List<Owned> keys = keys(history, RingWorkload.OPEN);
        for (Disturbance partition : history.disturbances(Cause.PARTITION))
            for (Instance newcomer : history.instances()) {
                if (keys.isEmpty()
                        || newcomer.startedAt() < partition.from()
                        || !partition.hits(newcomer)
                        || newcomer.id() == 0) continue;
                double joinedAt = history.events(MemberWorkload.Joined.class).stream()
                        .filter(joined -> joined.instance() == newcomer)
                        .mapToDouble(Event::at)
                        .min()
                        .orElse(History.NEVER);
                double until = Math.min(joinedAt, newcomer.readyAt()) - 1e-6;
                checks.require(
                        keys.stream()
                                .flatMap(key -> key.tenures.stream())
                                .noneMatch(tenure -> tenure.owner == newcomer && tenure.from < until),
                        newcomer.startedAt(),
                        newcomer.toString(),
                        () -> newcomer + " owns keys before it has reached a seed");
            }
    }

    private static void onlyParticipants(History history, Checks checks) {
        for (Instance instance : history.instances())
            if (!instance.pod().isParticipant())
                for (Event<View> view : history.events(View.class))
                    checks.require(
                            !view.fact().replicas().contains(instance.name()),
                            view,
                            () -> instance + " has not opened the ring, but is in " + view.fact());
    }
}
