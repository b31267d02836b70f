package dev.grapevine.state;

import dev.grapevine.core.CoverageProbe;
import dev.grapevine.core.Limit;
import dev.grapevine.core.Limits;
import dev.grapevine.internal.Invariant;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Tracks candidates for garbage collection: tombstones, entries that are {@linkplain #discard no longer needed}, and entries whose version
 * vector is too long or lists old generations. Each waits under one version of its vector, so a sweep visits only what is due.
 */
final class TombstoneCollector {
    static final int SPARE_ORIGINS = 2; // extra origins in a vector that are not worth collecting
    private static final int MAX_ENDED_ORIGINS =
            2; // ended origins that a vector may list before it is pruned without waiting for all members

    /**
     * @param isGarbage whether the whole entry goes, and not only a part of its vector
     * @param sequence counts the candidates that have been added
     * @param origin with {@code version}, the update that it waits for
     */
    private record Candidate(long rowId, boolean isGarbage, long sequence, Origin origin, long version)
            implements Comparable<Candidate> {
        @Override
        public int compareTo(Candidate other) {
            return version == other.version
                    ? Long.compare(sequence, other.sequence)
                    : Long.compare(version, other.version);
        }
    }

    private final StateStore store;
    private final int spareOrigins;
    private final int maxKeysPerStep; // so that probes are answered in between
    private final Map<Long, Candidate> byRow = new HashMap<>(); // never iterated
    private final TreeMap<Origin, TreeSet<Candidate>> byOrigin = new TreeMap<>(); // none is empty
    private final TreeSet<StateKey> overlong = new TreeSet<>(); // the candidates with too many ended origins
    private final ArrayDeque<Origin> sweep = new ArrayDeque<>(0); // those that the current sweep has yet to visit
    private VersionVector stable = VersionVector.EMPTY;
    private long lastSequence;
    private long oldestSequence; // the candidates up to it are the oldest
    private int oldest; // their number
    private boolean hasOldestShrunk;
    private int tombstones; // counted as they change, since every write reads it

    TombstoneCollector(StateStore store, int spareOrigins, Limits limits) {
        maxKeysPerStep = limits.get(Limit.KEYS_PER_SWEEP);
        this.store = store;
        this.spareOrigins = spareOrigins;
    }

    boolean isEmpty() {
        return byRow.isEmpty();
    }

    int tombstones() {
        return tombstones;
    }

    /** Updates the candidates after a key's entry changed. */
    void onChanged(long rowId, StateKey key, Entry entry) {
        update(rowId, key, entry.context(), isCollectable(entry), entry.isTombstone());
    }

    /** Lets an entry be collected like a tombstone, unless it changes first. Every replica comes to this by itself. */
    void discard(StateKey key) {
        long rowId = store.visible.table.reserve(key);
        update(rowId, key, store.visible.table.entry(rowId).context(), true, true);
    }

    private void update(long rowId, StateKey key, VersionVector vector, boolean isCandidate, boolean isGarbage) {
        if (!byRow.isEmpty() && byRow.remove(rowId) instanceof Candidate old) {
            unfile(old);
            if (old.isGarbage) tombstones--;
            if (old.sequence <= oldestSequence) {
                oldest--;
                hasOldestShrunk = true;
            }
        }
        if (isCandidate) {
            file(new Candidate(rowId, isGarbage, ++lastSequence, vector.origin(0), vector.version(0)));
            if (isGarbage) tombstones++;
        }
        Invariant.check(tombstones >= 0 && tombstones <= byRow.size(), "every tombstone is a candidate for collection");
        if (vector.size() > MAX_ENDED_ORIGINS
                && vector.filter(store.logs::hasEnded).size() > MAX_ENDED_ORIGINS
                && isCandidate) overlong.add(key);
        else if (!overlong.isEmpty()) overlong.remove(key);
    }

    private void file(Candidate candidate) {
        byRow.put(candidate.rowId, candidate);
        byOrigin.computeIfAbsent(candidate.origin, absent -> new TreeSet<>()).add(candidate);
    }

    private void unfile(Candidate candidate) {
        TreeSet<Candidate> waiting = Objects.requireNonNull(byOrigin.get(candidate.origin));
        waiting.remove(candidate);
        if (waiting.isEmpty()) byOrigin.remove(candidate.origin);
    }

    /** Returns whether any of the oldest candidates has gone since the last call. Newer ones may come and go for ever. */
    boolean pollProgress() {
        boolean hasProgressed = hasOldestShrunk || oldest == 0;
        hasOldestShrunk = false;
        if (oldest == 0) {
            oldest = byRow.size();
            oldestSequence = lastSequence;
        }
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
        for (VersionIndex.Cursor slot = ended.slotsAfter(0); slot.next(); ) {
            long rowId = slot.rowId();
            Entry entry = store.visible.table.entry(rowId);
            boolean isGarbage = byRow.get(rowId) instanceof Candidate candidate && candidate.isGarbage;
            update(
                    rowId,
                    store.visible.table.key(rowId),
                    entry.context(),
                    isGarbage || isCollectable(entry),
                    isGarbage);
        }
    }

    /**
     * Returns the versions that every member must have seen before the current candidates can be collected. Skips those that
     * wait for an update which this store has not completed, so that they do not delay the others.
     */
    VersionVector requiredVersions(int maxOrigins) {
        VersionVector required = VersionVector.EMPTY;
        int samples = Math.ceilDiv(
                maxKeysPerStep, Math.clamp(byOrigin.size(), 1, maxOrigins)); // a later round finds further origins
        for (TreeSet<Candidate> waiting : byOrigin.values()) {
            int sampled = 0;
            for (Candidate candidate : waiting) {
                if (sampled++ == samples || !store.isCompleted(candidate.origin, candidate.version)) break;
                VersionVector vector =
                        store.visible.table.entry(candidate.rowId).context();
                if (!store.hasSeen(vector)) vector = VersionVector.of(candidate.origin, candidate.version);
                if (Limit.ORIGINS_PER_COLLECTION.crossedIf(
                        required.size() + vector.size() > maxOrigins && required.size() > 0)) return required;
                for (int i = 0; i < vector.size(); i++)
                    required = required.with(vector.origin(i), store.visibleVersion(vector.origin(i)));
            }
        }
        return required;
    }

    /** Starts a sweep of the candidates that these versions cover, and returns its first {@link #step}. */
    int collect(VersionVector versions) {
        stable = isSweeping() ? stable.join(versions) : versions;
        sweep.clear();
        for (int i = 0; i < stable.size(); i++) sweep.add(stable.origin(i));
        return step();
    }

    boolean isSweeping() {
        return !sweep.isEmpty();
    }

    private boolean isStable(Origin origin, long version) {
        return stable.covers(origin, version) && store.isCompleted(origin, version);
    }

    /** Continues the sweep. Returns the number of entries that it has collected. */
    int step() {
        int collected = 0;
        for (int visited = 0; isSweeping(); ) {
            TreeSet<Candidate> waiting = byOrigin.get(sweep.element());
            Candidate first = waiting == null ? null : waiting.first();
            if (first == null || !isStable(first.origin, first.version)) sweep.remove();
            else if (Limit.KEYS_PER_SWEEP.crossedIf(visited++ == maxKeysPerStep)) break;
            else if (collectIfStable(first)) collected++;
        }
        return collected;
    }

    /** Otherwise the candidate waits for the next update that it needs. */
    private boolean collectIfStable(Candidate candidate) {
        Entry entry = store.visible.table.entry(candidate.rowId);
        VersionVector vector = entry.context();
        for (int i = 0; i < vector.size(); i++) {
            if (isStable(vector.origin(i), vector.version(i))) continue;
            unfile(candidate);
            file(new Candidate(
                    candidate.rowId, candidate.isGarbage, candidate.sequence, vector.origin(i), vector.version(i)));
            return false;
        }
        collect(candidate, entry);
        return true;
    }

    /**
     * Prunes vectors that list too many ended origins, without waiting for all members. They arise when a key is
     * written constantly or members churn. A node that has not seen them needs a full reconciliation.
     */
    int pruneLongVectors(Predicate<Origin> hasEnded) {
        if (overlong.isEmpty()) return 0;
        CoverageProbe.LONG_VECTOR_PRUNED.hit();
        int collected = 0;
        for (StateKey key : List.copyOf(overlong)) {
            Entry entry = store.entryOf(key);
            if (entry.context().filter(hasEnded).size() <= MAX_ENDED_ORIGINS || !store.hasSeen(entry.context()))
                continue;
            collect(Objects.requireNonNull(byRow.get(store.visible.table.reserve(key))), entry);
            collected++;
        }
        return collected;
    }

    private void collect(Candidate candidate, Entry before) {
        StateKey key = store.visible.table.key(candidate.rowId);
        if (candidate.isGarbage) CoverageProbe.TOMBSTONE_COLLECTED.hit();
        Entry after = candidate.isGarbage ? Entry.ABSENT : before.withoutHistory();
        Invariant.check(after.hasLiveSiblingsOf(before) || Purge.isKey(key), "collection changes no value");
        store.collect(candidate.rowId, key, before, after);
    }
}
