package dev.grapevine.serf;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * An active suspicion. Its timeout starts at the maximum and shrinks with each independent confirmation (Dadgar et al.,
 * "Lifeguard", 2017, LHA-Suspicion). Source: hashicorp/memberlist, suspicion.go and util.go.
 */
final class Suspicion {
    private static final long MILLI = 1_000_000L;

    private final Set<String> reporters = new LinkedHashSet<>();
    private final int expected;
    private final long minNanos;
    private final long maxNanos;
    private long startNanos;

    /**
     * Starts a suspicion raised by {@code reporter}.
     *
     * @param expected the confirmations at which the minimum timeout is reached, {@code >= 0}
     */
    Suspicion(String reporter, int expected, long minNanos, long maxNanos, long startNanos) {
        this.reporters.add(reporter);
        this.expected = Math.max(0, expected);
        this.minNanos = minNanos;
        this.maxNanos = maxNanos;
        this.startNanos = startNanos;
    }

    /** Records a confirmation. Returns false if it is a duplicate or no more are needed. */
    boolean confirm(String reporter) {
        if (reporters.size() - 1 >= expected) return false;
        return reporters.add(reporter);
    }

    List<String> reporters() {
        return List.copyOf(reporters);
    }

    long startNanos() {
        return startNanos;
    }

    /** Extends the timeout by the length of a local pause. */
    void postpone(long nanos) {
        startNanos += nanos;
    }

    long deadlineNanos() {
        return startNanos + timeoutNanos(reporters.size() - 1, expected, minNanos, maxNanos);
    }

    /**
     * Returns the suspicion timeout.
     *
     * @param confirmations reporters beyond the first, {@code >= 0}
     * @param expected the confirmations at which the minimum is reached; {@code 0} to start at the minimum
     * @return nanoseconds from the start of the suspicion, rounded down to milliseconds unless it is the minimum
     */
    static long timeoutNanos(int confirmations, int expected, long minNanos, long maxNanos) {
        if (expected < 1) return minNanos;
        double fraction = Math.log(confirmations + 1.0) / Math.log(expected + 1.0);
        double raw = maxNanos / 1e9 - fraction * (maxNanos / 1e9 - minNanos / 1e9);
        return Math.max(minNanos, (long) Math.floor(raw * 1000) * MILLI);
    }

    /** Returns the minimum timeout for a cluster of {@code n} nodes in any state. */
    static long minNanos(int mult, int n, long probeNanos) {
        double scale = Math.max(1.0, Math.log10(Math.max(1.0, n)));
        return mult * (long) (scale * 1000) * probeNanos / 1000;
    }
}
