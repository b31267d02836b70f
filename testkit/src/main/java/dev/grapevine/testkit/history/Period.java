package dev.grapevine.testkit.history;

/**
 * A span of a history.
 *
 * @param to {@link History#NEVER} if it has no end
 */
public record Period(double from, double to) {
    /** Returns whether it has an instant in common with another span. */
    public boolean overlaps(double otherFrom, double otherTo) {
        return from <= otherTo && otherFrom <= to;
    }

    /** Returns its length in seconds. */
    public double seconds() {
        return to - from;
    }
}
