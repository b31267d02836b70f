package dev.grapevine.protocol;

/**
 * A node's wall clock between its readings, and the only judge of its jumps. The node's own clock stops while its
 * machine is suspended. So a wall clock that jumps forward means that the machine slept, or that somebody set it.
 */
public final class WallClock {
    private static final long JUMP_MILLIS = 1_000;
    private static final long DISCONTINUITY_MILLIS = 10_000;
    private static final long YEAR_MILLIS = 31_536_000_000L; // a larger jump means a wrong or unknown clock

    private boolean initialized;
    private long lastMillis;
    private long lastNanos;
    private long lastJumpMillis; // the last jump; 0 if it set the clock right

    /** Milliseconds since 1970 at this time of the node's own clock. */
    public long epochMillis(long nowNanos) {
        return lastMillis + (nowNanos - lastNanos) / 1_000_000;
    }

    /**
     * Whether this reading is far from the last one, whatever the node's own clock did. Then this process may be a copy
     * or a restored snapshot.
     */
    public boolean isDiscontinuity(long epochMillis) {
        return epochMillis < lastMillis || epochMillis - lastMillis > DISCONTINUITY_MILLIS;
    }

    /** Takes a reading. Returns the nanoseconds for a {@link Protocol.Input.ClockJumped}; 0 if there is nothing to tell. */
    public long update(long epochMillis, long nowNanos) {
        long jumpMillis = initialized ? epochMillis - epochMillis(nowNanos) : 0;
        initialized = true;
        lastMillis = epochMillis;
        lastNanos = nowNanos;
        if (Math.abs(jumpMillis) <= JUMP_MILLIS || Math.abs(jumpMillis) >= YEAR_MILLIS) return 0;
        // A jump that undoes the last one sets a wrong clock right: the machine did not sleep.
        boolean isCorrection = Math.abs(lastJumpMillis + jumpMillis) <= JUMP_MILLIS;
        lastJumpMillis = isCorrection ? 0 : jumpMillis;
        return (isCorrection ? Math.min(jumpMillis, 0) : Math.max(jumpMillis, 0)) * 1_000_000;
    }
}
