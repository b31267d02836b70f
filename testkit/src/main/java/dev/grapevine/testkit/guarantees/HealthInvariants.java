package dev.grapevine.testkit.guarantees;

import dev.grapevine.NodeHealth.Feature;
import dev.grapevine.NodeHealth.Kind;
import dev.grapevine.RpcException;
import dev.grapevine.testkit.faults.Run;
import dev.grapevine.testkit.guarantees.MemberWorkload.Alarms;
import dev.grapevine.testkit.guarantees.MemberWorkload.FinalHealth;
import dev.grapevine.testkit.guarantees.MemberWorkload.Reason;
import dev.grapevine.testkit.history.Call;
import dev.grapevine.testkit.history.Checks;
import dev.grapevine.testkit.history.Disturbance;
import dev.grapevine.testkit.history.Disturbance.Cause;
import dev.grapevine.testkit.history.Event;
import dev.grapevine.testkit.history.History;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Invariant;
import dev.grapevine.testkit.history.Lifecycle;
import dev.grapevine.testkit.history.Period;
import dev.grapevine.testkit.history.Setup;
import dev.grapevine.testkit.history.Setup.Option;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/** Health as a detector: it reports what fails, and nothing else. */
final class HealthInvariants {
    private static final double DETECTION = 30;
    private static final double ISOLATION = 17;
    private static final double MAX_PAUSE = 5; // between two calls of one series

    /** Health tells of a fault for 40 s, and it may come to light 30 s late. */
    private static final double AFTERMATH = 80;

    /** What a ring that has stopped takes with it. */
    private static final Set<Kind> WITHOUT_RING = EnumSet.of(
            Kind.RING_UNAVAILABLE,
            Kind.COORDINATION_STALLED,
            Kind.JOB_OVERDUE,
            Kind.RATE_LIMIT_FAILING,
            Kind.RPC_FAILING,
            Kind.OPERATION_FAILING);

    /** The faults of a network that never end. */
    private static final List<Option> DEFECTS = List.of(
            Option.UDP_DROPPED, Option.TCP_DROPPED, Option.TCP_REJECTED, Option.SMALL_MTU, Option.DISCONNECTED_PAIR);

    static final List<Invariant> ALL = List.of(
            Timed.invariant("failures-are-reported", HealthInvariants::failuresAreReported),
            new Invariant("health-is-true", HealthInvariants::healthIsTrue),
            Timed.invariant("no-false-alarm", HealthInvariants::noFalseAlarm),
            Timed.invariant("detours-are-visible", HealthInvariants::detoursAreVisible),
            Timed.invariant("isolation-is-visible", HealthInvariants::isolationIsVisible));

    private record Series(Instance caller, Object target) {}

    private HealthInvariants() {}

    private static void failuresAreReported(History history, Checks checks) {
        check(history, checks, LedgerWorkload.Await.class, LedgerWorkload.Await::reach, Set.of(Feature.STATE));
        check(history, checks, LedgerWorkload.Flush.class, flush -> "", Set.of(Feature.DISK));
        check(history, checks, Lifecycle.InitialSync.class, sync -> "", Set.of(Feature.STATE));
        check(history, checks, TopicWorkload.AwaitReceipts.class, wait -> "", Set.of(Feature.TOPICS));
        check(history, checks, RpcWorkload.Ask.class, RpcWorkload.Ask::member, Set.of(Feature.RPC));
        check(
                history,
                checks,
                RpcWorkload.AskOwner.class,
                RpcWorkload.AskOwner::ring,
                Set.of(Feature.RPC, Feature.RINGS));
        Predicate<Alarms> namesRings = names(Set.of(Feature.RINGS, Feature.ARBITER, Feature.COORDINATION));
        checkGaps(history, checks, RingInvariants.leased(history), namesRings);
        // These keys wait for failure detection, which is slow by design on a node that hardly any other answers.
        checkGaps(
                history,
                checks,
                RingInvariants.keys(history, RingWorkload.OPEN),
                namesRings
                        .or(names(Set.of(Feature.MEMBERSHIP)))
                        .or(alarms -> alarms.kinds().contains(Kind.QUORUM_LOST)));
    }

    private static void checkGaps(
            History history, Checks checks, List<RingInvariants.Owned> keys, Predicate<Alarms> isReport) {
        for (RingInvariants.Owned key : keys)
            for (Period gap : Tenure.gaps(key.tenures(), history.now()))
                for (double next = gap.from() + DETECTION;
                        next + 1 < Math.min(gap.to(), gap.from() + 10 * DETECTION);
                        next += DETECTION) {
                    double at = next;
                    if (Quorums.participants(history, at).stream()
                            .anyMatch(instance -> instance.wasAwake(at - DETECTION, at + lag(at - gap.from()))))
                        checks.require(
                                isReported(history, isReport, at),
                                at,
                                key.resource(),
                                () -> key.resource() + " has had no owner for 30 s, and nobody reports that");
                }
    }

    /** Judges each call that ends a series of failures of 30 s, unless a success follows before the next sample. */
    private static <T> void check(
            History history, Checks checks, Class<T> type, Function<T, Object> target, Set<Feature> features) {
        Map<Series, List<Call<T>>> all = new LinkedHashMap<>();
        for (Call<T> call : history.calls(type))
            all.computeIfAbsent(new Series(call.caller(), target.apply(call.operation())), series -> new ArrayList<>())
                    .add(call);
        for (List<Call<T>> calls : all.values()) {
            double since = 0;
            double until = -History.NEVER;
            double checkedAt = -History.NEVER;
            boolean hadOwner = true;
            for (Call<T> call : calls) {
                if (call.failure()
                        .filter(failure -> !failure.reason().equals(RpcException.Reason.FAILED.name()))
                        .isEmpty()) continue;
                if (call.invokedAt() > until + MAX_PAUSE) since = call.invokedAt();
                // Once the key has an owner, that fault is over, and a handler that hangs is another.
                boolean hasOwner = !call.failure().orElseThrow().reason().equals(RpcException.Reason.NOT_OWNER.name());
                if (hasOwner && !hadOwner) since = Math.max(since, until);
                hadOwner = hasOwner;
                until = Math.max(until, call.endedAt());
                double from = call.endedAt() - DETECTION;
                double to = call.endedAt() + lag(call.endedAt() - since);
                if (since > from
                        || call.endedAt() < checkedAt + MAX_PAUSE
                        || to >= history.now()
                        || !call.caller().wasAwake(from, to)) continue;
                checkedAt = call.endedAt();
                if (calls.stream()
                        .noneMatch(other -> other.succeeded() && other.endedAt() >= from && other.endedAt() <= to))
                    checks.require(
                            isReported(history, features, call.endedAt()),
                            call.endedAt(),
                            call.caller().toString(),
                            () -> "for 30 s such calls have failed, and nobody reports "
                                    + features.stream().sorted().toList() + ": " + call);
            }
        }
    }

    /** Returns how long the next sample may take, so long after the last change. */
    private static double lag(double seconds) {
        return 1 + seconds / 50;
    }

    private static Predicate<Alarms> names(Set<Feature> features) {
        return alarms -> alarms.kinds().stream().anyMatch(kind -> features.contains(kind.feature()));
    }

    static boolean isReported(History history, Set<Feature> features, double at) {
        return isReported(history, names(features), at);
    }

    /** Looks at the samples just before and after a time. */
    private static boolean isReported(History history, Predicate<Alarms> isReport, double at) {
        double changedAt = history.disturbances(0, at).stream()
                .mapToDouble(fault -> fault.to() <= at ? fault.to() : fault.from())
                .max()
                .orElse(0);
        double until = at + lag(at - changedAt);
        Map<Instance, Boolean> reports = new HashMap<>();
        for (Event<Alarms> alarms : history.events(Alarms.class)) {
            if (alarms.at() > until) break;
            if (alarms.instance().endedAt() < at) continue;
            boolean names = isReport.test(alarms.fact());
            if (alarms.at() <= at || names) reports.put(alarms.instance(), names);
        }
        return reports.containsValue(true);
    }

    private static void healthIsTrue(History history, Checks checks) {
        // No fault of a history damages a replica, so this is either a false alarm or a bug that the audit has masked.
        for (Event<Alarms> alarms : history.events(Alarms.class))
            checks.require(
                    !alarms.fact().kinds().contains(Kind.STATE_DIVERGED),
                    alarms.at(),
                    alarms.instance().toString(),
                    () -> alarms.instance() + " reports " + alarms.fact().messages());
        for (Event<FinalHealth> report : Values.finalReads(history, FinalHealth.class)) {
            Optional<Reason> untrue = report.fact().reasons().stream()
                    .filter(reason -> !isTrue(history, checks, report, reason))
                    .findFirst();
            checks.require(
                    untrue.isEmpty(),
                    report.at(),
                    report.instance().toString(),
                    () -> report.instance() + " reports " + untrue.orElseThrow().kind() + ": "
                            + untrue.orElseThrow().message());
        }
    }

    private static boolean isTrue(History history, Checks checks, Event<FinalHealth> report, Reason reason) {
        List<Instance> peers = history.running().stream()
                .filter(peer -> peer != report.instance())
                .toList();
        if (reason.kind() == Kind.RPC_FAILING && reason.affected().contains("echo")) return false; // it needs no ring
        // Whether the ring may have stopped is for every-key-owned to judge.
        if (WITHOUT_RING.contains(reason.kind()) && mayHaveStopped(history, report.at() - History.SETTLING))
            return true;
        // A lone member cannot tell that its fixed seeds, or the members that have crashed, are gone for good.
        // A plain listing says that only of members that were seen in it.
        if (EnumSet.of(Kind.NOT_JOINED, Kind.ISOLATED, Kind.STATE_LAGGING).contains(reason.kind()))
            return peers.isEmpty()
                    && (!history.setup().hasSeedProvider()
                            || !history.setup().hasFullListing()
                                    && report.fact().failedMembers() > 0);
        // It lasts until an operator acts. Whether the state had to be set aside is for short-separations-merge to
        // judge.
        if (reason.kind() == Kind.STATE_SET_ASIDE) return true;
        // A wrong clock makes jobs late, and lets values live longer.
        if (reason.kind() == Kind.JOB_OVERDUE || reason.kind() == Kind.COLLECTION_FULL)
            return history.had(0, report.at(), Cause.CLOCK, Cause.DRIFT);
        if (reason.kind() == Kind.SEPARATION_SHORTENED) return SeparationInvariants.mayLackMemory(history);
        // It lasts until the job's next success. A group that has stopped starts no run, and wrong clocks delay them.
        if (reason.kind() == Kind.JOB_FAILING)
            return reason.affected().equals(List.of(JobWorkload.NIGHTLY))
                            && JobInvariants.mayHaveFailed(history, checks)
                    || history.had(0, report.at(), Cause.CLOCK, Cause.DRIFT)
                    || mayHaveStopped(history, report.at() - History.SETTLING);
        if (reason.kind() == Kind.DEFINITIONS_DIFFER) return RateLimitWorkload.mayDiffer(history, report.at());
        // Members that have ended in silence may run on, for all that the others know.
        if (reason.kind() == Kind.QUORUM_LOST
                || reason.kind() == Kind.CACHE_UNRELIABLE
                || reason.affected().equals(List.of("replicatedToQuorum")))
            return report.fact().failedMembers() > peers.size();
        List<String> affected = peers.stream()
                .filter(peer -> hasDefect(history, reason.kind(), report.instance(), peer))
                .map(Instance::name)
                .toList();
        return !reason.affected().isEmpty() && affected.containsAll(reason.affected());
    }

    /** The history does not show the owners of a ring that only the user's own workload opens. */
    private static boolean mayHaveStopped(History history, double at) {
        List<RingInvariants.Owned> keys = RingInvariants.leased(history);
        return keys.isEmpty() || keys.stream().anyMatch(key -> !Tenure.isHeld(key.tenures(), at, owner -> true));
    }

    /** Looks at processes that have been healthy, at times when there have only been graceful starts and stops. */
    private static void noFalseAlarm(History history, Checks checks) {
        if (history.setup().has(Option.BURSTS) || history.setup().has(Option.LARGE_STATE)) return;
        Set<Instance> started = new HashSet<>();
        for (Event<Alarms> alarms : history.events(Alarms.class)) {
            Instance instance = alarms.instance();
            double at = alarms.at();
            List<Kind> kinds = alarms.fact().kinds().stream()
                    .filter(kind -> kind.feature() != Feature.NETWORK
                            || DEFECTS.stream().noneMatch(history.setup()::has))
                    .filter(kind -> kind != Kind.DEFINITIONS_DIFFER || !RateLimitWorkload.mayDiffer(history, at))
                    .filter(kind -> kind != Kind.JOB_FAILING || !isCostOfStop(alarms.fact()))
                    .filter(kind -> kind != Kind.JOB_FAILING || !namesOldFailure(history, alarms))
                    // A jump is over at once, but the clock stays wrong, and so do the times of jobs.
                    .filter(kind -> kind != Kind.JOB_OVERDUE || !JobInvariants.hadWrongClock(history, at, at))
                    .filter(kind -> !isDueToPodsThatAreDown(history, instance, kind, at))
                    .filter(kind -> kind != Kind.COLLECTION_FULL || !ExpiryInvariants.isCacheFull(history, at, at))
                    // A few large values take longer than the limit for lagging at that rate, so the lag is real.
                    // So are the timeouts of waits for the members that lag.
                    .filter(kind -> kind != Kind.STATE_LAGGING && kind != Kind.REPLICATION_FAILING
                            || !history.setup().has(Option.SLOW_REPLICATION)
                            || !history.setup().has(Option.LARGE_VALUES))
                    // That option comes with bursts that are larger than the buffer, so the loss is real.
                    .filter(kind ->
                            kind != Kind.MESSAGES_LOST || !history.setup().has(Option.SMALL_TOPIC_BUFFER))
                    .toList();
            if (kinds.isEmpty() && instance.isReady() && instance.readyAt() <= at) started.add(instance);
            boolean isOrdinary = started.contains(instance)
                    && at < instance.stoppedAt()
                    && history.lastHealthy(at) > 0
                    && history.disturbances(0, at).stream()
                            .allMatch(fault ->
                                    isRoutine(fault) || history.setup().hasFullListing() && fault.to() < at - AFTERMATH)
                    && Quorums.hasArbiter(history, at)
                    && !ColdStarts.affected(history, at - AFTERMATH, at);
            if (isOrdinary)
                checks.require(
                        kinds.isEmpty()
                                || kinds.stream()
                                                .allMatch(kind ->
                                                        kind == Kind.RING_DEGRADED || WITHOUT_RING.contains(kind))
                                        && wasStoppedByFault(history, at),
                        at,
                        instance.toString(),
                        () -> instance + " reports " + kinds + ": "
                                + alarms.fact().messages());
        }
    }

    private static boolean isRoutine(Disturbance disturbance) {
        return disturbance.cause() == Cause.START || disturbance.cause() == Cause.LEAVE;
    }

    /** Whether a ring may stay stopped for so long after the fault is for every-key-owned to judge. */
    private static boolean wasStoppedByFault(History history, double at) {
        return RingInvariants.leased(history).stream()
                .flatMap(key -> Tenure.gaps(key.tenures(), history.now()).stream())
                .filter(gap -> gap.from() <= at && gap.to() > at - AFTERMATH)
                .flatMap(gap -> history.disturbances(gap.from() - DETECTION, at).stream())
                .anyMatch(disturbance -> !isRoutine(disturbance));
    }

    /** A pod that takes long to restart stays listed, so the others cannot know that they are not cut off from it. */
    private static boolean isDueToPodsThatAreDown(History history, Instance node, Kind kind, double at) {
        // That report outlasts the waits that have timed out in the minority.
        if (kind == Kind.REPLICATION_FAILING)
            return history.calls(LedgerWorkload.Await.class).stream()
                    .filter(wait -> wait.caller() == node && wait.failure().isPresent())
                    .filter(wait -> wait.endedAt() > at - AFTERMATH && wait.endedAt() <= at)
                    .anyMatch(wait -> isDueToPodsThatAreDown(history, node, Kind.QUORUM_LOST, wait.endedAt()));
        boolean isOfMinority = kind == Kind.QUORUM_LOST || kind == Kind.CACHE_UNRELIABLE;
        if (kind != Kind.ISOLATED && kind != Kind.STATE_LAGGING && !isOfMinority) return false;
        Map<String, Instance> latest = new HashMap<>();
        Set<String> restarted = new HashSet<>();
        for (Instance process : history.instances())
            if (process.startedAt() <= at) latest.put(process.name(), process);
            else restarted.add(process.name());
        List<Instance> down = latest.values().stream()
                .filter(pod -> pod.endedAt() < at && restarted.contains(pod.name()))
                .toList();
        long peers = latest.values().stream()
                .filter(other -> other != node && other.readyAt() <= at && at < other.stoppedAt())
                .count();
        long crashed =
                down.stream().filter(pod -> pod.stoppedAt() == pod.endedAt()).count();
        return isOfMinority
                ? crashed > peers
                : peers == 0 && down.stream().anyMatch(pod -> pod.endedAt() < at - AFTERMATH);
    }

    /** A graceful stop cuts the long job's run short, and occurrences are skipped after a stop of all. */
    private static boolean isCostOfStop(Alarms alarms) {
        return alarms.messages().stream()
                .anyMatch(message -> message.contains(JobWorkload.NIGHTLY) || message.contains(" has skipped "));
    }

    /** A run that was not done is reported until the next success, which may be far off after the clocks were set back. */
    private static boolean namesOldFailure(History history, Event<Alarms> alarms) {
        Map<String, Event<JobWorkload.Begins>> lastRuns = new HashMap<>();
        for (Event<JobWorkload.Begins> run : history.events(JobWorkload.Begins.class))
            if (run.at() < alarms.at() - DETECTION) lastRuns.put(run.fact().job(), run);
        return lastRuns.values().stream()
                .filter(run -> run.at() < alarms.at() - AFTERMATH)
                .map(Event::fact)
                .filter(run -> alarms.fact().messages().stream().anyMatch(message -> message.contains(run.job())))
                .map(run -> new JobWorkload.Ends(run.job(), run.token(), JobWorkload.Outcome.DONE))
                .anyMatch(success -> history.events(JobWorkload.Ends.class).stream()
                        .map(Event::fact)
                        .noneMatch(success::equals));
    }

    private static void detoursAreVisible(History history, Checks checks) {
        if (history.running().size() > 10) return;
        for (Event<FinalHealth> report : Values.finalReads(history, FinalHealth.class))
            for (Kind kind : List.of(Kind.UDP_BLOCKED, Kind.RELAYED))
                for (Instance peer : history.running()) {
                    if (peer == report.instance() || !hasDefect(history, kind, report.instance(), peer)) continue;
                    boolean isNamed = report.fact().reasons().stream()
                            .anyMatch(reason ->
                                    reason.kind() == kind && reason.affected().contains(peer.name()));
                    checks.require(
                            isNamed,
                            report.at(),
                            report.instance().toString(),
                            () -> kind + " of " + report.instance() + " does not name " + peer.name());
                }
    }

    /** Returns whether the path between two processes has this defect for good. */
    private static boolean hasDefect(History history, Kind kind, Instance one, Instance other) {
        Setup setup = history.setup();
        Predicate<Option> has = defect -> setup.affects(defect, one.pod().host())
                || setup.affects(defect, other.pod().host());
        boolean usesUdp = !setup.has(Option.TCP_ONLY);
        boolean isCut = history.events(Run.Disconnected.class).stream()
                .anyMatch(cut -> cut.instance() == one && cut.fact().peer().equals(other.name()));
        return switch (kind) {
            case RELAYED -> isCut;
            case UDP_BLOCKED -> usesUdp && (isCut || has.test(Option.UDP_DROPPED));
            case TCP_BLOCKED -> isCut || has.test(Option.TCP_DROPPED) || has.test(Option.TCP_REJECTED);
            case MTU_REDUCED -> usesUdp && has.test(Option.SMALL_MTU);
            default -> false;
        };
    }

    private static void isolationIsVisible(History history, Checks checks) {
        if (history.setup().has(Option.EARLY_REAPING)) return; // it may be the only member that is left
        for (Disturbance partition : history.disturbances(Cause.PARTITION)) {
            double at = partition.from() + ISOLATION + 1;
            List<Instance> running = history.instances().stream()
                    .filter(instance -> instance.wasAwake(partition.from(), at))
                    .toList();
            List<Instance> side = running.stream().filter(partition::hits).toList();
            if (partition.to() < at
                    || side.size() != 1
                    || running.size() < 2
                    || !history.isAlone(partition, ISOLATION + 1)) continue;
            history.events(Alarms.class).stream()
                    .filter(alarms -> alarms.instance() == side.getFirst() && alarms.at() <= at)
                    .reduce((earlier, later) -> later)
                    .ifPresent(last -> checks.require(
                            !last.fact().isCurrent(),
                            at,
                            side.getFirst().toString(),
                            () -> side.getFirst() + " claims to be current"));
        }
    }
}
