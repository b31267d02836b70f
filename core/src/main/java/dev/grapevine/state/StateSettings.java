package dev.grapevine.state;

import dev.grapevine.core.Limits;

/**
 * Intervals and limits of state replication.
 *
 * @param intervalNanos between exchanges while updates are spreading, {@code > 0}
 * @param heartbeatNanos between exchanges when idle, {@code >= intervalNanos}
 * @param bytesPerSecond average bandwidth limit, {@code >= 1024}; {@link #UNLIMITED} for none
 * @param maxBytes the memory for application data; see {@link SizeLimit}
 * @param maxSeparationNanos for how long deletes and ended processes are remembered, {@code >= MIN_SEPARATION_NANOS}
 */
public record StateSettings(
        long intervalNanos,
        long heartbeatNanos,
        long bytesPerSecond,
        long maxBytes,
        long maxSeparationNanos,
        Limits limits) {
    /** The {@link #bytesPerSecond} with which only the network and the receivers set the pace. */
    public static final long UNLIMITED = Long.MAX_VALUE;

    /** Four days, which cover a long weekend. */
    public static final long DEFAULT_SEPARATION_NANOS = 4 * 86_400_000_000_000L;

    /** Members that are connected need this long to catch up with each other, so nothing is forgotten sooner. */
    public static final long MIN_SEPARATION_NANOS = 10_000_000_000L;

    static final long MAX_BYTES = 256L << 20;

    private static final long MAX_GOSSIP_BYTES_PER_SECOND = 1 << 20;

    public StateSettings {
        check(intervalNanos > 0, "intervalNanos must be positive: " + intervalNanos);
        check(heartbeatNanos >= intervalNanos, "heartbeatNanos must be at least intervalNanos: " + heartbeatNanos);
        check(bytesPerSecond >= 1024, "bytesPerSecond must be at least 1024: " + bytesPerSecond);

        check(maxBytes > 0, "maxBytes must be positive: " + maxBytes);
        check(maxSeparationNanos >= MIN_SEPARATION_NANOS, "maxSeparation must be at least 10 s: " + maxSeparationNanos);
    }

    private static void check(boolean valid, String message) {
        if (!valid) throw new IllegalArgumentException(message);
    }

    /** Creates settings with the default limits. */
    public StateSettings(long intervalNanos, long heartbeatNanos, long bytesPerSecond, long maxBytes) {
        this(intervalNanos, heartbeatNanos, bytesPerSecond, maxBytes, DEFAULT_SEPARATION_NANOS, Limits.DEFAULT);
    }

    /** Creates settings for up to 256 MiB. */
    public StateSettings(long intervalNanos, long heartbeatNanos, long bytesPerSecond) {
        this(intervalNanos, heartbeatNanos, bytesPerSecond, MAX_BYTES);
    }

    /** Returns a copy with different {@link #limits}. */
    public StateSettings withLimits(Limits shrunk) {
        return new StateSettings(intervalNanos, heartbeatNanos, bytesPerSecond, maxBytes, maxSeparationNanos, shrunk);
    }

    /** Returns a copy with a different {@link #maxSeparationNanos}. */
    public StateSettings withMaxSeparationNanos(long nanos) {
        return new StateSettings(intervalNanos, heartbeatNanos, bytesPerSecond, maxBytes, nanos, limits);
    }

    /**
     * Returns a copy whose size limit is at most four times {@code bufferBytes}, which is a quarter of a small heap.
     */
    public StateSettings limitedTo(long bufferBytes) {
        long bytes = Math.min(maxBytes, 4 * bufferBytes);
        return new StateSettings(intervalNanos, heartbeatNanos, bytesPerSecond, bytes, maxSeparationNanos, limits);
    }

    /**
     * Returns the rate of what a node sends without a receiver setting the pace: broadcasts, digests and small deltas. It
     * leaves half of a bandwidth limit to bulk transfers.
     */
    public long gossipBytesPerSecond() {
        return Math.min(MAX_GOSSIP_BYTES_PER_SECOND, bytesPerSecond / 2);
    }

    /** Returns how long this many bytes take at the bandwidth limit, but at most at 1 MiB per second; for timeouts. */
    long transferNanos(long bytes) {
        return (long) (bytes * 1e9 / Math.min(bytesPerSecond, MAX_GOSSIP_BYTES_PER_SECOND));
    }

    /** Returns the largest {@link WriteWindow}: two of the largest pulls, and more with a large heap. */
    long writeWindowBytes() {
        return Math.max(2L * PullWindow.MAX_BYTES, maxBytes / 64);
    }

    /** Returns the memory for writes that wait. */
    public long writeQueueBytes() {
        return maxBytes / 4;
    }

    /** Returns the error message for a write beyond {@link #writeQueueBytes}. */
    public String writeQueueFullMessage() {
        return "write queue is full, the limit is " + writeQueueBytes() + " bytes: wait for earlier writes to complete";
    }

    /** Returns the interval of tombstone collection: about the time that a delete takes to reach all members. */
    long collectNanos() {
        return Math.max(2_000_000_000L, 10 * intervalNanos);
    }
}
