package dev.grapevine.ring;

/**
 * A point in time on both of a node's clocks. It has passed as soon as either clock says so: the monotonic clock stops
 * during a suspend, and the wall clock can be set back.
 *
 * @param nanos since the machine started
 * @param epochMillis on the wall clock
 */
public record Deadline(long nanos, long epochMillis) {
    /** A deadline that has always passed. */
    public static final Deadline PAST = new Deadline(Long.MIN_VALUE, Long.MIN_VALUE);

    /** A deadline that never passes. */
    public static final Deadline NEVER = new Deadline(Long.MAX_VALUE, Long.MAX_VALUE);

    /** Returns whether the deadline has passed at these clock readings. */
    public boolean hasPassed(long nowNanos, long nowEpochMillis) {
        return nowNanos >= nanos || nowEpochMillis >= epochMillis;
    }

    Deadline plus(long durationNanos) {
        return new Deadline(nanos + durationNanos, epochMillis + durationNanos / 1_000_000);
    }

    /** Returns the later one by the monotonic clock. */
    Deadline max(Deadline other) {
        return nanos >= other.nanos ? this : other;
    }

    /** Returns a deadline that passes as soon as either does. */
    Deadline min(Deadline other) {
        return new Deadline(Math.min(nanos, other.nanos), Math.min(epochMillis, other.epochMillis));
    }
}
