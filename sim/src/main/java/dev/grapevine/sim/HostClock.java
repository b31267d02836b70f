package dev.grapevine.sim;

/**
 * A host's monotonic and wall clocks, with their own origin and drift. Uses integer arithmetic so that rounding is the
 * same on every platform.
 */
final class HostClock {
    private static final long BILLION = 1_000_000_000L;

    private long baseSimNanos;
    private long baseLocalNanos;
    private long driftPpb;
    private long wallAtStartNanos;

    /** Restarts at 0 and keeps the drift. */
    void restart(long simNanos) {
        wallAtStartNanos += localNanos(simNanos);
        baseSimNanos = simNanos;
        baseLocalNanos = 0;
    }

    /**
     * Accounts for a system suspend, during which the monotonic clock stops and only the wall clock advances.
     *
     * @param stoppedAtNanos the monotonic clock when the suspend began
     */
    void resume(long simNanos, long suspendedNanos, long stoppedAtNanos) {
        baseSimNanos += suspendedNanos;
        baseLocalNanos += stoppedAtNanos - localNanos(simNanos); // not 0 if the drift changed meanwhile
        wallAtStartNanos += suspendedNanos;
    }

    /** Sets the drift from now on, in parts per billion; negative is slower. */
    void drift(long simNanos, long ppb) {
        if (ppb <= -BILLION / 2 || ppb >= BILLION / 2)
            throw new IllegalArgumentException("drift must be above -50% and below 50%: " + ppb + " ppb");
        baseLocalNanos = localNanos(simNanos);
        baseSimNanos = simNanos;
        driftPpb = ppb;
    }

    /** Returns the nanoseconds since the machine started, on the host's monotonic clock. */
    long localNanos(long simNanos) {
        long elapsed = simNanos - baseSimNanos;
        return baseLocalNanos + elapsed + (driftPpb == 0 ? 0 : scaled(elapsed));
    }

    /** Returns the nanoseconds since the run began, on the host's wall clock, which survives restarts. */
    long wallNanos(long simNanos) {
        return wallAtStartNanos + localNanos(simNanos);
    }

    /** Returns the earliest virtual time at which {@link #localNanos} is at least {@code localNanos}. */
    long simNanos(long localNanos) {
        if (localNanos == Long.MAX_VALUE) return Long.MAX_VALUE;
        long ahead = localNanos - baseLocalNanos;
        if (driftPpb == 0) return saturated(ahead);
        if (ahead > Long.MAX_VALUE / 4) return Long.MAX_VALUE;
        long guess = baseSimNanos + (long) (ahead / (1 + driftPpb / (double) BILLION));
        while (localNanos(guess) < localNanos) guess += Math.max(1, (localNanos - localNanos(guess)) / 2);
        while (guess > baseSimNanos && localNanos(guess - 1) >= localNanos) guess--;
        return guess;
    }

    private long saturated(long ahead) {
        long sum = baseSimNanos + ahead;
        return ahead > 0 && sum < 0 ? Long.MAX_VALUE : sum;
    }

    private long scaled(long elapsed) {
        return elapsed / BILLION * driftPpb + elapsed % BILLION * driftPpb / BILLION;
    }
}
