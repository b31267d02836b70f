package dev.grapevine.state;

import dev.grapevine.wire.Fields;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Loads the records that {@link StatePersister} wrote in an earlier process of this node.
 *
 * <p>This runs in a cold JVM, which compiles a method after a few hundred calls but a loop only after 60,000
 * iterations. So the long loops here and in {@link Snapshot#fill} all use {@link List#forEach}.
 */
final class StateLoader {
    private final List<KeyedEntry> entries = new ArrayList<>();
    private final Map<StateKey, Sibling> nodeState = new LinkedHashMap<>();
    private final List<StorageRecord> deletions = new ArrayList<>();
    private final Map<Origin, long[]> progress = new LinkedHashMap<>();
    private final String self;
    private KeyedEntry previous = new KeyedEntry(StateKey.PROTOTYPE, Entry.ABSENT);
    private boolean intact = true;
    private Horizon horizon = Horizon.NONE;
    private List<Long> inherited = List.of();

    StateLoader(String self) {
        this.self = self;
    }

    /** Adds a batch of records; {@code isIntact} is false if the storage has lost any. */
    void add(List<StorageRecord> records, boolean isIntact) {
        intact &= isIntact;
        records.forEach(this::add);
    }

    private void add(StorageRecord record) {
        byte[] value = record.value();
        try {
            if (value != null) add(record.key(), value);
        } catch (MalformedPacketException | IllegalArgumentException e) {
            intact = false;
        }
    }

    private void add(byte[] key, byte[] value) {
        switch (key.length == 0 ? 0 : key[0]) {
            case StorageCodec.ENTRY -> {
                previous = StorageCodec.entry(key, value, previous);

                entries.add(previous);
            }
            case StorageCodec.NODE_STATE, StorageCodec.EXPIRING_NODE_STATE ->
                nodeState.put(
                        StateKey.nodeState(self, StorageCodec.nodeStateName(key)),
                        StorageCodec.nodeState(key[0], value));
            case StorageCodec.PROGRESS -> progress.put(StorageCodec.origin(key), StorageCodec.progress(value));
            case StorageCodec.HORIZON -> {
                ByteBuffer bytes = ByteBuffer.wrap(value);
                horizon = Horizon.NONE.visitFields(Fields.reader(bytes));
                if (bytes.hasRemaining()) inherited = Checkpoint.visitIds(List.of(), Fields.reader(bytes));
            }
            default -> deletions.add(new StorageRecord(key, null));
        }
    }

    /**
     * Returns whether no record was lost or corrupt. Otherwise no origin counts as complete, which forces a full
     * reconciliation.
     */
    boolean isIntact() {
        return intact;
    }

    /** Returns deletes for the records of a later release, which would find them stale after the next upgrade. */
    List<StorageRecord> deletions() {
        return deletions;
    }

    Set<Origin> origins() {
        return progress.keySet();
    }

    /** Returns the shared entries. */
    Snapshot snapshot() {

        if (intact) entries.replaceAll(this::withoutForgottenOrigins);
        return new Snapshot(entries, vector(0), vector(1));
    }

    /** The disk keeps vectors that were pruned. An origin whose progress was deleted since would come back as a gap. */
    private KeyedEntry withoutForgottenOrigins(KeyedEntry saved) {
        Entry entry = saved.entry();
        if (entry.context().size() == 1 || entry.isTombstone()) return saved;
        VersionVector known =
                entry.context().filter(origin -> progress.containsKey(origin) || entry.hasValueOf(origin));
        return new KeyedEntry(saved.key(), new Entry(known, entry.siblings()));
    }

    private VersionVector vector(int index) {
        Map<Origin, Long> versions = new TreeMap<>();
        if (intact) progress.forEach((origin, versionPair) -> versions.put(origin, versionPair[index]));
        versions.values().removeIf(version -> version == 0);
        return VersionVector.of(versions);
    }

    /** Fills an empty store. The node state gets new versions from {@code localOrigin}. */
    void fill(StateStore store, Origin localOrigin) {
        Snapshot shared = snapshot();
        if (intact) store.checkpoints.inherit(inherited);
        store.checkpoints.setHorizon(horizon);
        shared.fill(store);
        new Snapshot(
                        store.renumberNodeState(localOrigin, new ArrayList<>(nodeState.entrySet())),
                        VersionVector.EMPTY,
                        VersionVector.EMPTY)
                .fill(store);
    }
}
