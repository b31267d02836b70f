package dev.grapevine.sim;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Priority queue of pending events, ordered by {@code (atNanos, sequence)}. Implemented as a 4-ary heap over primitive
 * arrays with recycled payload slots, so it neither boxes nor allocates once the arrays have grown.
 */
final class EventQueue {
    /** Event kinds; opaque to the queue. */
    static final byte TICK = 0;

    static final byte DATAGRAM = 1;
    static final byte ACTION = 2;

    private static final int SLOT_BITS = 24;
    private static final int MAX_SLOTS = 1 << SLOT_BITS;

    // The heap. A key packs the sequence number above the slot index, so ordering needs only two long comparisons.
    private long[] times = new long[1024];
    private long[] keys = new long[1024];
    private int size;
    private long sequence;

    // Payload slots.
    private byte[] kinds = new byte[1024];
    private int[] hosts = new int[1024];
    private int[] epochs = new int[1024];
    private @Nullable Object[] items = new @Nullable Object[1024];
    private int[] free = new int[1024];
    private int freeCount;
    private int slots;

    /** The entry taken by the last {@link #poll}. */
    byte kind;

    int host;
    int epoch;

    @Nullable
    Object item;

    long atNanos;

    void add(long atNanos, byte kind, int host, int epoch, @Nullable Object item) {
        int slot = freeCount > 0 ? free[--freeCount] : newSlot();
        kinds[slot] = kind;
        hosts[slot] = host;
        epochs[slot] = epoch;
        items[slot] = item;
        if (size == times.length) {
            times = Arrays.copyOf(times, size * 2);
            keys = Arrays.copyOf(keys, size * 2);
        }
        siftUp(size++, atNanos, sequence++ << SLOT_BITS | slot);
    }

    /** Removes the earliest event and copies it into this object's fields. Returns false if the queue is empty. */
    boolean poll() {
        if (size == 0) return false;
        atNanos = times[0];
        int slot = (int) keys[0] & MAX_SLOTS - 1;
        kind = kinds[slot];
        host = hosts[slot];
        epoch = epochs[slot];
        item = items[slot];
        items[slot] = null;
        if (freeCount == free.length) free = Arrays.copyOf(free, freeCount * 2);
        free[freeCount++] = slot;
        size--;
        if (size > 0) siftDown(times[size], keys[size]);
        return true;
    }

    /** Returns the time of the earliest event, or {@link Long#MAX_VALUE} if the queue is empty. */
    long nextNanos() {
        return size == 0 ? Long.MAX_VALUE : times[0];
    }

    int size() {
        return size;
    }

    private int newSlot() {
        if (slots == MAX_SLOTS) throw new IllegalStateException("more than " + MAX_SLOTS + " events are pending");
        if (slots == kinds.length) {
            int capacity = slots * 2;
            kinds = Arrays.copyOf(kinds, capacity);
            hosts = Arrays.copyOf(hosts, capacity);
            epochs = Arrays.copyOf(epochs, capacity);
            items = Arrays.copyOf(items, capacity);
        }
        return slots++;
    }

    private void siftUp(int from, long time, long key) {
        int index = from;
        while (index > 0) {
            int parent = index - 1 >>> 2;
            if (times[parent] < time || times[parent] == time && keys[parent] < key) break;
            times[index] = times[parent];
            keys[index] = keys[parent];
            index = parent;
        }
        times[index] = time;
        keys[index] = key;
    }

    private void siftDown(long time, long key) {
        int index = 0;
        while (true) {
            int first = (index << 2) + 1;
            if (first >= size) break;
            int smallest = first;
            int end = Math.min(first + 4, size);
            for (int child = first + 1; child < end; child++) {
                if (times[child] < times[smallest] || times[child] == times[smallest] && keys[child] < keys[smallest])
                    smallest = child;
            }
            if (time < times[smallest] || time == times[smallest] && key < keys[smallest]) break;
            times[index] = times[smallest];
            keys[index] = keys[smallest];
            index = smallest;
        }
        times[index] = time;
        keys[index] = key;
    }
}
