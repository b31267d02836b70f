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
    private final TreeSet<StateKey> keys = new TreeSet<>();

    TombstoneCollector(StateStore store, int spareOrigins) {
        this.store = store;
        this.spareOrigins = spareOrigins;
    }

    boolean isEmpty() {
        return keys.isEmpty();
    }

    int tombstones() {
        return (int) keys.stream().filter(key -> store.known(key).isTombstone()).count();
    }

    /** Updates the candidates after a key's entry changed. */
    void onChanged(StateKey key, Entry known) {
        if (isCollectable(known)) keys.add(key);
        else if (!keys.isEmpty()) keys.remove(key);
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

    /** Updates the candidates after a membership change; see {@link OriginLogRegistry#updateEnded}. */
    void onMembersChanged(ReplicaMembers members) {
        for (OriginLog log :
                store.logs.updateEnded(members.writers(), origin -> origin.shared() && members.hasEnded(origin)))
            for (StateKey key : log.keys()) if (isCollectable(store.known(key))) keys.add(key);
    }

    /**
     * Returns the versions that every member must have seen before the current candidates can be collected. Skips
     * entries that this store has not seen completely, so that they do not delay the others.
     */
    VersionVector cut(int maxOrigins) {
        VersionVector cut = VersionVector.EMPTY;
        for (StateKey key : keys) {
            VersionVector vector = store.known(key).context();
            if (!store.hasSeen(vector)) continue;
            if (cut.size() + vector.size() > maxOrigins && cut.size() > 0) break;
            cut = cut.join(vector);
        }
        return cut;
    }

    /** Collects the candidates within {@code cut}, which every member in the view has seen. Returns their number. */
    int collect(VersionVector cut) {
        return collectMatching(vector -> vector.isCoveredBy(cut::covers));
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
        for (StateKey key : List.copyOf(keys)) {
            Entry before = store.known(key);
            if (!filter.test(before.context()) || !store.hasSeen(before.context())) continue;
            if (store.pending.containsKey(key) && !before.isTombstone()) continue;
            collected++;
            store.collect(key, before, before.withoutHistory());
        }
        return collected;
    }
}
