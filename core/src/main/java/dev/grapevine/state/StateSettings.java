package dev.grapevine.state;

/**
 * Intervals and limits of state replication.
 *
 * @param intervalNanos between exchanges while updates are spreading, {@code > 0}
 * @param heartbeatNanos between exchanges when idle, {@code >= intervalNanos}
 * @param bytesPerSecond average bandwidth limit, {@code >= 1024}
 * @param maxEntries maximum number of keys with a value; further writes are rejected
 * @param maxBytes maximum total size of all values; further writes are rejected
 * @param updatesPerSecond maximum write rate, {@code > 0}; flow control may lower it
 */
public record StateSettings(
        long intervalNanos,
        long heartbeatNanos,
        long bytesPerSecond,
        int maxEntries,
        long maxBytes,
        double updatesPerSecond) {
    public StateSettings {
        check(intervalNanos > 0, "intervalNanos must be positive: " + intervalNanos);
        check(heartbeatNanos >= intervalNanos, "heartbeatNanos must be at least intervalNanos: " + heartbeatNanos);
        check(bytesPerSecond >= 1024, "bytesPerSecond must be at least 1024: " + bytesPerSecond);
        check(maxEntries > 0, "maxEntries must be positive: " + maxEntries);
        check(maxBytes > 0, "maxBytes must be positive: " + maxBytes);
        check(updatesPerSecond > 0, "updatesPerSecond must be positive: " + updatesPerSecond);
    }

    private static void check(boolean valid, String message) {
        if (!valid) throw new IllegalArgumentException(message);
    }

    /** Creates settings for up to a million keys, 256 MiB and 10,000 updates per second. */
    public StateSettings(long intervalNanos, long heartbeatNanos, long bytesPerSecond) {
        this(intervalNanos, heartbeatNanos, bytesPerSecond, 1_000_000, 256L << 20, 10_000);
    }

    /**
     * Returns a copy whose size limits follow the heap: four times {@code bufferBytes} for values, which is a quarter
     * of a small heap, and one key for every 256 of those bytes. Neither limit grows.
     */
    public StateSettings limitedTo(long bufferBytes) {
        long bytes = Math.min(maxBytes, 4 * bufferBytes);
        int entries = (int) Math.min(maxEntries, bytes / 256);
        return new StateSettings(intervalNanos, heartbeatNanos, bytesPerSecond, entries, bytes, updatesPerSecond);
    }

    /** Returns the interval of tombstone collection. */
    long collectNanos() {
        return Math.max(2_000_000_000L, 10 * intervalNanos);
    }
}
