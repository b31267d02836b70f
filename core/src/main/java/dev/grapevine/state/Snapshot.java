package dev.grapevine.state;

import java.util.List;

/**
 * The state of an earlier process of this node.
 *
 * @param items the entries, in any order
 * @param completed for each origin, the version up to which no update is missing
 * @param collected for each origin, the version up to which tombstones were collected
 */
record Snapshot(List<KeyedEntry> items, VersionVector completed, VersionVector collected) {

    /** Adds all entries to a store that has none of their keys, without publishing changes. */
    void fill(StateStore store) {
        items.forEach(saved -> {
            store.replace(saved.key(), Entry.ABSENT, saved.entry());
            store.visible.changes.clear();
        });

        store.finishReconciliation(completed, collected);
    }
}
