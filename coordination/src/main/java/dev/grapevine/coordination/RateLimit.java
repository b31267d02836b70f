package dev.grapevine.coordination;

import dev.grapevine.coordination.engine.Charge;
import java.time.Duration;

/**
 * The size and rate of a token bucket, and what to do when it cannot be reached. In any time {@code t}, at most {@code burst +
 * t * permits / period} permits are allowed.
 *
 * @param permits how many return to the bucket in each period, evenly spread; at least 1, and at most a million a second. The
 *     time for one is rounded up to whole nanoseconds
 * @param burst how many the bucket holds, at least 1. An empty bucket must fill within ten years
 * @param failsOpen whether others decide if the bucket's owner does not; see {@link RateLimiter}. A request for which no member has memory is then allowed
 * @param timeout how long a request waits for a decision, positive. It should be at least eight round trips: an owner that responds
 *     gets three quarters of it, and may need six while members join or leave. One that is silent gets half of it
 */
public record RateLimit(long permits, Duration period, long burst, boolean failsOpen, Duration timeout) {
    private static final long MIN_NANOS_PER_PERMIT = 1_000; // so that rounding costs at most 0.1 %

    /** @throws IllegalArgumentException if a value is out of range */
    public RateLimit {
        if (permits < 1 || burst < 1)
            throw new IllegalArgumentException("permits and burst must be at least 1: " + permits + ", " + burst);
        GroupArguments.positive("timeout", timeout);
        long nanos = nanosPerPermit(permits, period);
        if (nanos < MIN_NANOS_PER_PERMIT)
            throw new IllegalArgumentException(
                    permits + " per " + period + " is more than a million a second: count in larger units");
        if (burst > Charge.MAX_REFILL_NANOS / nanos)
            throw new IllegalArgumentException(
                    "a burst of " + burst + " must refill within ten years, at " + permits + " per " + period);
    }

    /** Returns a limit whose burst is {@code permits}, which fails open, and has a timeout of a second. */
    public static RateLimit of(long permits, Duration period) {
        return new RateLimit(permits, period, permits, true, Duration.ofSeconds(1));
    }

    /** Returns this limit with another size of the bucket. */
    public RateLimit withBurst(long size) {
        return new RateLimit(permits, period, size, failsOpen, timeout);
    }

    /** Returns this limit, but denying the requests that the bucket's owner does not decide. It needs a quorum. */
    public RateLimit failClosed() {
        return new RateLimit(permits, period, burst, false, timeout);
    }

    /** Returns this limit with another timeout. */
    public RateLimit withTimeout(Duration time) {
        return new RateLimit(permits, period, burst, failsOpen, time);
    }

    static long nanosPerPermit(long permits, Duration period) {
        return Math.ceilDiv(GroupArguments.positive("period", period), permits);
    }

    /** Returns what the members must agree on. */
    String describeBucket() {
        return permits + " per " + GroupArguments.format(period) + (burst == permits ? "" : ", burst " + burst);
    }

    @Override
    public String toString() {
        return describeBucket() + (failsOpen ? ", fails open" : ", fails closed");
    }
}
