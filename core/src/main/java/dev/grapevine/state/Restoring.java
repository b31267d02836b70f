package dev.grapevine.state;

import dev.grapevine.state.Snapshot.Saved;
import dev.grapevine.transfer.ContentId;
import dev.grapevine.wire.MalformedPacketException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Collects the pieces of state that {@link Keeping} stored for an earlier process of this node.
 *
 * <p>A node reads them when its JVM is cold. The JVM compiles a method after a few hundred calls, but a loop only after
 * 60,000 rounds. So all long loops here and in {@link Snapshot#fill} are the same one, {@link List#forEach}.
 */
final class Restoring {
    private final List<Saved> entries = new ArrayList<>();
    private final List<Map.Entry<StateKey, Value>> facts = new ArrayList<>();
    private final Map<ContentId, byte[]> contents = new LinkedHashMap<>();
    private final Map<Origin, long[]> progress = new LinkedHashMap<>();
    private final String self;
    private Saved last = new Saved(StateKey.EXAMPLE, Entry.ABSENT, Entry.ABSENT);
    private boolean whole = true;
    private boolean isFilled = true; // no entry lacks the bytes of a large value

    Restoring(String self) {
        this.self = self;
    }

    /** @param isWhole whether the disk has lost nothing */
    void add(List<StorageRecord> items, boolean isWhole) {
        whole &= isWhole;
        items.forEach(this::add);
    }

    private void add(StorageRecord item) {
        byte[] value = item.value();
        try {
            if (value != null) add(item.key(), value);
        } catch (MalformedPacketException | IllegalArgumentException e) {
            whole = false;
        }
    }

    private void add(byte[] key, byte[] value) {
        switch (key.length == 0 ? 0 : key[0]) {
            case KeptCodec.ENTRY -> {
                last = KeptCodec.entry(key, value, last);
                isFilled &= last.known().isWhole();
                entries.add(last);
            }
            case KeptCodec.FACT -> facts.add(Map.entry(StateKey.nodeState(self, KeptCodec.fact(key)), Value.of(value)));
            case KeptCodec.CONTENT -> contents.put(KeptCodec.content(key), value);
            case KeptCodec.PROGRESS -> progress.put(KeptCodec.origin(key), KeptCodec.progress(value));
            default -> whole = false;
        }
    }

    /**
     * Whether nothing is missing. Otherwise no origin counts as complete, and this node compares all entries with
     * others.
     */
    boolean isWhole() {
        return whole;
    }

    Set<ContentId> contents() {
        return contents.keySet();
    }

    Set<Origin> origins() {
        return progress.keySet();
    }

    /** The shared entries. */
    Snapshot snapshot() {
        if (!isFilled)
            entries.replaceAll(each -> {
                Entry known = each.known().filled(id -> Value.stored(id, contents.get(id)));
                return new Saved(each.key(), known, known.isWhole() ? known : each.shown());
            });
        return new Snapshot(entries, vector(0), vector(1));
    }

    private VersionVector vector(int index) {
        Map<Origin, Long> versions = new TreeMap<>();
        if (whole) progress.forEach((origin, all) -> versions.put(origin, all[index]));
        versions.values().removeIf(version -> version == 0);
        return VersionVector.of(versions);
    }

    /** Fills an empty store. This node's own facts get new versions of {@code own}. */
    void fill(StateStore store, Origin own) {
        for (Origin each : origins()) store.logs.of(each); // the oldest first
        snapshot().fill(store);
        new Snapshot(store.numberAnew(own, facts), VersionVector.EMPTY, VersionVector.EMPTY).fill(store);
    }
}
