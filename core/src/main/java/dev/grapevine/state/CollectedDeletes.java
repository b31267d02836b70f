package dev.grapevine.state;

import dev.grapevine.core.Limit;
import dev.grapevine.core.Limits;
import dev.grapevine.internal.Invariant;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.Hash;
import java.util.Arrays;

/**
 * The timestamps of deletes in LWW maps whose tombstones were collected, by a hash of the key. A member that was taken for
 * gone may return with an older write that nobody had seen, and that still loses. When the table is full, the map with the
 * most deletes forgets its oldest.
 */
final class CollectedDeletes {
    static final int CAPACITY = Limit.REMEMBERED_DELETES.defaultValue();
    private static final int KEY_BITS = 48; // of a hash; the others stand for the map

    private final int capacity;
    private long[] hashes = {}; // ascending, so grouped by map
    private long[] timestamps = {};
    private int size;
    private long newest;

    CollectedDeletes(Limits limits) {
        capacity = limits.get(Limit.REMEMBERED_DELETES);
    }

    private static long hash(StateKey key) {
        return Hash.of(key.namespace()) << KEY_BITS | key.hash() >>> Long.SIZE - KEY_BITS;
    }

    /** Returns the timestamp of the key's delete if that is at least this one; otherwise 0. */
    long since(StateKey key, long timestamp) {
        if (timestamp > newest) return 0;
        int at = Arrays.binarySearch(hashes, 0, size, hash(key));
        return at >= 0 && timestamps[at] >= timestamp ? timestamps[at] : 0;
    }

    void add(StateKey key, long timestamp) {
        add(hash(key), timestamp);
    }

    /** Adds the result of another table's {@link #toArray}. */
    void addAll(long[] pairs) {
        for (int i = 1; i < pairs.length; i += 2) add(pairs[i - 1], pairs[i]);
    }

    long[] toArray() {
        long[] pairs = new long[2 * size];
        Arrays.setAll(pairs, i -> i % 2 == 0 ? hashes[i / 2] : timestamps[i / 2]);
        return pairs;
    }

    /** Visits the result of {@link #toArray}. */
    static long[] visitFields(long[] pairs, Fields f) {
        return f.longs(pairs, 2 * CAPACITY);
    }

    private void add(long hash, long timestamp) {
        int at = Arrays.binarySearch(hashes, 0, size, hash);
        if (at < 0) {
            at = -at - 1;
            if (size == hashes.length) {
                hashes = Arrays.copyOf(hashes, Math.min(2 * size, capacity) + 1);
                timestamps = Arrays.copyOf(timestamps, hashes.length);
            }
            shift(at, at + 1);
            hashes[at] = hash;
            timestamps[at] = 0;
        }
        timestamps[at] = Math.clamp(timestamp, timestamps[at], Long.MAX_VALUE - 1); // leaves room for a later write
        newest = Math.max(newest, timestamp);
        if (Limit.REMEMBERED_DELETES.crossedIf(size > capacity)) evict();
        Invariant.check(size <= capacity, "the remembered deletes are bounded");
    }

    private void evict() {
        int evicted = 0;
        for (int first = 0, end = 0, longest = 0; first < size; first = end) {
            int oldest = first;
            for (; end < size && hashes[end] >> KEY_BITS == hashes[first] >> KEY_BITS; end++)
                if (timestamps[end] < timestamps[oldest]) oldest = end;
            if (end - first > longest || end - first == longest && timestamps[oldest] < timestamps[evicted])
                evicted = oldest;
            longest = Math.max(longest, end - first);
        }
        shift(evicted + 1, evicted);
    }

    private void shift(int from, int to) {
        System.arraycopy(hashes, from, hashes, to, size - from);
        System.arraycopy(timestamps, from, timestamps, to, size - from);
        size += to - from;
    }
}
