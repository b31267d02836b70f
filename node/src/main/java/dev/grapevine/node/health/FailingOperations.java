package dev.grapevine.node.health;

import dev.grapevine.ClusterTimeoutException;
import dev.grapevine.NodeHealth;
import dev.grapevine.NodeHealth.Kind;
import dev.grapevine.NodeHealth.Reason;
import dev.grapevine.RejectedException;
import dev.grapevine.RpcException;
import dev.grapevine.core.Command;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.protocol.TimedOut;
import dev.grapevine.query.QueryCommand;
import dev.grapevine.rpc.RpcCommand;
import dev.grapevine.rpc.RpcProtocol;
import dev.grapevine.rpc.RpcStatus;
import dev.grapevine.stack.ReadBarrier;
import dev.grapevine.stack.SyncCommand;
import dev.grapevine.state.StateCommand;
import dev.grapevine.topic.TopicCommand;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reports the operations that keep failing, whatever the cause. It sees the outcome of every command, so it covers the
 * faults that no check has foreseen, and the features that have no check. Thread-safe.
 */
public final class FailingOperations implements NodeHealth.Check {
    private static final int MAX_STREAKS = 1024;
    private static final int MEMORY_SECONDS = 600; // for operations that are called rarely
    private static final int MAX_EXCESS = 8; // so many successes end any streak

    /** @param peer the receiver of a request, or empty */
    public record Operation(Kind kind, String name, String peer) {
        public static final Operation WRITE = new Operation(Kind.REPLICATION_FAILING, "write", "");
        public static final Operation PUBLISH = new Operation(Kind.TOPIC_STALLED, "publish", "");
    }

    /**
     * @param excess by how many the failures outnumber the successes
     * @param isPeerGone whether the process that is to blame for the last failure has ended, or seems to have
     */
    private record Streak(long firstNanos, long lastNanos, int excess, String error, boolean isPeerGone) {
        Streak plus(Streak next) {
            return new Streak(
                    firstNanos, next.lastNanos, Math.min(excess + 1, MAX_EXCESS), next.error, next.isPeerGone);
        }

        @Nullable
        Streak afterSuccess() {
            return excess == 1 ? null : new Streak(firstNanos, lastNanos, excess - 1, error, isPeerGone);
        }

        Streak withPeerGone() {
            return new Streak(firstNanos, lastNanos, excess, error, true);
        }
    }

    private final LongSupplier machineNanos;
    private final Predicate<String> isDown;
    private final Map<Operation, Streak> streaks = new ConcurrentHashMap<>();

    /**
     * @param isDown tells whether a member has failed or left, which is no fault of this node. It is called only on the event
     *     loop, since {@link #reasons} must not wait for a loop that has stalled
     */
    public FailingOperations(LongSupplier machineNanos, Predicate<String> isDown) {
        this.isDown = isDown;
        this.machineNanos = machineNanos;
    }

    /** See {@link dev.grapevine.runtime.MachineObserver#onOutcome}. */
    public void onOutcome(Command command, Object outcome, long startNanos) {
        if (outcome instanceof RpcProtocol.Result result && result.status() == RpcStatus.NOT_OWNER)
            return; // one attempt of several, as in every hand-off
        String error = errorOf(command, outcome);
        if (error != null) {
            boolean isPeerGone = command instanceof RpcCommand.Request request && isDown.test(request.member());
            onFailure(operationOf(command), error, startNanos, isPeerGone);
        } else if (!streaks.isEmpty()) {
            onSuccess(operationOf(command));
            if (command instanceof RpcCommand.Request request) streaks.remove(routing(request.handler()));
            if (command instanceof SyncCommand.Await) streaks.remove(operationOf(command)); // it is needed only once
        }
    }

    /** Stops blaming a process that has ended. A member that only seemed to is reported again at the next failure. */
    public void onMemberChanged(MemberChanged change) {
        Member member = change.member();
        boolean hasRestarted = change.before() instanceof Member before && before.generation() != member.generation();
        if (hasRestarted || !member.isLive())
            streaks.replaceAll(
                    (operation, streak) -> operation.peer.equals(member.name()) ? streak.withPeerGone() : streak);
    }

    /** Notes that a request has found no owner in all its attempts. */
    public void onNoOwner(String ring, RpcException error, long waitedNanos) {
        onFailure(routing(ring), String.valueOf(error.getMessage()), machineNanos.getAsLong() - waitedNanos);
    }

    /** Notes that an outage of a ring has ended, which explains the requests that found no owner. */
    public void onRingRecovered(String ring) {
        streaks.remove(routing(ring));
    }

    /** Notes the end of a wait for a message's delivery, which is a series of commands. */
    public void onDelivery(String topic, @Nullable Throwable error, long waitedNanos) {
        Operation operation = new Operation(Kind.TOPIC_STALLED, topic, "");
        if (error != null && error.getCause() instanceof ClusterTimeoutException timeout)
            onFailure(operation, String.valueOf(timeout.getMessage()), machineNanos.getAsLong() - waitedNanos);
        else onSuccess(operation);
    }

    private void onSuccess(Operation operation) {
        streaks.computeIfPresent(
                operation,
                (same, streak) -> isOlder(streak, HealthMonitor.RECENT_SECONDS) ? null : streak.afterSuccess());
    }

    /** Notes a rejection by a full queue in front of the machine. */
    public void onOverload(Operation operation, String error) {
        onFailure(operation, error, machineNanos.getAsLong());
    }

    private static Operation routing(String ring) {
        return new Operation(Kind.RING_UNAVAILABLE, ring, "");
    }

    private void onFailure(Operation operation, String error, long startNanos) {
        onFailure(operation, error, startNanos, false);
    }

    private void onFailure(Operation operation, String error, long startNanos, boolean isPeerGone) {
        if (streaks.size() < MAX_STREAKS || streaks.containsKey(operation))
            streaks.merge(
                    operation, new Streak(startNanos, machineNanos.getAsLong(), 1, error, isPeerGone), Streak::plus);
    }

    private static Operation operationOf(Command command) {
        String name = command.getClass().getSimpleName();
        return switch (command) {
            case RpcCommand.Request request -> new Operation(Kind.RPC_FAILING, request.handler(), request.member());
            case QueryCommand query -> new Operation(Kind.RPC_FAILING, "queries", "");
            case StateCommand.AwaitReplication wait ->
                new Operation(
                        Kind.REPLICATION_FAILING,
                        wait.members() < 0
                                ? "replicatedToAll"
                                : wait.members() == 0 ? "replicatedToQuorum" : "replicatedTo",
                        "");
            case StateCommand write -> Operation.WRITE;
            case TopicCommand.Publish publish -> Operation.PUBLISH;
            case SyncCommand.Await sync -> new Operation(Kind.REPLICATION_FAILING, "initialSync", "");
            case ReadBarrier.Await wait -> new Operation(Kind.REPLICATION_FAILING, "readBarrier", "");
            case TopicCommand topic -> new Operation(Kind.TOPIC_STALLED, name, "");
            default -> new Operation(Kind.OPERATION_FAILING, name, "");
        };
    }

    /** Returns null for a success, and for what the caller or its handler is to blame for. */
    private static @Nullable String errorOf(Command command, Object outcome) {
        if (outcome instanceof RpcProtocol.Result result && command instanceof RpcCommand.Request request)
            return errorOf(request, result);
        if (outcome instanceof TimedOut(String reason, List<String> missing))
            return reason + (missing.isEmpty() ? "" : " (missing: " + HealthReasons.names(missing) + ")");
        return outcome instanceof RejectedException rejected
                        && (rejected.reason() == RejectionReason.OVERLOADED
                                || rejected.reason() == RejectionReason.UNAVAILABLE)
                ? rejected.getMessage()
                : null;
    }

    private static @Nullable String errorOf(RpcCommand.Request request, RpcProtocol.Result result) {
        return switch (result.status()) {
            case REFUSED -> new String(result.payload(), StandardCharsets.UTF_8);
            case OK, FAILED, NOT_OWNER, MEMBER_GONE, RESTARTED -> null;
            case TIMED_OUT -> "it does not respond in time: take a thread dump there, and check the network";
            case BUSY -> "its handler is overloaded or stuck: take a thread dump there, or add replicas";

            // Grapevine's own requests also go to members that need not have the handler.
            case NO_HANDLER ->
                request.handler().startsWith("grapevine/") ? null : "it has no such handler: check its version";
        };
    }

    @Override
    public void onSecond() {
        int seconds = streaks.size() < MAX_STREAKS ? MEMORY_SECONDS : HealthMonitor.RECENT_SECONDS;
        streaks.values().removeIf(streak -> isOlder(streak, seconds));
    }

    private boolean isOlder(Streak streak, int seconds) {
        return machineNanos.getAsLong() - streak.lastNanos >= TimeUnit.SECONDS.toNanos(seconds);
    }

    @Override
    public List<Reason> reasons() {
        List<Reason> reasons = new ArrayList<>();
        streaks.forEach((operation, streak) -> {
            if (!streak.isPeerGone
                    && !isOlder(streak, HealthMonitor.RECENT_SECONDS)
                    && streak.lastNanos - streak.firstNanos >= TimeUnit.SECONDS.toNanos(HealthMonitor.STALL_SECONDS))
                reasons.add(new Reason(
                        operation.kind,
                        List.of(operation.name),
                        "calls of " + operation.name + (operation.peer.isEmpty() ? "" : " on " + operation.peer)
                                + " keep failing: " + streak.error));
        });
        reasons.sort(Comparator.comparing(Reason::message));
        return reasons;
    }
}
