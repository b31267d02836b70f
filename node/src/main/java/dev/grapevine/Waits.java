package dev.grapevine;

import dev.grapevine.protocol.TimedOut;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** What all waits for the cluster have in common. */
final class Waits {
    static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);

    private Waits() {}

    /**
     * Converts a timeout, saturating at {@link Long#MAX_VALUE}.
     *
     * @throws IllegalArgumentException if it is negative
     */
    static long toNanos(Duration timeout) {
        if (timeout.isNegative()) throw new IllegalArgumentException("timeout must not be negative: " + timeout);
        return TimeUnit.NANOSECONDS.convert(timeout);
    }

    /** Throws a {@link ClusterTimeoutException} if that is what a command's result says. */
    static void throwIfTimedOut(Object result, String what, Duration timeout) {
        if (result instanceof TimedOut timedOut)
            throw new ClusterTimeoutException(
                    what + " timed out after " + timeout.toMillis() + " ms: " + timedOut.reason(), timedOut.missing());
    }
}
