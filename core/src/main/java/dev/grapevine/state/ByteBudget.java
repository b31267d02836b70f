package dev.grapevine.state;

/** A token bucket that limits the bandwidth of state replication. One message may overdraw it. */
final class ByteBudget {
    private final long bytesPerSecond;
    private final double capacity;
    private double tokens;
    private long refilledNanos;

    /**
     * Creates a bucket that holds one gossip interval's bytes, clamped to between a quarter of a second and a second.
     */
    ByteBudget(long bytesPerSecond, long periodNanos) {
        this.bytesPerSecond = bytesPerSecond;
        capacity = Math.max(2048, bytesPerSecond * Math.clamp(periodNanos / 1e9, 0.25, 1));
        tokens = capacity;
    }

    /** Returns the bucket's capacity. */
    double capacity() {
        return capacity;
    }

    /** Returns the bytes that may be sent now; may be negative. */
    long available(long nowNanos) {
        tokens = Math.min(capacity, tokens + (nowNanos - refilledNanos) * (double) bytesPerSecond / 1e9);
        refilledNanos = nowNanos;
        return (long) tokens;
    }

    void spend(long bytes) {
        tokens -= bytes;
    }

    /** Returns when {@link #available} will reach {@code bytes}, as of its last call. */
    long availableAtNanos(long bytes) {
        return tokens >= bytes ? refilledNanos : refilledNanos + (long) ((bytes - tokens) * 1e9 / bytesPerSecond) + 1;
    }
}
