package dev.grapevine.state;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/**
 * The state of an earlier process of this node. Small entries, which are the majority, are bulk-loaded; the indexes
 * that only replication needs are built later ({@link FullReconciliation#onRestored}).
 *
 * @param items the entries, in any order
 * @param completed for each origin, the version up to which no update is missing
 * @param collected for each origin, the version up to which tombstones were collected
 */
record Snapshot(List<Saved> items, VersionVector completed, VersionVector collected) {
    /**
     * One key.
     *
     * @param merged the latest entry, with the bytes of large values where available
     * @param visible the same, or what readers see until the missing bytes arrive
     */
    record Saved(StateKey key, Entry merged, Entry visible) {}

    /** Adds all entries to a store that has none of their keys, without publishing changes. */
    void fill(StateStore store) {
        List<Saved> small = new ArrayList<>(items.size());
        List<Saved> large = new ArrayList<>();
        items.forEach(saved -> (saved.merged().isSmall() ? small : large).add(saved));
        Comparator<Saved> byKey = (first, second) -> first.key().compareTo(second.key()); // usually already sorted
        small.sort(byKey);
        large.sort(byKey);

        for (Saved saved : large) store.replace(saved.key(), Entry.ABSENT, saved.merged());
        for (Saved saved : large)
            if (store.pending.containsKey(saved.key())) store.visible.put(saved.key(), saved.visible());
        store.visible.changes.clear();
        store.finishReconciliation(completed, collected);
        if (small.isEmpty()) return;

        List<Map.Entry<StateKey, Entry>> loaded = new ArrayList<>(small.size());
        small.forEach(saved -> loaded.add(addSmall(store, saved.key(), saved.merged())));
        store.visible.fill(loaded);
        for (OriginLog log : store.logs.all()) store.logs.onLogChanged(log);
    }

    private static Map.Entry<StateKey, Entry> addSmall(StateStore store, StateKey key, Entry entry) {
        Map.Entry<StateKey, Entry> item = Map.entry(key, entry);
        store.largeValues.onReplaced(key, Entry.ABSENT, entry);
        VersionVector vector = entry.context();
        for (int i = 0; i < vector.size(); i++) store.logs.of(vector.origin(i)).add(item, vector.version(i));
        store.collector.onChanged(key, entry);
        if (!entry.hasValue()) store.listener.onReplaced(key, Entry.ABSENT, entry);
        return item;
    }
}
