package dev.grapevine.testkit.history;

import java.util.function.BiConsumer;

/**
 * One rule that every history must keep.
 *
 * <pre>{@code
 * Invariant soldOnce = new Invariant("sold-once", (history, checks) -> {
 *     Set<Sold> seen = new HashSet<>();
 *     for (Event<Sold> sale : history.events(Sold.class))
 *         checks.require(seen.add(sale.fact()), sale, () -> "the ticket was sold before");
 * });
 * }</pre>
 *
 * @param name lower-case words, joined by hyphens
 * @param check judges a finished history. Several threads may call it, each with a history of its own
 */
public record Invariant(String name, BiConsumer<History, Checks> check) {
    /** @throws IllegalArgumentException if the name has another form */
    public Invariant {
        if (!name.matches("[a-z][a-z0-9-]*"))
            throw new IllegalArgumentException("the name of an invariant must be like sold-once: " + name);
    }

    /**
     * Applies the rule to a finished history.
     *
     * @throws IllegalStateException if the rule throws
     */
    public Checks judge(History history) {
        Checks checks = new Checks();
        try {
            check.accept(history, checks);
        } catch (RuntimeException e) {
            throw new IllegalStateException("the invariant " + name + " has thrown " + e, e);
        }
        return checks;
    }
}
