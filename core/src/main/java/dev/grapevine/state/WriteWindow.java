package dev.grapevine.state;

/**
 * How many bytes a writer may be ahead of one follower: what that applies in a target time. A fixed size would put a slow
 * follower seconds behind, and values with a short time to live would expire before they arrive.
 *
 * <p>As in FAST TCP (Wei et al., 2006), each round trip scales the window by the ratio of the target to the measured delay, and
 * at most doubles it.
 */
final class WriteWindow {
    /** More than is broadcast until a follower counts as silent, so that one which has nothing to pull delays no write. */
    static final long INITIAL_BYTES = 256 << 10;
    /** A choice: 512 small writes, so that a round trip is still worth its cost. */
    static final long MIN_BYTES = 64 << 10;

    private static final int ROUND_TRIPS = 3; // a write waits for the outstanding pull, travels, and is acknowledged

    private final long maxBytes;
    private final long queueNanos;
    private long bytes = INITIAL_BYTES;
    private long roundTripNanos = Long.MAX_VALUE / (2 * ROUND_TRIPS);
    private long delayNanos;
    private long pulledNanos;
    private long gapNanos; // between the last two pulls

    /** @param queueNanos how long a write may wait for the follower, beyond what the distance takes */
    WriteWindow(long maxBytes, long queueNanos) {
        this.maxBytes = maxBytes;
        this.queueNanos = queueNanos;
    }

    long bytes() {
        return bytes;
    }

    /** Returns how long the last acknowledged write has taken. */
    long delayNanos() {
        return delayNanos;
    }

    /** Makes room for a backlog that built up while no write waited, so that writes slow down for it but do not stop. */
    void widenTo(long backlogBytes) {
        bytes = Math.clamp(backlogBytes + MIN_BYTES, bytes, maxBytes);
    }

    /** Notes a pull that asks for more, and whether it acknowledges anything. Then a round trip has passed since the last one. */
    void onPull(boolean isAck, long nowNanos) {
        gapNanos = nowNanos - pulledNanos;
        pulledNanos = nowNanos;
        if (isAck) roundTripNanos = Math.min(roundTripNanos, gapNanos);
    }

    /** Adapts to an ack for a part of the backlog, of which the last bytes were written this long ago. */
    void onAck(long ackedBytes, long backlogBytes, long ageNanos) {
        delayNanos = ageNanos;
        // The first part of a burst is young, however long the rest will take.
        double nanos = Math.max((double) ageNanos, (double) gapNanos * backlogBytes / ackedBytes);
        double ratio = Math.min(2, (queueNanos + ROUND_TRIPS * roundTripNanos) / (nanos + 1));
        bytes = Math.clamp(bytes + (long) (ackedBytes * (ratio - 1)), MIN_BYTES, maxBytes);
    }
}
