package dev.grapevine.cassandra.engine;

/**
 * A phi accrual failure detector (Hayashibara et al., "The φ accrual failure detector", 2004) with the constants of
 * {@code gms/FailureDetector.java}. Phi grows with the time since the last heartbeat and reaches the threshold of 8
 * after 18.4 mean intervals.
 */
final class PhiAccrual {
    private static final long SECOND = 1_000_000_000;
    private static final long MAX_INTERVAL_NANOS = 2 * SECOND;
    private static final int WINDOW = 1_000;
    private static final double FACTOR = 1 / Math.log(10);

    private int[] micros = new int[8]; // ring buffer of recent intervals
    private int count;
    private long sumMicros;
    private long lastNanos;

    /** Records a heartbeat. Intervals longer than two seconds are left out of the mean. */
    void report(long nowNanos) {
        if (count == 0) add(MAX_INTERVAL_NANOS);
        else if (nowNanos - lastNanos <= MAX_INTERVAL_NANOS) add(nowNanos - lastNanos);
        lastNanos = nowNanos;
    }

    /** Records a sign of life that is not a heartbeat, without affecting the mean interval. */
    void touch(long nowNanos) {
        lastNanos = nowNanos;
    }

    private void add(long nanos) {
        if (count == micros.length && count < WINDOW)
            micros = java.util.Arrays.copyOf(micros, Math.min(WINDOW, 2 * count));
        int index = count % WINDOW;
        if (count >= WINDOW) sumMicros -= micros[index];
        micros[index] = (int) (nanos / 1_000);
        sumMicros += micros[index];
        count = count + 1 < 2 * WINDOW ? count + 1 : WINDOW;
    }

    /** Returns the time since the last sign of life. */
    long silentNanos(long nowNanos) {
        return nowNanos - lastNanos;
    }

    double phi(long nowNanos) {
        if (count == 0) return 0;
        double meanNanos = 1_000.0 * sumMicros / Math.min(count, WINDOW);
        return FACTOR * silentNanos(nowNanos) / meanNanos;
    }
}
