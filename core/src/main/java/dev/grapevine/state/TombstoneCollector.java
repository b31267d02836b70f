package dev.grapevine.state;

import dev.grapevine.core.CoverageProbe;
import dev.grapevine.core.Limit;
import dev.grapevine.core.Limits;
import dev.grapevine.internal.Invariant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Tracks candidates for garbage collection: tombstones, and entries whose version vector is too long or lists old
 * generations.
 */
final class TombstoneCollector {
    static final int SPARE_ORIGINS = 2; // extra origins in a vector that are not worth collecting
    private static final int MAX_ENDED_ORIGINS =
            2; // ended origins that a vector may list before it is pruned without waiting for all members

    private final StateStore store;
    private final int spareOrigins;
    private final int maxKeysPerStep; // so that probes are answered in between
    private final TreeMap<StateKey, Boolean> candidates = new TreeMap<>(); // true for a tombstone
    private final TreeSet<StateKey> overlong = new TreeSet<>(); // the candidates with too many ended origins
    private final ArrayDeque<StateKey> sweep = new ArrayDeque<>(0); // those that the current sweep has yet to visit
    private Set<StateKey> oldest = new HashSet<>(); // candidates that are older than all others; never iterated
    private boolean hasOldestShrunk;
    private VersionVector stable = VersionVector.EMPTY;
    private int tombstones; // counted as they change, since every write reads it

    TombstoneCollector(StateStore store, int spareOrigins, Limits limits) {
        maxKeysPerStep = limits.get(Limit.KEYS_PER_SWEEP);
        this.store = store;
        this.spareOrigins = spareOrigins;
    }

    boolean isEmpty() {
        return candidates.isEmpty();
    }

    int tombstones() {
        return tombstones;
    }

    /** Updates the candidates after a key's entry changed. */
    void onChanged(StateKey key, Entry entry) {
        boolean isCandidate = isCollectable(entry);
        Boolean wasTombstone = isCandidate ? candidates.put(key, entry.isTombstone()) : candidates.remove(key);
        if (wasTombstone != null) hasOldestShrunk |= oldest.remove(key);
        if (Boolean.TRUE.equals(wasTombstone)) tombstones--;
        if (isCandidate && entry.isTombstone()) tombstones++;
        Invariant.check(
                tombstones >= 0 && tombstones <= candidates.size(), "every tombstone is a candidate for collection");
        VersionVector vector = entry.context();
        if (vector.size() > MAX_ENDED_ORIGINS
                && vector.filter(store.logs::hasEnded).size() > MAX_ENDED_ORIGINS
                && isCandidate) overlong.add(key);
        else if (!overlong.isEmpty()) overlong.remove(key);
    }

    /** Returns whether any of the oldest candidates has gone since the last call. Newer ones may come and go for ever. */
    boolean pollProgress() {
        boolean hasProgressed = hasOldestShrunk || oldest.isEmpty();
        hasOldestShrunk = false;
        if (oldest.isEmpty()) oldest = new HashSet<>(candidates.keySet());
        return hasProgressed;
    }

    private boolean isCollectable(Entry entry) {
        VersionVector vector = entry.context();
        int values = entry.siblings().size();
        if (vector.size() > (values == 0 ? 0 : values + spareOrigins)) return true;
        if (vector.size() == 1) return false; // its values need its only origin
        for (int i = 0; i < vector.size(); i++)
            if (store.logs.hasEnded(vector.origin(i)) && !entry.hasValueOf(vector.origin(i))) return true;
        return false;
    }

    /** Updates the candidates after the process of a shared origin may have ended or returned. */
    void updateEnded(Origin origin) {
        OriginLog ended = store.logs.updateEnded(origin);
        if (ended == null) return;
        for (Segment.Item item : store.itemsAfter(ended, 0)) onChanged(item.key(), item.requireEntry());
    }

    /**
     * Returns the versions that every member must have seen before the current candidates can be collected. Skips
     * entries that this store has not seen completely, so that they do not delay the others.
     */
    VersionVector requiredVersions(int maxOrigins) {
        VersionVector required = VersionVector.EMPTY;
        int sampled = 0;
        for (StateKey key : candidates.keySet()) {
            VersionVector vector = store.entryOf(key).context();
            if (!store.hasSeen(vector)) continue;
            if (Limit.ORIGINS_PER_COLLECTION.crossedIf(
                    required.size() + vector.size() > maxOrigins && required.size() > 0)) break;
            for (int i = 0; i < vector.size(); i++)
                required = required.with(vector.origin(i), store.visibleVersion(vector.origin(i)));
            if (++sampled == maxKeysPerStep) break; // a later round finds further origins
        }
        return required;
    }

    /** Starts a sweep of the candidates that these versions cover, and returns its first {@link #step}. */
    int collect(VersionVector versions) {
        stable = isSweeping() ? stable.join(versions) : versions;
        sweep.clear();
        sweep.addAll(candidates.keySet());
        return step();
    }

    boolean isSweeping() {
        return !sweep.isEmpty();
    }

    /** Continues the sweep. Returns the number of entries that it has collected. */
    int step() {
        List<StateKey> keys = new ArrayList<>();
        while (isSweeping() && !Limit.KEYS_PER_SWEEP.crossedIf(keys.size() >= maxKeysPerStep)) keys.add(sweep.remove());
        return collectMatching(keys, vector -> vector.isCoveredBy(stable::covers));
    }

    /**
     * Prunes vectors that list too many ended origins, without waiting for all members. They arise when a key is
     * written constantly or members churn. A node that has not seen them needs a full reconciliation.
     */
    int pruneLongVectors(Predicate<Origin> hasEnded) {
        if (!overlong.isEmpty()) CoverageProbe.LONG_VECTOR_PRUNED.hit();
        return collectMatching(
                List.copyOf(overlong), vector -> vector.filter(hasEnded).size() > MAX_ENDED_ORIGINS);
    }

    private int collectMatching(List<StateKey> keys, Predicate<VersionVector> filter) {
        int collected = 0;
        for (StateKey key : keys) {
            Entry before = store.entryOf(key);
            if (!candidates.containsKey(key) || !filter.test(before.context()) || !store.hasSeen(before.context()))
                continue;

            collected++;
            if (before.isTombstone()) CoverageProbe.TOMBSTONE_COLLECTED.hit();
            Entry after = before.withoutHistory();
            Invariant.check(after.hasSiblingsOf(before), "collection changes no value");
            store.collect(key, before, after);
        }
        return collected;
    }
}
