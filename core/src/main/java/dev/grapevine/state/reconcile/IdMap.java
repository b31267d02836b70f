package dev.grapevine.state.reconcile;

import dev.grapevine.wire.Hash;
import java.util.Arrays;

/**
 * A set of 48-bit ids, each with a value, that two nodes can compare. A store adds the id of every entry (a hash of its
 * key and versions) and removes the id of every entry that it replaces or drops. Not thread-safe.
 *
 * <p>It is a hash table with linear probing that takes 21 to 32 bytes per id while it grows.
 */
public final class IdMap {
    /** Stands for no value. */
    public static final long NONE = -1;

    /** The largest id. */
    public static final long MAX_ID = (1L << 48) - 1;

    private static final long[] EMPTY = new long[2]; // shared and never written, since it is rebuilt first

    private final long hashSecret;
    private final SetSummary summary = new SetSummary();
    private long[] slots = EMPTY; // pairs of an id and its value plus one; 0 instead of that marks a free slot

    /** Creates an empty map. The secret protects against hash flooding, and affects no result or order. */
    public IdMap(long hashSecret) {
        this.hashSecret = hashSecret;
    }

    /** Returns a digest that is equal for equal sets. */
    public long digest() {
        return summary.digest();
    }

    SetSummary summary() {
        return summary;
    }

    /** Returns the value of {@code id}; {@link #NONE} if the id is unknown. */
    public long get(long id) {
        return slots[find(id) + 1] - 1;
    }

    /** Adds an id, or replaces its value, {@code >= 0}. */
    public void put(long id, long value) {
        if (summary.size() >= slots.length * 3L / 8) rebuild();
        int at = find(id);
        if (isFree(at)) summary.update(id, 1);
        set(at, id, value + 1);
    }

    /** Removes an id if present. */
    public void remove(long id) {
        int gap = find(id);
        if (isFree(gap)) return;
        summary.update(id, -1);
        // Moves back each following id whose search would stop at the gap (Knuth, TAOCP 6.4, Algorithm R).
        for (int at = next(gap); !isFree(at); at = next(at)) {
            if (distance(home(slots[at]), at) < distance(gap, at)) continue;
            set(gap, slots[at], slots[at + 1]);
            gap = at;
        }
        set(gap, 0, 0);
    }

    /** Returns the ids in {@code listed} that this set lacks. */
    public long[] remoteOnly(long[] listed) {
        return Arrays.stream(listed).filter(id -> get(id) == NONE).toArray();
    }

    /** Returns the ids of this set that {@code listed} lacks. */
    public long[] localOnly(long[] listed) {
        long[] sorted = listed.clone();
        Arrays.sort(sorted);
        return Arrays.stream(toArray())
                .filter(id -> Arrays.binarySearch(sorted, id) < 0)
                .toArray();
    }

    /** Returns a copy of all ids in ascending order. */
    public long[] toArray() {
        long[] ids = new long[summary.size()];
        for (int at = 0, count = 0; at < slots.length; at += 2) if (!isFree(at)) ids[count++] = slots[at];
        Arrays.sort(ids);
        return ids;
    }

    // Slots are roughly in the order of their hashes, so this reads and writes both arrays from front to back.
    private void rebuild() {
        long[] old = slots;
        slots = new long[4 * (summary.size() + 1)];
        for (int at = 0; at < old.length; at += 2) if (old[at + 1] != 0) set(find(old[at]), old[at], old[at + 1]);
    }

    /** Returns the offset of the id's slot, or of the free slot that it would get. */
    private int find(long id) {
        int at = home(id);
        while (!isFree(at) && slots[at] != id) at = next(at);
        return at;
    }

    private int home(long id) {
        return 2 * (int) Math.unsignedMultiplyHigh(Hash.mix(id ^ hashSecret), slots.length / 2);
    }

    private int next(int at) {
        return at + 2 == slots.length ? 0 : at + 2;
    }

    private int distance(int from, int to) {
        return to >= from ? to - from : to - from + slots.length;
    }

    private boolean isFree(int at) {
        return slots[at + 1] == 0;
    }

    private void set(int at, long id, long storedValue) {
        slots[at] = id;
        slots[at + 1] = storedValue;
    }
}
