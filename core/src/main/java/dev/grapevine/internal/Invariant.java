package dev.grapevine.internal;

/**
 * Assertions that stay on in production. One states what this process guarantees by its own code, whatever its peers
 * send and its clocks say. A check that costs more than a few comparisons uses Java's {@code assert} instead.
 */
public final class Invariant {
    private Invariant() {}

    /**
     * Stops the node unless the condition holds.
     *
     * @param statement what should be true, as a constant, so that a check allocates nothing
     */
    public static void check(boolean holds, String statement) {
        if (!holds) throw new InvariantViolation(statement);
    }
}
