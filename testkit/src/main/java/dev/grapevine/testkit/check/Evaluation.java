package dev.grapevine.testkit.check;

import dev.grapevine.testkit.faults.Plan;
import dev.grapevine.testkit.guarantees.Guarantees;
import dev.grapevine.testkit.guarantees.KnownFault;
import dev.grapevine.testkit.history.Checks;
import dev.grapevine.testkit.history.History;
import dev.grapevine.testkit.history.Invariant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * What the invariants say of one history.
 *
 * @param applied the invariants that had something to check
 * @param findings the first violation for each pair of an invariant and a known fault, or none
 */
record Evaluation(Plan plan, History history, List<String> applied, Set<String> excuses, List<Finding> findings) {
    /** @param knownFault empty if the violation is a new one */
    record Finding(String invariant, String knownFault, Checks.Violation violation) {
        boolean isLike(Finding other) {
            return invariant.equals(other.invariant) && knownFault.equals(other.knownFault);
        }
    }

    static Evaluation of(Plan plan, History history, List<Invariant> invariants) {
        Evaluation evaluation = new Evaluation(
                plan, history, new ArrayList<>(List.of(Guarantees.NO_EXCEPTION)), new TreeSet<>(), new ArrayList<>());
        for (Invariant invariant : invariants) {
            Checks checks = invariant.judge(history);
            if (checks.hasApplied()) evaluation.applied.add(invariant.name());
            evaluation.excuses.addAll(checks.excuses());
            for (Checks.Violation violation : checks.violations()) {
                String known = KnownFault.find(invariant.name(), history, violation)
                        .map(KnownFault::name)
                        .orElse("");
                Finding finding = new Finding(invariant.name(), known, violation);
                if (evaluation.find(finding).isEmpty()) evaluation.findings.add(finding);
            }
        }
        return evaluation;
    }

    /** Returns the evaluation on a history that an exception has cut short. */
    static Evaluation of(Plan plan, History history, Throwable thrown) {
        Throwable cause = thrown;
        while (cause.getCause() != null) cause = cause.getCause();
        String trace = Arrays.stream(cause.getStackTrace())
                .limit(12)
                .map(frame -> "\n    at " + frame)
                .collect(Collectors.joining());
        return ofCrash(plan, history, history.now(), cause + trace);
    }

    static Evaluation ofCrash(Plan plan, History history, double at, String message) {
        Finding finding = new Finding(Guarantees.NO_EXCEPTION, "", new Checks.Violation(at, "", message));
        return new Evaluation(plan, history, List.of(Guarantees.NO_EXCEPTION), Set.of(), List.of(finding));
    }

    Optional<Finding> find(Finding like) {
        return findings.stream().filter(like::isLike).findFirst();
    }

    Failure toFailure(Finding finding) {
        return toFailure(finding, "");
    }

    Failure toFailure(Finding finding, String remark) {
        Checks.Violation violation = finding.violation;
        return new Failure(
                finding.invariant,
                finding.knownFault,
                violation.message() + remark,
                violation.at(),
                plan.toString(),
                Timeline.of(history, violation));
    }
}
