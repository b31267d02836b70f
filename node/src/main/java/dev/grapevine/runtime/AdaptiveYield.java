package dev.grapevine.runtime;

import java.util.function.BooleanSupplier;

/**
 * Yields the CPU before a wait that is likely to be short. Putting a thread to sleep and waking it costs more than a small
 * request does, most of all in a virtual machine whose core has gone idle. RocksDB's write threads wait in a similar way.
 *
 * <p>Waits are short only while an event loop is busy, so at other times no thread yields. And a yield to a thread that computes
 * loses a whole time slice, so after a slow one the process does without for a while, and for twice as long if that recurs.
 */
final class AdaptiveYield {
    private static final int MAX_YIELDS = 8;
    private static final long SLOW_NANOS = 1_000_000;
    private static final int BACKOFF_FACTOR = 10; // so that slow yields take little of the time
    private static final long MAX_BACKOFF_NANOS = 200_000_000; // so that yields resume soon when a core is free again

    private static volatile long allowedUntilNanos = System.nanoTime();
    private static volatile long backoffUntilNanos = System.nanoTime();
    private static volatile long backoffNanos;

    private AdaptiveYield() {}

    /** Notes that an event loop is busy. */
    static void allowUntil(long nanos) {
        allowedUntilNanos = nanos;
    }

    /** Lets other threads run. Returns false if the caller had better block. */
    @SuppressWarnings("ThreadPriorityCheck") // only speed depends on it
    static boolean once() {
        long before = System.nanoTime();
        if (before - allowedUntilNanos > 0
                || before - backoffUntilNanos < 0
                || Thread.currentThread().isVirtual()) return false;
        Thread.yield();
        long after = System.nanoTime();
        if (after - before < SLOW_NANOS) return true;
        if (before - backoffUntilNanos < 0) return false; // another thread has lost the same time slice
        long nanos = BACKOFF_FACTOR * (after - before);
        if (before - backoffUntilNanos < nanos) nanos = Math.max(nanos, 2 * backoffNanos);
        backoffNanos = Math.min(nanos, MAX_BACKOFF_NANOS);
        backoffUntilNanos = after + backoffNanos;
        return false;
    }

    /** Yields a few times, or until the condition holds. */
    static void briefly(BooleanSupplier condition) {
        for (int i = 0; i < MAX_YIELDS && !condition.getAsBoolean(); i++) if (!once()) return;
    }
}
