package dev.grapevine.state;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/**
 * What an earlier process of this node knew. Most entries are small. They enter a new store all at once, and what only
 * other nodes need of them is prepared later ({@link Repairs#restored}).
 *
 * @param items known entries, in any order
 * @param completed how far each origin was complete
 * @param collected how far removals were forgotten
 */
record Snapshot(List<Saved> items, VersionVector completed, VersionVector collected) {
    /**
     * One key.
     *
     * @param known with the bytes of large values, as far as they are here
     * @param shown the same, or what is visible until the missing bytes are here
     */
    record Saved(StateKey key, Entry known, Entry shown) {}

    /** Adds all entries to a store that has none of their keys. Nobody saw an earlier state, so it is no change. */
    void fill(StateStore store) {
        List<Saved> small = new ArrayList<>(items.size());
        List<Saved> large = new ArrayList<>();
        items.forEach(each -> (each.known().isSmall() ? small : large).add(each));
        Comparator<Saved> byKey = (one, other) -> one.key().compareTo(other.key()); // mostly they are in order
        small.sort(byKey);
        large.sort(byKey);

        for (Saved each : large) store.replace(each.key(), Entry.ABSENT, each.known());
        for (Saved each : large) if (store.pending.containsKey(each.key())) store.shown.put(each.key(), each.shown());
        store.shown.changes.clear();
        store.resetDone(completed, collected);
        if (small.isEmpty()) return;

        List<Map.Entry<StateKey, Entry>> visible = new ArrayList<>(small.size());
        small.forEach(each -> visible.add(addSmall(store, each.key(), each.known())));
        store.shown.fill(visible);
        for (OriginLog log : store.logs.all()) store.logs.changed(log);
    }

    private static Map.Entry<StateKey, Entry> addSmall(StateStore store, StateKey key, Entry entry) {
        Map.Entry<StateKey, Entry> item = Map.entry(key, entry);
        store.contents.replaced(key, Entry.ABSENT, entry);
        VersionVector past = entry.context();
        for (int i = 0; i < past.size(); i++) store.logs.of(past.origin(i)).add(item, past.version(i));
        store.garbage.changed(key, entry);
        if (!entry.hasValue()) store.watcher.replaced(key, Entry.ABSENT, entry);
        return item;
    }
}
