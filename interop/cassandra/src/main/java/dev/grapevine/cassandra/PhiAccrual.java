package dev.grapevine.cassandra;

/**
 * A failure detector that learns how often a node is heard of (Hayashibara et al., "The φ accrual failure detector",
 * 2004), with the numbers of {@code gms/FailureDetector.java}. Phi grows with the silence: at 8 the node is down, which
 * takes 18.4 times the mean interval.
 */
final class PhiAccrual {
    static final double THRESHOLD = 8;

    private static final long SECOND = 1_000_000_000;
    private static final long LONGEST_NANOS = 2 * SECOND;
    private static final int WINDOW = 1_000;
    private static final double FACTOR = 1 / Math.log(10);

    private int[] micros = new int[8]; // a ring of the last intervals
    private int count;
    private long sumMicros;
    private long lastNanos;

    /** The node was heard of. A longer pause than two seconds does not count as an interval. */
    void report(long nowNanos) {
        if (count == 0) add(LONGEST_NANOS);
        else if (nowNanos - lastNanos <= LONGEST_NANOS) add(nowNanos - lastNanos);
        lastNanos = nowNanos;
    }

    /** The node lives, though this was no heartbeat and says nothing of the usual interval. */
    void touch(long nowNanos) {
        lastNanos = nowNanos;
    }

    private void add(long nanos) {
        if (count == micros.length && count < WINDOW)
            micros = java.util.Arrays.copyOf(micros, Math.min(WINDOW, 2 * count));
        int at = count % WINDOW;
        if (count >= WINDOW) sumMicros -= micros[at];
        micros[at] = (int) (nanos / 1_000);
        sumMicros += micros[at];
        count = count + 1 < 2 * WINDOW ? count + 1 : WINDOW;
    }

    /** How long the node has been silent, nanoseconds. */
    long silentNanos(long nowNanos) {
        return nowNanos - lastNanos;
    }

    double phi(long nowNanos) {
        if (count == 0) return 0;
        double meanNanos = 1_000.0 * sumMicros / Math.min(count, WINDOW);
        return FACTOR * silentNanos(nowNanos) / meanNanos;
    }
}
