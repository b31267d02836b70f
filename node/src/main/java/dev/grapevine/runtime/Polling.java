package dev.grapevine.runtime;

/**
 * Decides whether a loop without work sleeps, or yields its processor and looks again. To wake a thread costs more than
 * to handle a packet. So the loop stays awake for a moment after its work, as long as that finds more. If it seldom does,
 * the loop tries less and less often, down to once in 64 wakeups. Used only on the loop's thread.
 */
final class Polling {
    private static final long AWAKE_NANOS = 100_000;
    private static final int PAYING_FINDS = 8; // so many saved wakeups pay for one moment awake in vain
    private static final int MOST_SLEEPS = 63;
    private static final long SLOW_YIELD_NANOS = 2_000_000; // about a time slice of the operating system
    private static final long LONGEST_REST_NANOS = 1_000_000_000;

    private int sleepsBetween = MOST_SLEEPS; // two tries
    private int sleeps; // since the last try
    private int finds; // since the last try in vain
    private boolean isTrying;
    private long tryUntilNanos;
    private long restUntilNanos;

    Polling(long nowNanos) {
        restUntilNanos = nowNanos;
    }

    /** The loop has nothing to do. Returns whether it stays awake. */
    boolean staysAwake(long nowNanos) {
        if (isTrying && nowNanos - tryUntilNanos >= 0) {
            isTrying = false;
            sleepsBetween = finds == PAYING_FINDS ? 0 : Math.min(2 * sleepsBetween + 1, MOST_SLEEPS);
            finds = 0;
        } else if (!isTrying && nowNanos - restUntilNanos >= 0 && (finds > 0 || sleeps++ >= sleepsBetween)) {
            isTrying = true;
            sleeps = 0;
            tryUntilNanos = nowNanos + AWAKE_NANOS;
        }
        return isTrying;
    }

    /** The loop has work again. */
    void found() {
        if (isTrying && finds < PAYING_FINDS) finds++;
        isTrying = false;
    }

    /** The loop has yielded. */
    void yielded(long fromNanos, long toNanos) {
        long restNanos = restNanos(toNanos - fromNanos);
        if (restNanos > 0) restUntilNanos = toNanos + restNanos;
    }

    /**
     * How long not to yield again. If a yield took long, a thread that computes has had a whole time slice. A thread that
     * sleeps gets its processor back sooner.
     */
    static long restNanos(long yieldNanos) {
        return yieldNanos > SLOW_YIELD_NANOS ? Math.min(10 * yieldNanos, LONGEST_REST_NANOS) : 0;
    }
}
