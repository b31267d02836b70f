package dev.grapevine.node.backing;

import dev.grapevine.BackingStore.Row;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.Sibling;
import dev.grapevine.state.StateKey;
import java.util.LinkedHashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The rows that wait for the store: the latest of each key, oldest first. Thread-safe. */
final class UnsavedRows {
    private final LinkedHashMap<StateKey, Row> rows = new LinkedHashMap<>();

    static Row rowOf(StateKey key, Sibling latest) {
        // An expired value stays a value, since only this node's clock may say so.
        return new Row(
                key.name(),
                latest.value().isDelete() ? null : latest.value().bytes(),
                latest.timestamp(),
                latest.value().isDelete() ? 0 : latest.deadlineMillis());
    }

    synchronized void add(StateKey key, Row row) {
        rows.merge(key, row, (earlier, later) -> later.timestamp() >= earlier.timestamp() ? later : earlier);
    }

    /** Removes the row of a key, unless it is later than this timestamp. */
    synchronized void onSaved(StateKey key, long timestamp) {
        rows.computeIfPresent(key, (same, row) -> row.timestamp() > timestamp ? row : null);
    }

    synchronized int size() {
        return rows.size();
    }

    /** Saves the keys that wait now. One that fails goes to the end, so that a row which the store refuses blocks no other. */
    void saveAll(StoreCalls store) throws Exception {
        for (StateKey key : keys()) {
            Row row = moveToEnd(key);
            if (row == null) continue;
            store.save(Namespaces.collectionOf(key), row);
            onSaved(key, row.timestamp());
        }
    }

    private synchronized List<StateKey> keys() {
        return List.copyOf(rows.keySet());
    }

    private synchronized @Nullable Row moveToEnd(StateKey key) {
        Row row = rows.get(key);
        if (row != null) rows.putLast(key, row);
        return row;
    }
}
