package dev.grapevine.testkit.guarantees;

import dev.grapevine.testkit.history.Checks;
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
    public static final List<KnownFault> ALL = List.of();

    /** Returns the known fault that explains a violation of an invariant; empty if it is a new one. */
    public static Optional<KnownFault> find(String invariant, History history, Checks.Violation violation) {
        return ALL.stream()
                .filter(known -> known.invariants.contains(invariant) && known.situation.test(history, violation))
                .findFirst();
    }
}
