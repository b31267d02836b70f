package dev.grapevine.state.reconcile;

import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A set of 48-bit ids, each with a value, that two nodes can compare. A store adds the id of every entry (a hash of its
 * key and versions) and removes the id of every entry that it replaces or drops. Not thread-safe.
 *
 * @param <V> type of the values
 */
public final class IdMap<V> {
    private final Map<Long, V> values = new HashMap<>(); // iteration order never affects results
    private final SetSummary summary = new SetSummary();

    /** Returns a digest that is equal for equal sets. */
    public long digest() {
        return summary.digest();
    }

    SetSummary summary() {
        return summary;
    }

    /** Returns the value of {@code id}; null if the id is unknown. */
    public @Nullable V get(long id) {
        return values.get(id);
    }

    /** Adds an id, or replaces its value. */
    public void put(long id, V value) {
        if (values.put(id, value) == null) summary.update(id, 1);
    }

    /** Removes an id if present. */
    public void remove(long id) {
        if (values.remove(id) != null) summary.update(id, -1);
    }

    /** Returns the ids in {@code listed} that this set lacks. */
    public long[] remoteOnly(long[] listed) {
        return Arrays.stream(listed).filter(id -> !values.containsKey(id)).toArray();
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
        return values.keySet().stream().mapToLong(Long::longValue).sorted().toArray();
    }
}
