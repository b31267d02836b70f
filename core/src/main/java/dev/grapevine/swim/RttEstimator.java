package dev.grapevine.swim;

/**
 * Computes probe timeouts like TCP's RTO (Jacobson 1988, RFC 6298 §2): the smoothed RTT plus four deviations. One
 * instance covers many members; each member also has its own smoothed RTT, in case it is farther away than the rest.
 */
final class RttEstimator {
    private long smoothedNanos;
    private long deviationNanos;

    void addSample(long nanos) {
        if (smoothedNanos == 0) {
            smoothedNanos = nanos;
            deviationNanos = nanos / 2;
            return;
        }
        deviationNanos += (Math.abs(smoothedNanos - nanos) - deviationNanos) / 4;
        smoothedNanos += (nanos - smoothedNanos) / 8;
    }

    long smoothedNanos() {
        return smoothedNanos;
    }

    /** Returns the probe timeout, clamped to the bounds; {@code memberNanos} is the member's own RTT, 0 if unknown. */
    long timeoutNanos(long memberNanos, long minNanos, long maxNanos) {
        if (smoothedNanos == 0) return maxNanos;
        long expected = Math.max(smoothedNanos, memberNanos) + 4 * deviationNanos;
        return Math.max(minNanos, Math.min(maxNanos, expected));
    }

    /** Returns the moving average with a gain of 1/8; {@code oldMicros} is 0 before the first sample. */
    static int smooth(int oldMicros, long sampleNanos) {
        int sample = (int) Math.min(Integer.MAX_VALUE, sampleNanos / 1000);
        return oldMicros == 0 ? Math.max(1, sample) : Math.max(1, oldMicros + (sample - oldMicros) / 8);
    }
}
