package dev.grapevine.node.tasks;

import dev.grapevine.ClusterTimeoutException;
import dev.grapevine.RejectedException;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.protocol.TimedOut;
import dev.grapevine.runtime.Driver;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** What all waits for the cluster have in common. */
public final class Waits {

    private Waits() {}

    /**
     * Converts a timeout, saturating at {@link Long#MAX_VALUE}.
     *
     * @throws IllegalArgumentException if it is negative
     */
    public static long toNanos(Duration timeout) {
        if (timeout.isNegative()) throw new IllegalArgumentException("timeout must not be negative: " + timeout);
        return TimeUnit.NANOSECONDS.convert(timeout);
    }

    /** Rejects an action, such as {@code open ring jobs}, if the node has stopped. */
    public static void throwIfClosed(Driver driver, String action) {
        if (driver.closed().isDone())
            throw new RejectedException(RejectionReason.CLOSED, "cannot " + action + ": the node is closed");
    }

    /** Throws a {@link ClusterTimeoutException} if that is what a command's result says. */
    public static void throwIfTimedOut(Object result, String what, Duration timeout) {
        if (result instanceof TimedOut timedOut)
            throw new ClusterTimeoutException(
                    what + " timed out after " + timeout.toMillis() + " ms: " + timedOut.reason(), timedOut.missing());
    }
}
