package dev.grapevine.sim.scenario;

/**
 * A rule that was broken.
 *
 * @param invariant its name
 * @param atNanos when, virtual time
 * @param detail what happened instead
 */
public record Violation(String invariant, long atNanos, String detail) {
    @Override
    public String toString() {
        return "%s at %.3f s: %s".formatted(invariant, atNanos / 1e9, detail);
    }
}
