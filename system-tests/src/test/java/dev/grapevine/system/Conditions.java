package dev.grapevine.system;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/** The Awaitility settings for tests that wait for other processes. */
public final class Conditions {
    /** A poll costs both processes CPU time, so the interval grows up to this. */
    private static final long MAX_POLL_MILLIS = Long.getLong("poll.millis", 250);

    private Conditions() {}

    /**
     * Returns a wait that polls on the test's thread, since many clients are not thread-safe, and ignores uncaught
     * exceptions in other threads, which may belong to a concurrent test.
     */
    public static ConditionFactory within(Duration timeout) {
        return Awaitility.await()
                .atMost(timeout)
                .pollDelay(Duration.ZERO)
                .pollInterval((polls, previous) -> Duration.ofMillis(Math.min(20L * polls, MAX_POLL_MILLIS)))
                .pollInSameThread()
                .dontCatchUncaughtExceptions();
    }
}
