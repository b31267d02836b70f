package dev.grapevine.state;

import java.util.List;

/**
 * The state of an earlier process of this node.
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
        items.forEach(saved -> {
            store.replace(saved.key(), Entry.ABSENT, saved.merged());
            store.visible.changes.clear();
        });
        // Only now is it known which keys wait, since one entry may bring the bytes that another lacks.
        items.forEach(saved -> {
            if (store.pending.containsKey(saved.key())) store.visible.put(saved.key(), saved.visible());
        });
        store.visible.changes.clear();
        store.finishReconciliation(completed, collected);
    }
}
