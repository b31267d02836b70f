package dev.grapevine.runtime;

import java.util.concurrent.atomic.AtomicLongArray;

/** The counters of one machine. Single writer (its event loop), lock-free; any thread may read. */
final class CounterArray {
    private final AtomicLongArray values = new AtomicLongArray(Counter.values().length);

    long get(Counter counter) {
        return values.getOpaque(counter.ordinal());
    }

    void add(Counter counter, long delta) {
        int index = counter.ordinal();
        values.setOpaque(index, values.getPlain(index) + delta); // with a single writer, no atomic addition is needed
    }

    /** Atomic variant, for the few counters that other threads also write. */
    void addFromAnyThread(Counter counter, long delta) {
        values.getAndAdd(counter.ordinal(), delta);
    }
}
