package dev.grapevine.system.soak;

import dev.grapevine.ClusterTimeoutException;
import dev.grapevine.testkit.history.Call;
import dev.grapevine.testkit.history.Checks;
import dev.grapevine.testkit.history.Disturbance;
import dev.grapevine.testkit.history.Disturbance.Cause;
import dev.grapevine.testkit.history.Event;
import dev.grapevine.testkit.history.History;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Counts the calls that have failed on members in service, by what was done to the cluster. In a graceful rollout, none may. */
final class FailedCalls {
    static final String ROLLOUT = "graceful rollout";

    private record Failure(double from, double to, String text) {}

    private FailedCalls() {}

    static Map<String, Long> byCause(History history) {
        Map<String, Long> counts = new TreeMap<>(Map.of(ROLLOUT, 0L));
        for (Failure failure : failures(history))
            counts.merge(cause(history, failure.from(), failure.to()), 1L, Long::sum);
        return counts;
    }

    /** Returns how many of the recorded calls had only a rollout to put up with. */
    static long callsInRollouts(History history) {
        return history.calls(Object.class).stream()
                .filter(call ->
                        cause(history, call.invokedAt(), call.invokedAt()).equals(ROLLOUT))
                .count();
    }

    static void noneInRollouts(History history, Checks checks) {
        if (callsInRollouts(history) > 0) checks.require(true, 0, ROLLOUT, () -> "");
        for (Failure failure : failures(history))
            if (cause(history, failure.from(), failure.to()).equals(ROLLOUT))
                checks.require(false, failure.to(), failure.text(), failure::text);
    }

    private static List<Failure> failures(History history) {
        List<Failure> failures = new ArrayList<>();
        for (Call<Object> call : history.calls(Object.class))
            if (call.failure().filter(failure -> counts(call, failure)).isPresent())
                failures.add(new Failure(call.invokedAt(), call.endedAt(), call.toString()));
        for (Event<Complaint> complaint : history.events(Complaint.class))
            if (List.of(Complaint.Kind.FAILED, Complaint.Kind.FELL_BACK)
                    .contains(complaint.fact().kind()))
                failures.add(new Failure(
                        complaint.at(),
                        complaint.at(),
                        complaint.instance() + ": " + complaint.fact().text()));
        return failures;
    }

    /**
     * A service takes no requests before its node is ready, and finishes them before it closes the node. The workloads do neither,
     * and also wait too briefly for the locks that they hold or reserve for long, on purpose. Only {@code lock/quick} is never kept.
     */
    private static boolean counts(Call<?> call, Call.Failure failure) {
        boolean isOwnClose = call.endedAt() >= call.caller().stoppedAt()
                && List.of("CLOSED", "ABORTED").contains(failure.reason());
        boolean isContention = failure.is(ClusterTimeoutException.class)
                && call.operation().toString().matches("Acquire\\[lock=lock/(?!quick,).*");
        return call.invokedAt() >= call.caller().readyAt() && !isOwnClose && !isContention;
    }

    /** A rollout that starves the machine is still a rollout. */
    private static String cause(History history, double from, double to) {
        List<Disturbance> recent = history.disturbances(from - SoakRun.RECOVERY, to);
        for (Disturbance fault : recent.reversed())
            if (!SoakInvariants.isGraceful(history, fault) && !Replay.isStarvation(fault))
                return fault.cause().name();
        if (recent.stream().anyMatch(fault -> fault.cause() == Cause.LEAVE || fault.cause() == Cause.START))
            return ROLLOUT;
        return recent.isEmpty() ? "nothing" : "CPU starvation";
    }
}
