package dev.grapevine.testkit.guarantees;

import dev.grapevine.core.Limit;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.testkit.history.Checks;
import dev.grapevine.testkit.history.Disturbance;
import dev.grapevine.testkit.history.Disturbance.Cause;
import dev.grapevine.testkit.history.Event;
import dev.grapevine.testkit.history.History;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Lifecycle;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What the documentation lets one conclude about the voters of an exclusive ring from what was done to its members. */
final class Quorums {
    /** The timeout of a call of the arbiter. */
    static final double CALL_SECONDS = 10;

    /** A wall clock that was set back so shortly before a suspend may hide it. */
    private static final double HIDING_SECONDS = 10;

    /** A newcomer joins the cluster, and then fetches the configuration of a running ring. */
    private static final double MEETING_SECONDS = 2;

    private Quorums() {}

    /** Returns the participants that ran just before a time. */
    static List<Instance> participants(History history, double at) {
        return history.instances().stream()
                .filter(instance ->
                        instance.pod().isParticipant() && instance.startedAt() < at && instance.stoppedAt() >= at)
                .toList();
    }

    /** Returns the participants that have run since the cluster was last healthy. */
    static Stream<Instance> recentParticipants(History history, double at) {
        return participantsBetween(history, history.lastHealthy(at), at);
    }

    static Stream<Instance> participantsBetween(History history, double from, double to) {
        return history.instances().stream()
                .filter(instance ->
                        instance.pod().isParticipant() && instance.startedAt() <= to && instance.endedAt() >= from);
    }

    static boolean hasArbiter(History history, double at) {
        List<Instance> participants = participants(history, at);
        return !participants.isEmpty()
                && participants.stream().allMatch(instance -> instance.pod().hasArbiter());
    }

    /** Returns the rollouts of a member with another arbiter that overlap a period. */
    static Stream<Disturbance> otherArbiters(History history, double from, double to) {
        return history.disturbances(from, to, Cause.MISCONFIGURATION).stream()
                .filter(fault -> fault.toString().contains("other-arbiter"));
    }

    /** Returns the size of a ring: the highest that a participant expects, or with an arbiter their number. */
    private static int size(History history, double at) {
        List<Instance> participants = participants(history, at);
        return hasArbiter(history, at)
                ? participants.size()
                : participants.stream().mapToInt(Quorums::expected).max().orElse(1);
    }

    private static int voters(History history, double at) {
        return Math.min(history.setup().limit(Limit.VOTERS), size(history, at));
    }

    /** Returns whether enough participants run to start a ring. That takes a majority of its size, even if fewer vote. */
    static boolean canStart(History history, double at) {
        return 2 * participants(history, at).size() > size(history, at);
    }

    /** Returns how many participants a ring needs to go on. */
    static int quorum(History history, double at) {
        return hasArbiter(history, at) ? 1 : voters(history, at) / 2 + 1;
    }

    /** Returns how many participants can fail without stopping the ring; negative if it has too few. */
    static int tolerated(History history, double at) {
        return Math.min(voters(history, at), participants(history, at).size()) - quorum(history, at);
    }

    /** Returns how many participants can be cut off without taking half of the voters with them. */
    static int minority(History history, double at) {
        return Math.min(tolerated(history, at), (voters(history, at) - 1) / 2);
    }

    /** Returns how long newcomers wait after the last write: the grace period or its lower bound, and 10 % for drift. */
    static double takeoverSeconds(History history, double at) {
        double slowCalls =
                history.had(at - History.EVENTUALLY * 4, at, Cause.SLOW_ARBITER, Cause.ARBITER_OUTAGE, Cause.PAUSE)
                        ? 2 * CALL_SECONDS
                        : 0;
        return 1.1 * Math.max(history.setup().gracePeriod(), 4 * history.setup().slowness() + 4 + slowCalls);
    }

    /** Returns whether a ring with an arbiter may have lost all its voters without a graceful stop, since it last ran. */
    static boolean mayHaveLostAllVoters(History history, double since, double at) {
        double healthy = history.lastHealthy(since);
        List<Instance> before = participants(history, healthy);
        long ended =
                before.stream().filter(instance -> instance.stoppedAt() <= at).count();
        return history.had(healthy, at, Cause.CRASH, Cause.ARBITER_OUTAGE, Cause.SLOW_ARBITER)
                        && ended >= Math.min(before.size(), history.setup().limit(Limit.VOTERS))
                || wasSeparated(history, healthy, at)
                        && participantsBetween(history, healthy, at).anyMatch(instance -> instance.stoppedAt() <= at);
    }

    /** Returns whether, by the end of a period, more voters may have stopped or paused than the ring tolerated. */
    static boolean hasLostQuorum(History history, double from, double to) {
        double since = history.lastHealthy(from);
        long missing = participantsBetween(history, since, to)
                .filter(instance -> !instance.wasAwake(Math.max(since, instance.startedAt()), to))
                .count();
        return missing > Math.min(tolerated(history, since), tolerated(history, from));
    }

    static int expected(Instance instance) {
        return instance.pod().ringOptions().expectedMembers().orElse(1);
    }

    /** Returns whether running members may have been unable to talk at some time of a period. */
    static boolean wasSeparated(History history, double from, double to) {
        return history.had(from, to, Cause.PARTITION, Cause.NETWORK, Cause.PAUSE, Cause.CREDENTIALS);
    }

    /** Returns whether two rings may rightly have run at this time, or two members have held one lease. */
    static boolean excusesTwoOwners(History history, Checks checks, double at) {
        double since = history.lastHealthy(at);
        if (!wasSeparated(history, since, at)) return false;
        List<Instance> recent = recentParticipants(history, at).toList();
        boolean hasWaited = hasWaitedForSeeds(history, at) || haveReapedWithoutSeeingARing(history, since, at);
        boolean hasSurplus = recent.stream().map(Instance::name).distinct().count()
                > recent.stream().mapToInt(Quorums::expected).min().orElse(0);
        boolean hasNoArbiter =
                recent.stream().noneMatch(instance -> instance.pod().hasArbiter());
        // A member with an arbiter that has no record needs no majority, unless it has a size and misses a seed.
        boolean mayStartAlone = history.had(since, at, Cause.UNLISTED_PODS)
                || recent.stream().anyMatch(instance -> expected(instance) == 1);
        boolean haveDifferentArbiters = !hasNoArbiter
                && (history.had(since, at, Cause.MISCONFIGURATION)
                        || recent.stream().anyMatch(instance -> !instance.pod().hasArbiter()));
        return Excuse.SECOND_COLD_START.applies(
                        checks,
                        hasNoArbiter && hasWaited && hasSurplus && mayHaveBeenStrangers(history, since, at)
                                || haveDifferentArbiters
                                        && (mayStartAlone || hasWaited && hasSurplus)
                                        && recent.stream()
                                                .anyMatch(instance -> instance.startedAt() >= since
                                                        && mayHaveMissedTheRing(history, instance)))
                || Excuse.HIDDEN_SUSPEND.applies(checks, hidesASuspend(history, since, at));
    }

    /** Returns whether a newcomer may have given up on the seeds that it could not reach, reaped them, or never heard of them. */
    static boolean hasWaitedForSeeds(History history, double at) {
        double since = history.lastHealthy(at);
        return firstEndOfWait(history, since, at) <= at;
    }

    private static double firstEndOfWait(History history, double since, double at) {
        double timeout = history.had(since, at, Cause.UNLISTED_PODS)
                ? 0
                : ColdStarts.CLOCK_RATE
                        * Math.min(
                                history.setup().coldStartTimeout(),
                                history.setup().reapFailedAfter());
        return participantsBetween(history, since, at)
                .filter(instance -> instance.startedAt() >= since)
                .mapToDouble(instance -> instance.startedAt() + timeout)
                .min()
                .orElse(History.NEVER);
    }

    /** Returns whether a running participant was taken for gone, or a newcomer could start a ring before it heard of an older participant. */
    private static boolean mayHaveBeenStrangers(History history, double since, double at) {
        for (Event<MemberWorkload.Sees> sees : history.events(MemberWorkload.Sees.class))
            if (sees.at() >= since && sees.at() <= at && isWronglyGone(history, sees)) return true;
        double endOfWait = firstEndOfWait(history, since, at);
        return participantsBetween(history, since, at)
                .filter(newcomer -> newcomer.startedAt() >= since)
                .anyMatch(newcomer -> {
                    double earliest = Math.max(endOfWait, newcomer.startedAt() + MEETING_SECONDS);
                    return newcomer.endedAt() >= earliest
                            && participantsBetween(history, earliest, at)
                                    .anyMatch(older -> older.id() < newcomer.id()
                                            && !MemberWorkload.hadHeardOf(newcomer, older, earliest));
                });
    }

    /** It was reaped, or the seed provider has dropped it. */
    private static boolean isWronglyGone(History history, Event<MemberWorkload.Sees> sees) {
        MembershipEvent.Kind change = sees.fact().change();
        return (change == MembershipEvent.Kind.LEFT || change == MembershipEvent.Kind.REAPED)
                && participants(history, sees.at()).stream()
                        .anyMatch(instance -> instance.name().equals(sees.fact().member()));
    }

    /** Members that have met, but still waited for their seeds, know nothing of a ring once they have reaped each other. */
    private static boolean haveReapedWithoutSeeingARing(History history, double since, double at) {
        double firstStart = participantsBetween(history, since, at)
                .mapToDouble(Instance::startedAt)
                .min()
                .orElse(0);
        return at - since >= ColdStarts.CLOCK_RATE * history.setup().reapFailedAfter()
                && Tenure.byResource(history, "").values().stream()
                        .flatMap(List::stream)
                        .noneMatch(tenure ->
                                tenure.token != Claims.NO_TOKEN && tenure.from <= since && tenure.to >= firstStart);
    }

    private static boolean mayHaveMissedTheRing(History history, Instance newcomer) {
        double at = newcomer.startedAt() + MEETING_SECONDS;
        return wasSeparated(history, newcomer.startedAt(), at)
                || RingInvariants.leased(history).stream()
                        .anyMatch(key -> !Tenure.isHeld(key.tenures(), at, owner -> true));
    }

    private static boolean hidesASuspend(History history, double from, double to) {
        return history.events(Lifecycle.ClockJumped.class).stream()
                .filter(jump -> jump.at() >= from
                        && jump.at() <= to
                        && jump.fact().toMillis() < jump.fact().fromMillis())
                .anyMatch(jump -> jump.instance().freezes().stream()
                        .anyMatch(freeze -> freeze.overlaps(jump.at(), jump.at() + HIDING_SECONDS)));
    }

    /** Returns whether the voters of a ring without an arbiter may all have forgotten its tokens, and a clock was wrong. */
    static boolean excusesLowerToken(History history, Checks checks, double from, double at) {
        double since = history.lastHealthy(from);
        long ended = participantsBetween(history, since, at)
                .filter(instance -> instance.stoppedAt() <= at)
                .count();
        return Excuse.FORGOTTEN_TOKENS.applies(
                checks,
                !hasArbiter(history, from)
                        && history.had(0, at, Cause.CLOCK, Cause.DRIFT)
                        && ended > 0
                        && ended + cutOff(history, since, at).size() > tolerated(history, since));
    }

    /** Returns whether a ring without an arbiter may have lost half of its voters for good since it last ran undisturbed, or began. */
    static boolean mayHaveLostMajority(History history, double since, double at) {
        if (hasArbiter(history, at)) return false;
        if (tolerated(history, at) < 0 || !canStart(history, at) && hasLostQuorum(history, since, at)) return true;
        Set<String> lost = participantsBetween(history, since, at)
                .map(Instance::name)
                .collect(Collectors.toCollection(HashSet::new));
        boolean hasEnded = participantsBetween(history, since, at).anyMatch(instance -> instance.endedAt() <= at);
        if (hasLostQuorum(history, since, at)) lost.addAll(stillFailed(history, at));
        participants(history, at).forEach(instance -> lost.remove(instance.name()));
        lost.addAll(cutOff(history, history.lastHealthy(since), at));
        // A restart gives no vote to a member that had none.
        participantsBetween(history, history.lastHealthy(since), at)
                .filter(participant -> hasStartedCutOff(history, participant, history.lastHealthy(since)))
                .forEach(participant -> lost.add(participant.name()));
        // A ring begins without those that have not joined, or are frozen just then.
        for (Instance participant : participants(history, since))
            if (!MemberWorkload.hadJoined(participant, since) || !participant.wasAwake(since, since))
                lost.add(participant.name());
        boolean hasLostOneOfTwo = participantsBetween(history, since, at)
                .filter(instance -> lost.contains(instance.name()) && instance.endedAt() <= at)
                .anyMatch(instance ->
                        instance.stoppedAt() == instance.endedAt() && hadTwoVoters(history, instance.endedAt()));
        return hasLostOneOfTwo || hasEnded && lost.size() > tolerated(history, since);
    }

    /** Those that leave gracefully give up their votes at once, but for the last one, which has to hand over to a newcomer. */
    private static boolean hadTwoVoters(History history, double at) {
        int staying = participants(history, at).size();
        return staying == 2
                || staying == 1 && participantsBetween(history, at, at).count() > 1;
    }

    private static boolean hasStartedCutOff(History history, Instance participant, double since) {
        double start = participant.startedAt();
        return start >= since
                && history
                        .disturbances(
                                start,
                                start + MEETING_SECONDS,
                                Cause.PARTITION,
                                Cause.NETWORK,
                                Cause.PAUSE,
                                Cause.CREDENTIALS)
                        .stream()
                        .anyMatch(disturbance -> disturbance.hits(participant));
    }

    /** Voters that have lost their memory cannot know that a member which failed earlier has been replaced. */
    private static Set<String> stillFailed(History history, double at) {
        Set<String> names = new HashSet<>();
        for (Event<MemberWorkload.DeclaredFailed> failed : history.events(MemberWorkload.DeclaredFailed.class))
            if (failed.at() <= at) names.add(failed.fact().member());
        for (Event<RingWatch.ForcedLeaves> forced : history.events(RingWatch.ForcedLeaves.class))
            if (forced.at() <= at) forced.fact().members().forEach(names::remove);
        names.retainAll(participantsBetween(history, 0, at).map(Instance::name).collect(Collectors.toSet()));
        return names;
    }

    /** Returns the participants that were declared failed while they ran, or started cut off, and so may have no votes. */
    private static Set<String> cutOff(History history, double from, double to) {
        Set<String> names = new HashSet<>();
        for (Instance participant : participants(history, to))
            if (hasStartedCutOff(history, participant, from)) names.add(participant.name());
        for (Event<MemberWorkload.DeclaredFailed> failed : history.events(MemberWorkload.DeclaredFailed.class))
            if (failed.at() >= from && failed.at() <= to)
                for (Instance participant : participants(history, failed.at()))
                    if (participant.name().equals(failed.fact().member()) && wasSeparated(history, from, to))
                        names.add(participant.name());
        return names;
    }
}
