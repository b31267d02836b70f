package dev.grapevine.state;

/**
 * How many bytes a writer may be ahead of one follower: what that applies in a target time. A fixed size would put a slow
 * follower seconds behind, and values with a short time to live would expire before they arrive.
 *
 * <p>As in {@link PullWindow}, the best rate counts and not the last, because a retransmission delays an ack whatever the size of
 * the window. It is discounted whenever a write has waited for longer than the target.
 */
final class WriteWindow {
    /** More than is broadcast until a follower counts as silent, so that one which has nothing to pull delays no write. */
    static final long INITIAL_BYTES = 256 << 10;
    /** A choice: 512 small writes, so that a round trip is still worth its cost. */
    static final long MIN_BYTES = 64 << 10;

    private static final long NEVER = Long.MAX_VALUE;
    private static final int ROUND_TRIPS = 3; // a write waits for the outstanding pull, travels, and is acknowledged

    private final long maxBytes;
    private final long queueNanos; // how long a write may wait for the follower, beyond what the distance takes
    private final double maxBytesPerNano;
    private long bytes = INITIAL_BYTES;
    private long excusedBytes;
    private long delayNanos;
    private long pulledNanos = NEVER;
    private long gapNanos = NEVER; // between the last two pulls
    private long roundTripNanos = NEVER;

    WriteWindow(StateSettings settings) {
        maxBytes = settings.writeWindowBytes();
        queueNanos = settings.intervalNanos();
        maxBytesPerNano = settings.bytesPerSecond() / 1e9;
    }

    long bytes() {
        return Math.min(maxBytes, bytes + excusedBytes);
    }

    /** Returns how long the last acknowledged write has taken. */
    long delayNanos() {
        return delayNanos;
    }

    /**
     * Makes room for a backlog that built up while no write waited. Half of each ack pays it off, so that writes slow down for it
     * but do not stop.
     */
    void excuse(long backlogBytes) {
        excusedBytes = backlogBytes;
    }

    /**
     * Starts afresh if the window has shrunk to the minimum. On a long link, what fits that is broadcast and seldom acknowledged, so
     * it would never grow again. The link may also be longer than it was.
     */
    void onStreamStart() {
        if (bytes > MIN_BYTES) return;
        bytes = INITIAL_BYTES;
        roundTripNanos = NEVER;
        pulledNanos = NEVER;
    }

    /** Notes a pull that asks for more, and whether it acknowledges anything. Then a round trip has passed since the last one. */
    void onPull(boolean isAck, long nowNanos) {
        gapNanos = pulledNanos == NEVER ? NEVER : nowNanos - pulledNanos;
        pulledNanos = nowNanos;
        if (isAck) roundTripNanos = Math.min(roundTripNanos, gapNanos);
    }

    /** Adapts to an ack for so many bytes, of which the last were written this long ago. */
    void onAck(long ackedBytes, long ageNanos) {
        delayNanos = ageNanos;
        excusedBytes = Math.max(0, excusedBytes - ackedBytes / 2);
        if (roundTripNanos == NEVER) return;
        double targetNanos = queueNanos + ROUND_TRIPS * (double) roundTripNanos;
        double discounted = bytes * (excusedBytes > 0 ? 1 : Math.min(1, targetNanos / (ageNanos + 1)));
        // The token bucket of a bandwidth limit lets its burst pass at any speed.
        double sampled = Math.min(ackedBytes * targetNanos / (gapNanos + 1), maxBytesPerNano * targetNanos);
        bytes = Math.clamp((long) Math.max(discounted, sampled), MIN_BYTES, maxBytes);
    }
}
