package dev.grapevine.state;

/**
 * Times and budgets of replicated state.
 *
 * @param intervalNanos between exchanges while there is news, {@code > 0}
 * @param heartbeatNanos between exchanges while there is no news, {@code >= periodNanos}
 * @param bytesPerSecond most bytes sent on average, {@code >= 1024}
 * @param maxEntries most keys with a value; further writes are refused
 * @param maxBytes most bytes of all values together; further writes are refused
 * @param updatesPerSecond highest rate of writes, {@code > 0}; flow control may lower it
 */
public record StateSettings(
        long intervalNanos,
        long heartbeatNanos,
        long bytesPerSecond,
        int maxEntries,
        long maxBytes,
        double updatesPerSecond) {
    public StateSettings {
        if (intervalNanos <= 0
                || heartbeatNanos < intervalNanos
                || bytesPerSecond < 1024
                || maxEntries < 1
                || maxBytes < 1
                || !(updatesPerSecond > 0))
            throw new IllegalArgumentException("a setting of replicated state is too small");
    }

    /** Settings with a million keys of 256 MiB and 10,000 updates a second. */
    public StateSettings(long intervalNanos, long heartbeatNanos, long bytesPerSecond) {
        this(intervalNanos, heartbeatNanos, bytesPerSecond, 1_000_000, 256L << 20, 10_000);
    }

    /** Between attempts to forget removals that everybody has seen. */
    long collectNanos() {
        return Math.max(2_000_000_000L, 10 * intervalNanos);
    }
}
