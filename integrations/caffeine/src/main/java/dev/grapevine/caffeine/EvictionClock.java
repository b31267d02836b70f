package dev.grapevine.caffeine;

import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Remembers when keys were last evicted, in logical time and in constant memory. Keys that share a slot only cause a load
 * to be discarded needlessly. Thread-safe.
 */
final class EvictionClock {
    private static final int SLOTS = 4_096;

    private final AtomicLong now = new AtomicLong();
    private final AtomicLong cleared = new AtomicLong();
    private final AtomicLongArray evicted = new AtomicLongArray(SLOTS);

    long now() {
        return now.get();
    }

    /** Returns when the key with this {@linkplain KeyIds ID} was last evicted, or a later time. */
    long lastEviction(String id) {
        return Math.max(cleared.get(), evicted.get(slotOf(id)));
    }

    /**
     * Records an eviction.
     *
     * @return its time, or -1 if the key has also been evicted after {@code since}
     */
    long evict(String id, long since) {
        long time = now.incrementAndGet();
        return evicted.getAndAccumulate(slotOf(id), time, Math::max) <= since && cleared.get() <= since ? time : -1;
    }

    void clear() {
        cleared.accumulateAndGet(now.incrementAndGet(), Math::max);
    }

    private static int slotOf(String id) {
        int hash = id.hashCode();
        return (hash ^ hash >>> 16) & (SLOTS - 1);
    }
}
