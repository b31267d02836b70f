package dev.grapevine.protocol;

/**
 * A node's wall clock between its readings, and the only judge of its jumps. The node's own clock stops while its
 * machine is suspended. So a wall clock that jumps forward means that the machine slept, or that somebody set it.
 */
public final class WallClock {
    private static final long JUMP_MILLIS = 1_000;
    private static final long BREAK_MILLIS = 10_000;
    private static final long YEAR_MILLIS = 31_536_000_000L; // a larger jump means a wrong or unknown clock

    private boolean wasRead;
    private long readMillis;
    private long readNanos;
    private long jumpedMillis; // the last jump; 0 if it set the clock right

    /** Milliseconds since 1970 at this time of the node's own clock. */
    public long epochMillis(long nowNanos) {
        return readMillis + (nowNanos - readNanos) / 1_000_000;
    }

    /**
     * Whether this reading is far from the last one, whatever the node's own clock did. Then this process may be a copy
     * or a restored snapshot.
     */
    public boolean isBreak(long epochMillis) {
        return epochMillis < readMillis || epochMillis - readMillis > BREAK_MILLIS;
    }

    /** Takes a reading. Returns the nanoseconds for a {@link Protocol.Input.Slept}; 0 if there is nothing to tell. */
    public long read(long epochMillis, long nowNanos) {
        long jumped = wasRead ? epochMillis - epochMillis(nowNanos) : 0;
        wasRead = true;
        readMillis = epochMillis;
        readNanos = nowNanos;
        if (Math.abs(jumped) <= JUMP_MILLIS || Math.abs(jumped) >= YEAR_MILLIS) return 0;
        // A jump that undoes the last one sets a wrong clock right: the machine did not sleep.
        boolean isSetRight = Math.abs(jumpedMillis + jumped) <= JUMP_MILLIS;
        jumpedMillis = isSetRight ? 0 : jumped;
        return (isSetRight ? Math.min(jumped, 0) : Math.max(jumped, 0)) * 1_000_000;
    }
}
