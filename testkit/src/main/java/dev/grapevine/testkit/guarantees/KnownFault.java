package dev.grapevine.testkit.guarantees;

import dev.grapevine.testkit.history.Checks;
import dev.grapevine.testkit.history.Disturbance.Cause;
import dev.grapevine.testkit.history.History;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;

/**
 * A bug that is not fixed yet. The checker counts its violations, and goes on. Each is known by the invariants that it
 * violates and by the situation in which it does, so that any other violation of those invariants still fails a search.
 */
public record KnownFault(String name, Set<String> invariants, BiPredicate<History, Checks.Violation> situation) {
    /** In the order in which they are tried. {@code docs/reference/guarantees.md} has a sentence for each. */
    public static final List<KnownFault> ALL = List.of(
            new KnownFault(
                    "lost-run-is-silent",
                    Set.of("run-is-done-or-reported"),
                    (history, violation) -> violation.message().contains(JobInvariants.LOST)),
            new KnownFault("retries-stay-on-sick-member", Set.of("retry-goes-elsewhere"), during(Cause.THROWING_CODE)),
            new KnownFault(
                    "abandoned-future-keeps-lock", Set.of("free-lock-is-granted"), earlier(Cause.ABANDONED_FUTURES)),
            new KnownFault("stuck-lock-is-silent", Set.of("stuck-lock-is-reported"), earlier(Cause.HANGING_CODE)),
            new KnownFault("lost-lock-closes-silently", Set.of("lost-lock-is-reported"), recently(Cause.PAUSE)),
            new KnownFault(
                    "limiter-fails-wide-open",
                    Set.of("limit-degrades-gradually"),
                    (history, violation) -> RateLimitInvariants.hasFallenBack(history)),
            new KnownFault(
                    "changed-limit-leaves-debt",
                    Set.of("debt-ends-in-a-period"),
                    (history, violation) -> history.had(0, violation.at(), Cause.ROLLOUT)
                            || RateLimitWorkload.podsDiffer(history.setup())));

    /** Returns the known fault that explains a violation of an invariant; empty if it is a new one. */
    public static Optional<KnownFault> find(String invariant, History history, Checks.Violation violation) {
        return ALL.stream()
                .filter(known -> known.invariants.contains(invariant) && known.situation.test(history, violation))
                .findFirst();
    }

    private static BiPredicate<History, Checks.Violation> during(Cause cause) {
        return (history, violation) -> history.had(violation.at(), violation.at(), cause);
    }

    private static BiPredicate<History, Checks.Violation> recently(Cause cause) {
        return (history, violation) -> history.had(history.lastHealthy(violation.at()), violation.at(), cause);
    }

    private static BiPredicate<History, Checks.Violation> earlier(Cause cause) {
        return (history, violation) -> history.had(0, violation.at(), cause);
    }
}
