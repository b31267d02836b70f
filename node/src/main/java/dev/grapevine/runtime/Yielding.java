package dev.grapevine.runtime;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Lets a thread that waits for an answer yield its processor for a moment before it sleeps. To put a thread to sleep and
 * to wake it costs as much as a whole question to a near member. If answers take longer, fewer and fewer threads try,
 * down to one in 256. {@link Polling} does the same for the loop.
 *
 * <p>Any threads may use it at once. If an update gets lost, one more thread tries or sleeps.
 */
final class Yielding {
    private static final int MOST_YIELDS = 64; // each takes about a microsecond of the thread's own time
    private static final int MOST_SLEEPS = 255;
    private static final int PAYING_TRIES = 4; // so many fast ones excuse a slow one
    private static final AtomicInteger THREADS = new AtomicInteger(); // that yield now, in the whole process

    private final LongSupplier clockNanos;
    private final Runnable yieldProcessor;
    private int sleepsBetween; // two tries
    private int sleeps; // since the last try
    private int fastTries; // since the last slow one
    private volatile long slowNanos; // when that ended
    private volatile long restUntilNanos;

    Yielding(LongSupplier clockNanos, Runnable yieldProcessor) {
        this.clockNanos = clockNanos;
        this.yieldProcessor = yieldProcessor;
        this.restUntilNanos = clockNanos.getAsLong();
        this.slowNanos = restUntilNanos;
    }

    /**
     * Whether some thread yields at this moment. No answer wakes such a thread. So a busy loop must yield too, or it keeps
     * their common processor for a whole time slice.
     */
    static boolean isAnybodyYielding() {
        return THREADS.get() > 0;
    }

    /** Returns when the answer has arrived, or when the thread had better sleep. */
    void until(BooleanSupplier hasArrived) {
        long nowNanos = clockNanos.getAsLong();
        if (Thread.currentThread().isVirtual() || nowNanos - restUntilNanos < 0) return; // a virtual one sleeps cheaply
        if (sleepsBetween > 0 && sleeps++ < sleepsBetween) return;
        THREADS.incrementAndGet();
        try {
            yieldUntil(hasArrived, nowNanos);
        } finally {
            THREADS.decrementAndGet();
        }
    }

    private void yieldUntil(BooleanSupplier hasArrived, long nowNanos) {
        for (int yields = 0; !hasArrived.getAsBoolean(); yields++) {
            if (yields == MOST_YIELDS) {
                sleeps = 0;
                sleepsBetween = Math.min(2 * sleepsBetween + 1, MOST_SLEEPS);
                return;
            }
            yieldProcessor.run();
            long fromNanos = nowNanos;
            nowNanos = clockNanos.getAsLong();
            long restNanos = Polling.restNanos(nowNanos - fromNanos);
            if (restNanos == 0) continue;
            // Beside a thread that computes, most tries are slow. A pause of the whole process hits all waiters once.
            if (fastTries < PAYING_TRIES && fromNanos - slowNanos >= 0) restUntilNanos = nowNanos + restNanos;
            slowNanos = nowNanos;
            fastTries = 0;
            return;
        }
        if (sleepsBetween > 0) sleepsBetween = 0;
        if (fastTries < PAYING_TRIES) fastTries++;
    }
}
