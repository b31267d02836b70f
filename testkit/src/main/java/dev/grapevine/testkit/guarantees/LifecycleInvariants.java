package dev.grapevine.testkit.guarantees;

import dev.grapevine.ClusterTimeoutException;
import dev.grapevine.NodeHealth;
import dev.grapevine.swim.Generations;
import dev.grapevine.testkit.faults.AddressReuse;
import dev.grapevine.testkit.faults.DuplicateName;
import dev.grapevine.testkit.faults.Run;
import dev.grapevine.testkit.guarantees.MemberWorkload.DeclaredFailed;
import dev.grapevine.testkit.guarantees.MemberWorkload.Generation;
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
import dev.grapevine.testkit.history.Setup.Option;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/** Membership, readiness, waits and shutdown. */
final class LifecycleInvariants {
    /** Allows for a slow clock, and for the time until a process notices a deadline. */
    private static final double SLACK = 1.1;

    private static final double REAL_SLACK_SECONDS = 5;
    private static final double SLOW_BYTES_PER_SECOND = 64 << 10;
    private static final double MAX_GROWTH = 1.2;

    /** A member that is not in sync asks the others once a second. */
    private static final double POLL_SECONDS = 2;

    /** The reasons to reject a packet that no duplicate, restart or reused address explains. */
    private static final Set<String> MALFORMED =
            Set.of("truncated", "too_large", "bad_value", "bad_utf8", "unknown_version");

    static final List<Invariant> ALL = List.of(
            new Invariant("members-converge", LifecycleInvariants::membersConverge),
            new Invariant("no-operator", LifecycleInvariants::noOperator),
            new Invariant("no-false-failure", LifecycleInvariants::noFalseFailure),
            new Invariant("stable-generation", LifecycleInvariants::stableGeneration),
            new Invariant("cold-start-is-ready", LifecycleInvariants::coldStartIsReady),
            Timed.invariant("newcomers-become-ready", LifecycleInvariants::newcomersBecomeReady),
            new Invariant("waits-end", LifecycleInvariants::waitsEnd),
            new Invariant("timeouts-name-the-missing", LifecycleInvariants::timeoutsNameTheMissing),
            new Invariant("close-drains", LifecycleInvariants::closeDrains),
            Timed.invariant("healthy-close-leaves-nothing", LifecycleInvariants::healthyCloseLeavesNothing),
            new Invariant("no-accidental-merge", LifecycleInvariants::noAccidentalMerge),
            new Invariant("packets-are-well-formed", LifecycleInvariants::packetsAreWellFormed),
            new Invariant("no-growth", LifecycleInvariants::noGrowth));

    private LifecycleInvariants() {}

    private static void membersConverge(History history, Checks checks) {
        for (Period recovery : history.recoveries())
            checks.require(
                    recovery.to() != History.NEVER,
                    recovery.from() + Run.RECOVERY,
                    "Alarms",
                    () -> "ten minutes after the last fault, a member is not ready or has a wrong list");
    }

    private static void noOperator(History history, Checks checks) {
        for (Period recovery : history.recoveries()) {
            Optional<Event<Lifecycle.Unblocked>> help = history.events(Lifecycle.Unblocked.class).stream()
                    .filter(event -> recovery.overlaps(event.at(), event.at()))
                    .findFirst();
            checks.require(
                    help.isEmpty()
                            || Excuse.FAILED_HOLDERS.applies(
                                    checks,
                                    !history.setup().hasFullListing() && hadNoReadyPeer(history, help.orElseThrow())),
                    help.map(Event::at).orElse(recovery.from()),
                    "InitialSync",
                    () -> help.orElseThrow().instance() + " is not ready until an operator removes "
                            + help.orElseThrow().fact().members());
        }
    }

    private static boolean hadNoReadyPeer(History history, Event<?> event) {
        return history.events(Lifecycle.Ready.class).stream()
                .filter(ready -> ready.at() < event.at() - History.EVENTUALLY)
                .noneMatch(ready ->
                        ready.instance().endedAt() > event.at() && !cannotBeInSync(history, ready, event.at()));
    }

    /** One that has given up on its seeds is ready with nothing. It vouches for others only once it has synced with one that has the data. */
    private static boolean cannotBeInSync(History history, Event<Lifecycle.Ready> ready, double until) {
        return ready.fact().peers().isEmpty()
                && history.instances().stream()
                        .noneMatch(other -> other.readyAt() < ready.at()
                                && history.lastHealthy(Math.min(other.endedAt(), until)) > ready.at());
    }

    private static void noFalseFailure(History history, Checks checks) {
        for (Event<DeclaredFailed> failure : history.events(DeclaredFailed.class))
            checks.require(
                    !history.isHealthy(failure.at(), failure.at()),
                    failure.at(),
                    failure.fact().member(),
                    () -> failure.instance() + " declares " + failure.fact().member()
                            + " failed, although nothing is wrong");
    }

    private static void stableGeneration(History history, Checks checks) {
        Map<Instance, Long> current = new HashMap<>();
        for (Event<Generation> event : history.events(Generation.class)) {
            Instance instance = event.instance();
            Long before = current.put(instance, event.fact().generation());
            // It is enough to be one step ahead. A process that ended at once may not have shown its last generation.
            long overtaken = history.instances().stream()
                    .filter(other -> other.id() < instance.id() && other.name().equals(instance.name()))
                    .mapToLong(other ->
                            other.isReady() ? current.getOrDefault(other, Long.MAX_VALUE - 1) : Long.MAX_VALUE - 1)
                    .max()
                    .orElse(0);
            boolean hadToOvertake =
                    event.fact().generation() - Generations.MAX_STEP <= overtaken || mayHaveLostName(history, instance);
            checks.require(
                    before == null || hadToOvertake || ColdStarts.excusesSetAside(history, checks),
                    event.at(),
                    instance.name(),
                    () -> instance + " changes its generation from " + before + " to "
                            + event.fact().generation());
        }
    }

    /** Returns whether a fault began while the others were finding out whether a process still responded to its name. */
    private static boolean mayHaveLostName(History history, Instance instance) {
        return history.events(DuplicateName.ImpostorStopped.class).stream()
                .anyMatch(stopped -> stopped.instance() == instance
                        && history.had(
                                stopped.at() - DuplicateName.POLL_INTERVAL,
                                stopped.at() + history.setup().slowness()));
    }

    private static void coldStartIsReady(History history, Checks checks) {
        for (Call<Lifecycle.InitialSync> sync : history.calls(Lifecycle.InitialSync.class)) {
            boolean isUndisturbed = history.disturbances(0, sync.endedAt()).stream()
                    .allMatch(disturbance -> disturbance.cause() == Cause.START);
            if (sync.caller().id() < history.setup().members()
                    && isUndisturbed
                    && fitsBandwidth(history, sync, history.setup().members())
                    && !history.setup().has(Option.REAL_PROCESSES))
                checks.require(sync.succeeded(), sync.invokedAt(), sync.caller().toString(), sync::toString);
        }
    }

    private static void newcomersBecomeReady(History history, Checks checks) {
        for (Disturbance start : history.disturbances(Cause.START))
            for (Call<Lifecycle.InitialSync> sync : history.calls(Lifecycle.InitialSync.class)) {
                double seconds = Math.min(
                        sync.endedAt() - sync.invokedAt(), sync.operation().timeout());
                if (sync.invokedAt() != start.from() || !history.isAlone(start, seconds)) continue;
                if (fitsBandwidth(history, sync, 2))
                    checks.require(
                            sync.succeeded(), sync.invokedAt(), sync.caller().toString(), sync::toString);
            }
    }

    /** Under a bandwidth limit, a transfer takes turns with the source's other replication. */
    private static boolean fitsBandwidth(History history, Call<Lifecycle.InitialSync> sync, int transfers) {
        boolean isSlow = history.setup().has(Option.SLOW_REPLICATION)
                && (history.setup().has(Option.LARGE_VALUES) || history.setup().has(Option.BURSTS));
        long bytes = history.events(LedgerWorkload.Common.class).stream()
                .filter(common -> common.instance() == sync.caller())
                .mapToLong(common -> common.fact().bytes())
                .sum();
        // At a cold start, it must also get what the first member in sync has written until it says so.
        bytes += history.calls(LedgerWorkload.Append.class).stream()
                .filter(append -> sync.caller().id() < history.setup().members() && append.invokedAt() < POLL_SECONDS)
                .mapToLong(append -> append.operation().bytes())
                .sum();
        return !isSlow
                || transfers * bytes / SLOW_BYTES_PER_SECOND < sync.operation().timeout();
    }

    private static void waitsEnd(History history, Checks checks) {
        double slack = history.setup().has(Option.REAL_PROCESSES) ? REAL_SLACK_SECONDS : 0.01;
        for (Call<Call.Timed> wait : history.calls(Call.Timed.class)) {
            double deadline = wait.invokedAt() + wait.operation().timeout() * SLACK + slack;
            for (Period freeze : wait.caller().freezes())
                if (freeze.overlaps(wait.invokedAt(), deadline)) deadline += freeze.seconds();
            if (deadline < Math.min(history.now(), wait.caller().endedAt()) || wait.endedAt() <= deadline)
                checks.require(
                        wait.endedAt() <= deadline,
                        wait.invokedAt(),
                        wait.operation().toString(),
                        () -> wait + " at " + wait.endedAt() + " s");
        }
    }

    private static void timeoutsNameTheMissing(History history, Checks checks) {
        Map<Instance, Double> joinedAt = new HashMap<>();
        for (Event<MemberWorkload.Joined> joined : history.events(MemberWorkload.Joined.class))
            joinedAt.put(joined.instance(), joined.at());
        for (Call<Call.Timed> wait : history.calls(Call.Timed.class)) {
            if (wait.operation() instanceof LockWorkload.Acquire
                    || joinedAt.getOrDefault(wait.caller(), History.NEVER) >= wait.invokedAt()) continue;
            wait.failure()
                    .filter(failure -> failure.is(ClusterTimeoutException.class))
                    .ifPresent(timeout -> checks.require(
                            timeout.missing().isEmpty()
                                    ? Excuse.SILENT_SEEDS.applies(
                                                    checks, timeout.message().contains("seed"))
                                            || ColdStarts.excusesSetAside(history, checks)
                                    : timeout.message()
                                            .contains(timeout.missing().getFirst()),
                            wait.endedAt(),
                            wait.operation().toString(),
                            wait::toString));
        }
    }

    private static void healthyCloseLeavesNothing(History history, Checks checks) {
        for (Disturbance leave : history.disturbances(Cause.LEAVE))
            for (Event<Lifecycle.Left> left : history.events(Lifecycle.Left.class)) {
                boolean hasPeer =
                        history.instances().stream().anyMatch(other -> other.wasAwake(leave.from(), leave.to()));
                if (leave.hits(left.instance()) && hasPeer && history.isAlone(leave, leave.to() - leave.from()))
                    checks.require(
                            left.fact().unconfirmed().isEmpty() || holdsSetAside(history, left.instance()),
                            left,
                            () -> left.instance() + " leaves " + left.fact().unconfirmed());
            }
    }

    /** Such a member is not healthy, and names those values when it leaves. */
    private static boolean holdsSetAside(History history, Instance leaver) {
        return history.events(MemberWorkload.Alarms.class).stream()
                .anyMatch(alarms ->
                        alarms.instance() == leaver && alarms.fact().kinds().contains(NodeHealth.Kind.STATE_SET_ASIDE));
    }

    private static void closeDrains(History history, Checks checks) {
        for (Event<Lifecycle.Left> left : history.events(Lifecycle.Left.class)) {
            if (!left.fact().unconfirmed().isEmpty()) continue;
            Instance leaver = left.instance();
            Set<String> handedOver = new HashSet<>();
            for (Event<LedgerWorkload.Saw> saw : history.events(LedgerWorkload.Saw.class))
                if (saw.instance() != leaver) handedOver.add(saw.fact().key());
            for (Event<TopicWorkload.Received> received : history.events(TopicWorkload.Received.class))
                if (received.instance() != leaver)
                    handedOver.add(received.fact().message());
            BiConsumer<String, Double> check = (item, at) -> checks.require(
                    handedOver.contains(item),
                    at,
                    item,
                    () -> "no other member got " + item + ", and " + leaver + " reports nothing when it leaves");
            for (Call<LedgerWorkload.Append> append : history.calls(LedgerWorkload.Append.class))
                if (append.caller() == leaver && append.succeeded())
                    check.accept(append.operation().key(), append.invokedAt());
            for (Event<TopicWorkload.Published> published : history.events(TopicWorkload.Published.class))
                if (published.instance() == leaver && published.fact().topic().equals(TopicWorkload.RELIABLE))
                    if (handedOver.contains(published.fact().message())
                            || !(TopicInvariants.excusesEviction(history, checks)
                                    || TopicInvariants.hasExpired(history, published)))
                        check.accept(published.fact().message(), published.at());
        }
    }

    private static void noAccidentalMerge(History history, Checks checks) {
        List<Event<AddressReuse.Merged>> merges = history.events(AddressReuse.Merged.class);
        for (Event<AddressReuse.AddressReused> reuse : history.events(AddressReuse.AddressReused.class))
            checks.require(
                    merges.isEmpty(),
                    merges.isEmpty() ? reuse.at() : merges.getFirst().at(),
                    "AddressReused",
                    () -> merges.getFirst().fact().evidence());
    }

    /** An encoder does not check the limits of its fields, so only the receiver notices a message that exceeds them. */
    private static void packetsAreWellFormed(History history, Checks checks) {
        for (Event<MemberWorkload.BadPackets> bad : history.events(MemberWorkload.BadPackets.class))
            checks.require(
                    bad.fact().reasons().stream().noneMatch(MALFORMED::contains),
                    bad.at(),
                    bad.instance().name(),
                    () -> bad.instance() + " has rejected packets as "
                            + bad.fact().reasons());
    }

    private static void noGrowth(History history, Checks checks) {
        Map<Boolean, List<Lifecycle.Idle>> nights = history.events(Lifecycle.Idle.class).stream()
                .map(Event::fact)
                .collect(Collectors.partitioningBy(Lifecycle.Idle::isLastNight));
        List<Lifecycle.Idle> first = nights.getOrDefault(false, List.of());
        List<Lifecycle.Idle> last = nights.getOrDefault(true, List.of());
        if (first.isEmpty() || last.size() != first.size() || history.had(0, history.now(), Cause.ROLLOUT)) return;
        // A bystander may have been replaced by a participant, which has more to keep.
        int surplus = history.events(Lifecycle.Idle.class).stream()
                .filter(idle -> idle.instance().pod().isParticipant())
                .mapToInt(idle -> idle.fact().isLastNight() ? 1 : -1)
                .sum();
        // A ring allocates its tables when it first runs.
        double firstNight = history.events(Lifecycle.Idle.class).getFirst().at();
        if (surplus > 0 || Quorums.tolerated(history, firstNight) < 0) return;
        BiConsumer<String, ToLongFunction<Lifecycle.Idle>> check = (what, value) -> checks.require(
                last.stream().mapToLong(value).sum()
                        <= MAX_GROWTH * first.stream().mapToLong(value).sum(),
                history.now(),
                "Idle",
                () -> what + " has grown: " + first + " have become " + last);
        check.accept("the heap", Lifecycle.Idle::heapBytes);
        // Jobs run on at night, and the cost of a run depends on how many members compete for it.
        if (history.setup().workloads().contains("jobs")) return;
        // A defective path costs more if it is relayed, and less if its TCP exchanges never get going.
        if (last.stream().mapToInt(Lifecycle.Idle::defectivePaths).sum()
                != first.stream().mapToInt(Lifecycle.Idle::defectivePaths).sum()) return;
        // A node whose clock is ahead takes the next checkpoint to be due, and keeps asking the others for the time.
        if (last.stream().anyMatch(Lifecycle.Idle::hasWrongClock)) return;
        check.accept("the traffic", Lifecycle.Idle::bytesPerSecond);
    }
}
