package dev.grapevine.state;

import java.util.List;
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
    private final TreeSet<StateKey> candidates = new TreeSet<>();

    TombstoneCollector(StateStore store, int spareOrigins) {
        this.store = store;
        this.spareOrigins = spareOrigins;
    }

    boolean isEmpty() {
        return candidates.isEmpty();
    }

    int tombstones() {
        return (int) candidates.stream()
                .filter(key -> store.entryOf(key).isTombstone())
                .count();
    }

    /** Updates the candidates after a key's entry changed. */
    void onChanged(StateKey key, Entry entry) {
        if (isCollectable(entry)) candidates.add(key);
        else if (!candidates.isEmpty()) candidates.remove(key);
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
        for (Segment.Item item : store.itemsAfter(ended, 0))
            if (isCollectable(item.requireEntry())) candidates.add(item.key());
    }

    /**
     * Returns the versions that every member must have seen before the current candidates can be collected. Skips
     * entries that this store has not seen completely, so that they do not delay the others.
     */
    VersionVector requiredVersions(int maxOrigins) {
        VersionVector required = VersionVector.EMPTY;
        for (StateKey key : candidates) {
            VersionVector vector = store.entryOf(key).context();
            if (!store.hasSeen(vector)) continue;
            if (required.size() + vector.size() > maxOrigins && required.size() > 0) break;
            required = required.join(vector);
        }
        return required;
    }

    /** Collects the candidates covered by {@code stable}, which every live member has seen. Returns their number. */
    int collect(VersionVector stable) {
        return collectMatching(vector -> vector.isCoveredBy(stable::covers));
    }

    /**
     * Prunes vectors that list too many ended origins, without waiting for all members. They arise when a key is
     * written constantly or members churn. A node that has not seen them needs a full reconciliation.
     */
    int pruneLongVectors(Predicate<Origin> hasEnded) {
        return collectMatching(vector ->
                vector.size() > MAX_ENDED_ORIGINS && vector.filter(hasEnded).size() > MAX_ENDED_ORIGINS);
    }

    private int collectMatching(Predicate<VersionVector> filter) {
        int collected = 0;
        for (StateKey key : List.copyOf(candidates)) {
            Entry before = store.entryOf(key);
            if (!filter.test(before.context()) || !store.hasSeen(before.context())) continue;

            collected++;
            store.collect(key, before, before.withoutHistory());
        }
        return collected;
    }
}
