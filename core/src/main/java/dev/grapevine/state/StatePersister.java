package dev.grapevine.state;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Collects the state changes to persist: all shared entries and this node's own node state. The cost of a change does
 * not depend on the size of the state, because each origin's progress is a separate record.
 */
final class StatePersister {
    /** An origin's progress as the disk has it. */
    private record Stored(long complete, long collected) {
        static final Stored NONE = new Stored(0, 0);
        static final Stored OUTDATED = new Stored(-1, 0);

        static Stored of(OriginLog log) {
            return new Stored(log.complete, log.collected);
        }
    }

    private final StateStore store;
    private final Map<Origin, Stored> stored = new HashMap<>(); // never iterated
    private final String self;
    private final TreeSet<StateKey> changed = new TreeSet<>();
    private final Set<StateKey> hadDeadline = new HashSet<>(); // changed node state; never iterated
    private final Set<OriginLog> dirtyLogs = new LinkedHashSet<>(); // possibly not persisted yet
    private final List<StorageRecord> pending = new ArrayList<>();
    private Horizon storedHorizon = Horizon.NONE;

    StatePersister(StateStore store, String self) {
        this.store = store;
        this.self = self;
        store.logs.setListeners(dirtyLogs::add, this::onDropped);
    }

    private void onDropped(Origin origin) {
        dirtyLogs.removeIf(log -> log.origin.equals(origin));
        stored.remove(origin);
        pending.add(new StorageRecord(StorageCodec.key(origin), null));
    }

    private StorageRecord horizon() {
        Horizon horizon = store.checkpoints.horizon();
        List<Long> inherited = store.checkpoints.inherited();
        return StorageCodec.singleton(StorageCodec.HORIZON, out -> {
            horizon.visitFields(out);
            if (!inherited.isEmpty()) Checkpoint.visitIds(inherited, out);
        });
    }

    void onReplaced(StateKey key, Entry before, Entry after) {
        // Pruning a version vector needs no write: the disk may keep the longer one.
        if (after.hasSiblingsOf(before)
                && !after.isTombstone()
                && after.context().size() < before.context().size()) return;

        if (!isPersistent(key)) return;
        changed.add(key);
        if (!key.isShared() && before.hasDeadline()) hadDeadline.add(key);
    }

    /** Records what was loaded from disk, so that it is not written again. */
    void onRestored(StateLoader loader) {
        storedHorizon = store.checkpoints.horizon();
        pending.addAll(loader.deletions());
        for (Origin origin : loader.origins()) {
            OriginLog log = store.logs.of(origin);
            if (loader.isIntact()) stored.put(origin, Stored.of(log));
            else {
                stored.put(origin, Stored.OUTDATED); // the persisted progress is too high
                store.logs.onLogChanged(log);
            }
        }
    }

    /** Returns the changes since the last call; null if there are none. */
    StateEvent.@Nullable Persist pollChanges() {
        List<StorageRecord> records = new ArrayList<>(pending);
        pending.clear();

        for (StateKey key : changed) {
            Entry merged = store.entryOf(key);
            records.add(recordOf(key, merged));
            if (key.isShared()) continue;
            // A name has only one of the two types of record.
            if (isExpiring(merged)) records.add(new StorageRecord(StorageCodec.key(key), null));
            else if (hadDeadline.contains(key))
                records.add(new StorageRecord(StorageCodec.nodeStateKey(StorageCodec.EXPIRING_NODE_STATE, key), null));
        }
        hadDeadline.clear();
        dirtyLogs.removeIf(log -> {
            // An origin that an entry lists needs a record even without progress, or it would pass for forgotten.
            Stored before = stored.getOrDefault(log.origin, log.lastVersion() > 0 ? Stored.OUTDATED : Stored.NONE);
            if (!log.origin.shared() || before.equals(Stored.of(log))) return true;
            // The disk keeps the unpruned vectors until one of their entries changes.
            if (before.complete == log.complete && changed.isEmpty()) return false;
            stored.put(log.origin, Stored.of(log));
            records.add(new StorageRecord(StorageCodec.key(log.origin), StorageCodec.progress(log)));
            return true;
        });
        changed.clear();
        if (!storedHorizon.equals(store.checkpoints.horizon())) records.add(horizon());
        storedHorizon = store.checkpoints.horizon();
        return records.isEmpty() ? null : new StateEvent.Persist(records);
    }

    /** Returns a full snapshot of the records. Another thread may consume the stream, which does the encoding. */
    Stream<StorageRecord> snapshot() {
        List<StorageRecord> others = new ArrayList<>(List.of(horizon()));

        for (OriginLog log : store.logs.all())
            if (log.origin.shared() && (log.complete > 0 || log.lastVersion() > 0))
                others.add(new StorageRecord(StorageCodec.key(log.origin), StorageCodec.progress(log)));

        Stream<StorageRecord> entries = store.visible
                .table
                .snapshot()
                .filter(row -> isPersistent(row.key()))
                .map(row -> recordOf(row.key(), row.entry()));
        return Stream.concat(entries, others.stream());
    }

    private boolean isPersistent(StateKey key) {
        return key.isShared() || key.owner().equals(self) && !Namespaces.isAnnouncement(key);
    }

    private static boolean isExpiring(Entry nodeState) {
        return nodeState.hasDeadline() && nodeState.hasValue();
    }

    private static StorageRecord recordOf(StateKey key, Entry merged) {
        if (!key.isShared() && isExpiring(merged))
            return new StorageRecord(
                    StorageCodec.nodeStateKey(StorageCodec.EXPIRING_NODE_STATE, key),
                    StorageCodec.expiringValue(merged.latest()));
        byte[] value = null;
        if (key.isShared() && !merged.isAbsent()) value = StorageCodec.value(new KeyedEntry(key, merged));
        else if (!key.isShared() && merged.hasValue())
            value = merged.latest().value().bytes();
        return new StorageRecord(StorageCodec.key(key), value);
    }
}
