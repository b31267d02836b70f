package dev.grapevine.protocol;

/**
 * Extrapolates the wall clock between readings and detects jumps. The monotonic clock stops while the host is
 * suspended, so a forward jump means either a suspend or a clock step.
 */
public final class WallClock {
    private static final long JUMP_MILLIS = 1_000;
    private static final long DISCONTINUITY_MILLIS = 10_000;
    private static final long YEAR_MILLIS = 31_536_000_000L; // a larger jump means a wrong or unknown clock

    private boolean initialized;
    private long lastMillis;
    private long lastNanos;
    private long lastJumpMillis; // 0 if the last jump was a correction

    /** Returns the wall clock in epoch milliseconds at this monotonic time. */
    public long epochMillis(long nowNanos) {
        return lastMillis + (nowNanos - lastNanos) / 1_000_000;
    }

    /**
     * Returns whether this reading is earlier than the last one or much later, regardless of the monotonic clock. The
     * process may then be a clone or a restored VM snapshot.
     */
    public boolean isDiscontinuity(long epochMillis) {
        return epochMillis < lastMillis || epochMillis - lastMillis > DISCONTINUITY_MILLIS;
    }

    /** Records a reading. Returns the nanoseconds to report as {@link Protocol.Input.ClockJumped}, or 0 for no jump. */
    public long update(long epochMillis, long nowNanos) {
        long jumpMillis = initialized ? epochMillis - epochMillis(nowNanos) : 0;
        initialized = true;
        lastMillis = epochMillis;
        lastNanos = nowNanos;
        if (Math.abs(jumpMillis) <= JUMP_MILLIS || Math.abs(jumpMillis) >= YEAR_MILLIS) return 0;
        // A jump that cancels the previous one is a clock correction: there was no suspend.
        boolean isCorrection = Math.abs(lastJumpMillis + jumpMillis) <= JUMP_MILLIS;
        lastJumpMillis = isCorrection ? 0 : jumpMillis;
        return (isCorrection ? Math.min(jumpMillis, 0) : Math.max(jumpMillis, 0)) * 1_000_000;
    }
}
