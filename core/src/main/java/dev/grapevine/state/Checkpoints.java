package dev.grapevine.state;

import dev.grapevine.core.CoverageProbe;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The history that a replica remembers: the {@link Checkpoint}s after its {@link Horizon}. Deletes, retired origins and
 * missing updates are forgotten with their checkpoint, and in no other way.
 */
final class Checkpoints {
    Runnable onGapClosed = () -> {};
    private final OriginLogRegistry logs;
    private final NavigableMap<StateKey, Checkpoint> entries =
            new TreeMap<>(); // also those up to the horizon; oldest first
    private final NavigableMap<Long, Checkpoint> passed = new TreeMap<>(); // by id, as is the next
    private final NavigableMap<Long, Checkpoint> awaited = new TreeMap<>();
    // Unless the awaited ones have changed, none of them can be passed before one of these versions is complete.
    private final Map<Origin, Long> awaitedVersions = new TreeMap<>();
    private final NavigableSet<Long> inherited = new TreeSet<>();
    private final DeleteIndex deletes; // of all entries
    private volatile Horizon horizon = Horizon.NONE;
    private long newestDelete; // at least that of any remembered one
    private int retiredOrigins;
    private long passedCount;
    private boolean hasAwaitedChanged; // since the last update

    Checkpoints(OriginLogRegistry logs, long hashSecret) {
        this.logs = logs;
        deletes = new DeleteIndex(hashSecret);
    }

    /** Thread-safe. */
    Horizon horizon() {
        return horizon;
    }

    /** Returns the checkpoints that this replica has passed, by id. */
    NavigableMap<Long, Checkpoint> passed() {
        return Collections.unmodifiableNavigableMap(passed);
    }

    /** Notes what a peer had passed when this replica began to take its state. It holds nothing that was deleted before. */
    void inherit(List<Long> ids) {
        inherited.clear();
        inherited.addAll(ids);
    }

    /** Returns the {@linkplain #inherit inherited} checkpoints after the horizon, ascending. */
    List<Long> inherited() {
        return List.copyOf(inherited);
    }

    boolean hasPassed(long id) {
        return passed.containsKey(id) || id == horizon.checkpoint();
    }

    /** Returns how many checkpoints this replica has ever passed. */
    long passedCount() {
        return passedCount;
    }

    /** Like {@link #hasPassed}, for an id from a {@link Stamp}. */
    boolean hasPassedLowerHalf(int id) {
        if (id == (int) horizon.id()) return true;
        for (long own : passed.descendingKeySet()) if (id == (int) own) return true;
        return false;
    }

    /**
     * Returns whether this replica has what a peer with this newest checkpoint has. That alone may be of a branch that lists
     * little. So it must also have passed all that it has inherited or, as those may be lost, a later one of this cluster.
     */
    boolean hasCaughtUpWith(int newest) {
        return hasPassedLowerHalf(newest)
                && (passed.keySet().containsAll(inherited)
                        || passed.tailMap(inherited.last(), false).values().stream()
                                .anyMatch(later -> later.cluster() == horizon.cluster()));
    }

    /** Returns the checkpoints whose versions it has yet to complete. */
    Collection<Checkpoint> awaited() {
        return awaited.values();
    }

    /** Returns the id of the last checkpoint that it has passed, or else of its horizon. */
    long newest() {
        return passed.isEmpty() ? horizon.id() : passed.lastKey();
    }

    /** Returns the passed checkpoints that are no other's parent. */
    List<Long> heads() {
        Set<Long> heads = new TreeSet<>();
        if (horizon.hasForgotten()) heads.add(horizon.checkpoint());
        for (Checkpoint checkpoint : passed.values()) append(checkpoint, heads);
        return List.copyOf(heads);
    }

    /**
     * Returns the passed checkpoints that follow from all older ones, oldest first. Only these can become the horizon, also if
     * a peer proposes it: with any other, this replica would forget something that the peer may never have passed.
     */
    List<Checkpoint> cuts() {
        List<Checkpoint> cuts = new ArrayList<>();
        Set<Long> heads = new TreeSet<>();
        if (horizon.hasForgotten()) heads.add(horizon.checkpoint());
        for (Checkpoint checkpoint : passed.values()) {
            append(checkpoint, heads);
            if (heads.size() == 1) cuts.add(checkpoint);
        }
        return cuts;
    }

    private static void append(Checkpoint checkpoint, Set<Long> heads) {
        checkpoint.parents().forEach(heads::remove);
        heads.add(checkpoint.id());
    }

    /** Returns whether whoever has passed this checkpoint has also passed the horizon. */
    boolean followsHorizon(long id) {
        Set<Long> followers = new HashSet<>(Set.of(horizon.checkpoint())); // never iterated
        for (Checkpoint checkpoint : passed.values())
            if (!Collections.disjoint(checkpoint.parents(), followers)) followers.add(checkpoint.id());
        return followers.contains(id);
    }

    /** Returns the keys of the entries that are no longer needed. */
    List<StateKey> forgottenKeys() {
        return entries.values().stream()
                .filter(checkpoint -> checkpoint.id() <= horizon.checkpoint())
                .map(Checkpoint::key)
                .toList();
    }

    /** Returns the number of retired origins whose logs are kept for the checkpoints' sake. */
    int retiredOrigins() {
        return retiredOrigins;
    }

    /** Returns the timestamp of the key's last remembered delete if that is at least this one; otherwise 0. */
    long deletedSince(StateKey key, long timestamp) {
        if (timestamp > newestDelete) return 0;
        long last = deletes.timestampOf(key.hash());
        return last >= timestamp ? last : 0;
    }

    /** Returns the checkpoint of an entry; null if it has none. */
    @Nullable
    Checkpoint get(StateKey key) {
        return entries.get(key);
    }

    /** Returns whether a checkpoint that came before a delete lists it. */
    boolean lists(long hash, Sibling delete) {
        if (delete.timestamp() > newestDelete || entries.isEmpty()) return false;
        return deletes.timestampOf(hash) >= delete.timestamp();
    }

    /** Returns whether the passed checkpoints list the writes of all values of an entry. */
    boolean listsAll(Entry entry) {
        return entry.siblings().stream()
                .allMatch(value ->
                        logs.get(value.origin()) instanceof OriginLog log && log.checkpointed >= value.version());
    }

    void onReplaced(StateKey key, Entry before, Entry after) {
        if (!Checkpoint.isKey(key) || Purge.isKey(key) || after.hasSiblingsOf(before)) return;
        hasAwaitedChanged = true;
        if (entries.remove(key) instanceof Checkpoint removed) {
            deletes.remove(removed.id());
            awaited.remove(removed.id());
            if (passed.remove(removed.id()) != null) relist();
        }
        if (!(Checkpoint.of(key, after) instanceof Checkpoint added)) return;
        entries.put(key, added);
        deletes.add(added.id(), added.deletes());
        newestDelete = Math.max(newestDelete, added.deletes().newest());
        if (added.id() > horizon.checkpoint()) awaited.put(added.id(), added);
    }

    /** Passes the checkpoints that this replica has caught up with. Called after every input, also while a newcomer awaits them all. */
    void update() {
        if (awaited.isEmpty() || !hasAwaitedChanged && !hasAnyAwaitedVersion()) return;
        hasAwaitedChanged = false;
        awaitedVersions.clear();
        for (Iterator<Checkpoint> oldest = awaited.values().iterator(); oldest.hasNext(); ) {
            Checkpoint next = oldest.next();
            // A parent's entry is among the versions, so one that is missing then has been forgotten.
            if (next.parents().stream().anyMatch(awaited::containsKey)
                    || awaitIfIncomplete(next.completed())
                    || awaitIfIncomplete(next.retired())) continue;
            oldest.remove();
            passed.put(next.id(), next);
            passedCount++;
            list(next);
        }
    }

    private boolean hasAnyAwaitedVersion() {
        for (Map.Entry<Origin, Long> version : awaitedVersions.entrySet())
            if (logs.isCompleted(version.getKey(), version.getValue())) return true;
        return false;
    }

    /** Notes the first of these versions that is not complete. Returns whether there is one. */
    private boolean awaitIfIncomplete(VersionVector versions) {
        for (int i = 0; i < versions.size(); i++) {
            if (logs.isCompleted(versions.origin(i), versions.version(i))) continue;
            awaitedVersions.merge(versions.origin(i), versions.version(i), Math::min);
            return true;
        }
        return false;
    }

    private void list(Checkpoint checkpoint) {
        logs.onCheckpoint(checkpoint.id(), checkpoint.completed(), checkpoint.retired());
        retiredOrigins += checkpoint.retired().size();
    }

    /** Which logs are archived must follow from the passed checkpoints alone, or the replicas' digests would differ. */
    private void relist() {
        logs.unarchiveAll();
        retiredOrigins = 0;
        passed.values().forEach(this::list);
    }

    /** Takes another horizon, and forgets the checkpoints up to it. */
    void setHorizon(Horizon next) {
        horizon = next;
        inherited.headSet(next.checkpoint(), true).clear();
        awaited.headMap(next.checkpoint(), true).clear();
        hasAwaitedChanged = true;
        Map<Long, Checkpoint> before = passed.headMap(next.checkpoint(), true);
        if (before.isEmpty()) return;
        List<Checkpoint> forgotten = List.copyOf(before.values());
        before.clear();
        CoverageProbe.CHECKPOINT_FORGOTTEN.hit();
        for (Checkpoint checkpoint : forgotten) logs.closeGaps(checkpoint.gaps(), onGapClosed);
        for (Checkpoint checkpoint : forgotten)
            for (int i = 0; i < checkpoint.retired().size(); i++) {
                OriginLog log = logs.get(checkpoint.retired().origin(i));
                if (log != null && log.ended && log.isArchived() && !isListed(log.origin)) logs.drop(log.origin);
            }
        relist();
    }

    private boolean isListed(Origin origin) {
        return Stream.concat(passed.values().stream(), awaited.values().stream())
                .anyMatch(checkpoint -> checkpoint.lists(origin));
    }
}
