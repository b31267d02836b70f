package dev.grapevine.history;

import dev.grapevine.ClusterTimeoutException;
import dev.grapevine.LeaveResult;
import dev.grapevine.history.Cluster.DeclaredFailed;
import dev.grapevine.history.Cluster.Generation;
import dev.grapevine.history.Cluster.InitialSync;
import dev.grapevine.history.Cluster.Joined;
import dev.grapevine.history.Cluster.Leave;
import dev.grapevine.history.History.Calm;
import dev.grapevine.history.Nemesis.FaultsEnded;
import dev.grapevine.history.StateWorkload.Append;
import dev.grapevine.history.StateWorkload.Saw;
import dev.grapevine.history.TopicWorkload.Published;
import dev.grapevine.history.TopicWorkload.Received;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Membership, readiness, waits and shutdown. */
final class LifecycleInvariants {
    /** Allows for a slow clock, and for the time until a process notices a deadline. */
    private static final double SLACK = 1.1;

    static final List<Invariant> ALL = List.of(
            new Invariant("members-converge", LifecycleInvariants::membersConverge),
            new Invariant("no-false-failure", LifecycleInvariants::noFalseFailure),
            new Invariant("stable-generation", LifecycleInvariants::stableGeneration),
            new Invariant("cold-start-is-ready", LifecycleInvariants::coldStartIsReady),
            new Invariant("newcomers-become-ready", LifecycleInvariants::newcomersBecomeReady),
            new Invariant("waits-end", LifecycleInvariants::waitsEnd),
            new Invariant("timeouts-name-the-missing", LifecycleInvariants::timeoutsNameTheMissing),
            new Invariant("close-drains", LifecycleInvariants::closeDrains),
            new Invariant("healthy-close-leaves-nothing", LifecycleInvariants::healthyCloseLeavesNothing));

    private LifecycleInvariants() {}

    private static void membersConverge(History history, Checks checks) {
        for (Event<FaultsEnded> healed : history.events(FaultsEnded.class)) {
            boolean calm = false;
            for (Event<Calm> change : history.events(Calm.class))
                if (change.at() <= healed.at()) calm = change.fact().calm();
                else calm |= change.fact().calm() && change.at() <= healed.at() + Run.RECOVERY;
            checks.require(calm, healed, "DeclaredFailed", () -> "a member is not ready, or its member list is wrong");
        }
    }

    private static void noFalseFailure(History history, Checks checks) {
        for (Event<DeclaredFailed> failure : history.events(DeclaredFailed.class))
            checks.require(
                    !history.isHealthy(failure.at(), failure.at()),
                    failure,
                    failure.fact().member(),
                    () -> "nothing was wrong");
    }

    private static void stableGeneration(History history, Checks checks) {
        Map<Instance, Long> first = new HashMap<>();
        Map<Instance, Long> current = new HashMap<>();
        for (Event<Generation> event : history.events(Generation.class)) {
            Instance instance = event.instance();
            first.putIfAbsent(instance, event.fact().generation());
            Long before = current.put(instance, event.fact().generation());
            boolean hadToOvertake = before != null
                    && history.instances().stream()
                            .filter(other -> other.id < instance.id && other.name.equals(instance.name))
                            .anyMatch(other -> current.getOrDefault(other, Long.MAX_VALUE) >= first.get(instance));
            checks.require(before == null || hadToOvertake, event, instance.name, () -> "its generation was " + before);
        }
    }

    private static void coldStartIsReady(History history, Checks checks) {
        for (Call<InitialSync> sync : history.calls(InitialSync.class))
            if (sync.caller.id < history.plan().members())
                checks.require(sync.succeeded(), sync.invocation, sync.caller.name, sync::outcome);
    }

    private static void newcomersBecomeReady(History history, Checks checks) {
        for (Call<InitialSync> sync : history.calls(InitialSync.class)) {
            // Under the limit, the transfer takes turns with the source's other replication.
            if (2 * sync.operation.transfer() > sync.operation.timeout()) continue;
            double end = Math.min(sync.endedAt, sync.invokedAt + sync.operation.timeout());
            if (history.isOnlyDisturbance(sync.invokedAt, end - sync.invokedAt))
                checks.require(sync.succeeded(), sync.invocation, sync.caller.name, sync::outcome);
        }
    }

    private static void waitsEnd(History history, Checks checks) {
        for (Call<History.Timed> wait : history.calls(History.Timed.class)) {
            double deadline = wait.invokedAt
                    + wait.operation.timeout() * SLACK
                    + history.frozenAfter(wait.caller, wait.invokedAt);
            boolean wasKilled = wait.caller.closingAt == Instance.NEVER && wait.caller.endedAt <= deadline;
            if (!wasKilled && deadline <= history.end())
                checks.require(
                        wait.endedAt <= deadline, wait.invocation, wait.caller.name, () -> "ended at " + wait.endedAt);
        }
    }

    private static void timeoutsNameTheMissing(History history, Checks checks) {
        for (Call<History.Timed> wait : history.calls(History.Timed.class)) {
            if (!(wait.error instanceof ClusterTimeoutException timeout)) continue;
            boolean hadJoined = history.events(Joined.class).stream()
                    .anyMatch(joined -> joined.instance() == wait.caller && joined.at() < wait.invokedAt);
            boolean names = !timeout.missing().isEmpty()
                    && timeout.getMessage().contains(timeout.missing().getFirst());
            if (hadJoined) checks.require(names, wait.invocation, wait.caller.name, wait::outcome);
        }
    }

    private static void healthyCloseLeavesNothing(History history, Checks checks) {
        for (Call<Leave> leave : history.calls(Leave.class))
            if (history.isOnlyDisturbance(leave.invokedAt, leave.caller.endedAt - leave.invokedAt))
                checks.require(
                        leave.result instanceof LeaveResult result && result.isDrained(),
                        leave.invocation,
                        leave.caller.name,
                        leave::outcome);
    }

    private static void closeDrains(History history, Checks checks) {
        for (Call<Leave> leave : history.calls(Leave.class)) {
            if (leave.result instanceof LeaveResult result && !result.isDrained()) continue;
            Instance leaver = leave.caller;
            Set<String> handedOver = new HashSet<>();
            for (Event<Saw> saw : history.events(Saw.class))
                if (saw.instance() != leaver) handedOver.add(saw.fact().key());
            for (Event<Received> received : history.events(Received.class))
                if (received.instance() != leaver)
                    handedOver.add(received.fact().message());
            for (Call<Append> append : history.calls(Append.class))
                if (append.caller == leaver && append.succeeded())
                    checks.require(
                            handedOver.contains(append.operation.key()),
                            append.invocation,
                            append.operation.key(),
                            () -> "no other member got it, and leave() " + leave.outcome());
            for (Event<Published> published : history.events(Published.class))
                if (published.instance() == leaver && published.fact().topic().equals(TopicWorkload.RELIABLE))
                    checks.require(
                            handedOver.contains(published.fact().message()),
                            published,
                            published.fact().message(),
                            () -> "no other member got it, and leave() " + leave.outcome());
        }
    }
}
