package dev.grapevine.system.soak;

import dev.grapevine.RpcException;
import dev.grapevine.testkit.guarantees.Guarantees;
import dev.grapevine.testkit.guarantees.KnownFault;
import dev.grapevine.testkit.history.Call;
import dev.grapevine.testkit.history.Checks;
import dev.grapevine.testkit.history.Disturbance;
import dev.grapevine.testkit.history.Disturbance.Cause;
import dev.grapevine.testkit.history.Event;
import dev.grapevine.testkit.history.History;
import dev.grapevine.testkit.history.Invariant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Judges a history of real processes: by the checker's invariants, and by some for real processes. */
final class SoakInvariants {
    /** How long after an ungraceful fault a member may still be declared failed. */
    private static final int DETECTION = 60;

    private static final List<Invariant> ALL = Stream.concat(
                    Guarantees.INVARIANTS.stream(),
                    Stream.of(
                            new Invariant("no-complaints", SoakInvariants::noComplaints),
                            new Invariant("sessions-are-current", SoakInvariants::sessionsAreCurrent),
                            new Invariant("rollouts-fail-no-call", FailedCalls::noneInRollouts),
                            new Invariant("requests-are-answered", SoakInvariants::requestsAreAnswered)))
            .toList();

    /** The faults come one at a time and most members stay, so no documented exception applies to these. */
    private static final Set<String> WITHOUT_EXCUSES = Set.of("single-owner", "token-grows", "mutual-exclusion");

    /** A run in which one of these had nothing to check shows too little to pass. */
    private static final Set<String> REQUIRED = Set.of(
            "single-owner",
            "every-key-owned",
            "mutual-exclusion",
            "occurrence-starts-once",
            "occurrences-run",
            "limit-holds",
            "message-or-loss-event",
            "replicas-converge",
            "counted-once",
            "sessions-are-current",
            "rollouts-fail-no-call",
            "requests-are-answered");

    /**
     * What the invariants say of a history.
     *
     * @param violations those that no known fault explains
     */
    record Evaluation(List<String> violations, Set<String> applied, Set<String> excuses, Set<String> knownFaults) {
        List<String> unchecked() {
            return REQUIRED.stream()
                    .filter(name -> !applied.contains(name))
                    .sorted()
                    .toList();
        }
    }

    private SoakInvariants() {}

    static Evaluation judge(History history) {
        Evaluation evaluation = new Evaluation(new ArrayList<>(), new TreeSet<>(), new TreeSet<>(), new TreeSet<>());
        for (Invariant invariant : ALL) {
            String name = invariant.name();
            Checks checks = invariant.judge(history);
            if (checks.hasApplied()) evaluation.applied.add(name);
            evaluation.excuses.addAll(checks.excuses());
            if (WITHOUT_EXCUSES.contains(name) && !checks.excuses().isEmpty())
                evaluation.violations.add(name + " needs the excuses " + checks.excuses());
            for (Checks.Violation violation : checks.violations()) {
                Optional<KnownFault> known = KnownFault.find(name, history, violation);
                if (known.isPresent()) evaluation.knownFaults.add(known.get().name());
                else evaluation.violations.add("%s at %.1f s: %s".formatted(name, violation.at(), violation.message()));
            }
        }
        return evaluation;
    }

    /** Returns whether everything has had the time to work again, and nothing disturbed it for this whole period. */
    static boolean isSteady(History history, double from, double to) {
        return history.isHealthy(from, to) && !history.had(from - SoakRun.RECOVERY, to);
    }

    private static void noComplaints(History history, Checks checks) {
        for (Event<Complaint> complaint : history.events(Complaint.class)) {
            double at = complaint.at();
            boolean isExplained = switch (complaint.fact().kind()) {
                case WRONG -> false;
                case STALE_SESSION, FELL_BACK -> true; // other invariants judge these
                case FAILED -> history.had(at - SoakRun.RECOVERY, at);
                case UNHEALTHY -> history.had(at - SoakRun.RECOVERY - SoakRun.ALARM, at);
                case MEMBER_FAILED ->
                    history.disturbances(at - DETECTION, at).stream().anyMatch(fault -> !isGraceful(history, fault));
            };
            checks.require(isExplained, complaint, () -> complaint.instance() + " has " + complaint.fact());
        }
    }

    /** Each side of a partition goes on with the sessions that it has. A session also ends when a wrong clock says so. */
    private static void sessionsAreCurrent(History history, Checks checks) {
        for (Event<Journal.SessionChecked> check : history.events(Journal.SessionChecked.class))
            checks.require(true, check, () -> "");
        for (Event<Complaint> complaint : history.events(Complaint.class))
            if (complaint.fact().kind() == Complaint.Kind.STALE_SESSION)
                checks.require(
                        history.disturbances(complaint.at() - SoakRun.RECOVERY, complaint.at()).stream()
                                .anyMatch(fault -> List.of(Cause.PARTITION, Cause.NETWORK, Cause.CLOCK)
                                        .contains(fault.cause())),
                        complaint,
                        () -> complaint.instance() + ": " + complaint.fact().text());
    }

    /** The start of the whole cluster is not graceful, since it takes all the CPU. */
    static boolean isGraceful(History history, Disturbance fault) {
        boolean isFirst = history.disturbances().getFirst().equals(fault);
        return fault.cause() == Cause.LEAVE || (fault.cause() == Cause.START && !isFirst);
    }

    private static void requestsAreAnswered(History history, Checks checks) {
        for (Call<Call.Timed> call : history.calls(Call.Timed.class))
            if (isSteady(history, call.invokedAt(), call.endedAt()))
                checks.require(
                        call.failure()
                                .filter(failure -> failure.is(RpcException.class))
                                .isEmpty(),
                        call.invokedAt(),
                        call.operation().toString(),
                        call::toString);
    }
}
