package dev.grapevine.node.backing;

import dev.grapevine.BackingStore.Row;
import dev.grapevine.RejectedException;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.node.state.Replica;
import dev.grapevine.state.Entry;
import dev.grapevine.state.LocalWrite;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.Sibling;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.StateKey;
import dev.grapevine.state.StateStore;
import dev.grapevine.state.WriteOutcome;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Merges a map with its rows in the store, in both directions, by their timestamps. Absence on one side deletes nothing on the
 * other. It blocks.
 *
 * @param retentionMillis for how long the store keeps the rows of deleted and expired keys
 */
record MapReconciler(Replica replica, StoreCalls store, UnsavedRows unsaved, long retentionMillis) {
    private static final int BATCH_ROWS = 500;

    /**
     * @param ahead the rows that are newer than what the replica has
     * @param outdated the keys that the cluster has loaded or written once, and has deleted too long ago to remember that
     */
    record Differences(List<Row> ahead, List<String> outdated) {}

    /**
     * Adds the keys in which the store is behind to the unsaved rows, and returns the other differences.
     *
     * @param reconciledTimestamp see {@link ReconciliationTurns#lastTimestamp}
     */
    Differences compare(String map, List<Row> rows, long reconciledTimestamp) {
        long nowMillis = replica.driver().epochMillis();
        long forgottenMillis = nowMillis - replica.machine().maxSeparationMillis(nowMillis);
        String namespace = Namespaces.lwwMap(map);
        Map<StateKey, Sibling> own = new TreeMap<>();
        Namespaces.forEachEntry(replica.store(), namespace, (key, entry) -> {
            if (!entry.isTombstone()) own.put(key, entry.latest());
        });
        List<Row> ahead = new ArrayList<>();
        List<Row> unknown = new ArrayList<>();
        for (Row row : rows) {
            StateKey key = StateKey.shared(namespace, row.key());
            Sibling latest = own.remove(key);
            if (latest == null) {
                // A delete is needed too, so that the next write of its key gets a higher timestamp whatever the
                // clocks.
                if (isLive(row) || millisOf(row) > forgottenMillis) unknown.add(row);
            } else if (latest.timestamp() < row.timestamp()) ahead.add(row);
            else if (latest.timestamp() > row.timestamp() || winsTie(latest, row))
                unsaved.add(key, UnsavedRows.rowOf(key, latest));
        }
        own.forEach((key, latest) -> unsaved.add(key, UnsavedRows.rowOf(key, latest)));
        List<String> outdated = new ArrayList<>();
        // After a cold start most rows are old, and the news that a peer has loaded them may overtake them.
        long outdatedBefore = replica.machine().hasForgotten() ? reconciledTimestamp : 0;
        for (List<Row> batch : batches(unknown))
            for (Row row : withoutDeleted(namespace, batch)) {
                if (millisOf(row) <= forgottenMillis && row.timestamp() < outdatedBefore) outdated.add(row.key());
                else ahead.add(row);
            }
        return new Differences(ahead, outdated);
    }

    /** Returns whether the replica has writes that the store lacks, and saves none. Without entries it does not need the store. */
    boolean isAheadOfStore(String map) throws Exception {
        List<StateKey> keys = new ArrayList<>();
        Namespaces.forEachEntry(replica.store(), Namespaces.lwwMap(map), (key, entry) -> keys.add(key));
        if (keys.isEmpty()) return false;
        UnsavedRows lacking = new UnsavedRows();
        new MapReconciler(replica, store, lacking, retentionMillis).compare(map, store.load(map), 0);
        return lacking.size() > 0;
    }

    private static long millisOf(Row row) {
        return row.timestamp() >>> 16;
    }

    /** Two writers can draw the same timestamp. The cluster has chosen one of them, and the store follows. */
    private static boolean winsTie(Sibling latest, Row row) {
        if (latest.deadlineMillis() != 0 && !latest.isLive()) return false;
        byte[] value = latest.isLive() ? latest.value().bytes() : null;
        return !Arrays.equals(value, row.value()) || latest.deadlineMillis() != row.deadlineMillis();
    }

    /** A key that the replica lacks may be one whose delete never reached the store. */
    private List<Row> withoutDeleted(String namespace, List<Row> rows) {
        StateStore entries = replica.store();
        List<Long> deleted = replica.driver()
                .read(() -> rows.stream()
                        .map(row -> {
                            StateKey key = StateKey.shared(namespace, row.key());
                            Entry entry = entries.get(key);
                            return entry == null || entry.isTombstone()
                                    ? entries.lastWriteSince(key, row.timestamp())
                                    : 0;
                        })
                        .toList());
        List<Row> remaining = new ArrayList<>();
        for (int i = 0; i < rows.size(); i++) {
            Row row = rows.get(i);
            if (deleted.get(i) == 0) remaining.add(row);
            else if (isLive(row))
                unsaved.add(StateKey.shared(namespace, row.key()), new Row(row.key(), null, deleted.get(i), 0));
        }
        return remaining;
    }

    /** Writes rows to the replica, with their timestamps. */
    void load(String map, List<Row> rows) {
        String namespace = Namespaces.lwwMap(map);
        for (List<Row> batch : batches(rows)) {
            List<StateCommand.Update> updates = new ArrayList<>();
            for (Row row : batch)
                updates.add(new StateCommand.Load(
                        StateKey.shared(namespace, row.key()), row.value(), row.timestamp(), row.deadlineMillis()));
            var all = (WriteOutcome.All)
                    replica.driver().command(new StateCommand.Batch(updates)).join();
            replica.driver().read(() -> true); // the changes are published after the completion
            for (int i = 0; i < batch.size(); i++) {
                if (all.outcomes().get(i) instanceof WriteOutcome.Rejected(RejectionReason reason, String message))
                    throw new RejectedException(
                            reason, "cannot load " + map + "/" + batch.get(i).key() + ": " + message);
                if (all.outcomes().get(i) instanceof LocalWrite write && write.version() > 0)
                    unsaved.onSaved(write.key(), batch.get(i).timestamp());
            }
        }
    }

    /** Removes the rows that have had no value for longer than the retention. */
    void purge(String map, List<Row> rows) throws Exception {
        long beforeMillis = replica.driver().epochMillis() - retentionMillis;
        for (Row row : rows) {
            long endMillis = row.value() == null ? millisOf(row) : row.deadlineMillis();
            if (endMillis == 0 || endMillis >= beforeMillis) continue;
            Entry entry = replica.store().get(StateKey.shared(Namespaces.lwwMap(map), row.key()));
            if (entry == null || entry.isTombstone()) store.remove(map, row);
        }
    }

    private boolean isLive(Row row) {
        return row.value() != null
                && (row.deadlineMillis() == 0
                        || row.deadlineMillis() > replica.driver().epochMillis());
    }

    private static List<List<Row>> batches(List<Row> rows) {
        List<List<Row>> batches = new ArrayList<>();
        for (int from = 0; from < rows.size(); from += BATCH_ROWS)
            batches.add(rows.subList(from, Math.min(rows.size(), from + BATCH_ROWS)));
        return batches;
    }
}
