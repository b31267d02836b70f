package dev.grapevine.sim.scenario;

/**
 * A violation of an invariant or expectation.
 *
 * @param invariant its name
 * @param atNanos the virtual time of the violation
 * @param detail what was observed
 */
public record Violation(String invariant, long atNanos, String detail) {
    @Override
    public String toString() {
        return "%s at %.3f s: %s".formatted(invariant, atNanos / 1e9, detail);
    }
}
