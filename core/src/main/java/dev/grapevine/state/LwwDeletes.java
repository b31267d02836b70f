package dev.grapevine.state;

import dev.grapevine.core.Limit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The deletes that are still needed as entries. In an LWW map a delete is a timestamped value, so that it wins against older writes
 * that arrive late, until a {@link Checkpoint} lists it in a sixteenth of the memory. Each replica then collects its entry like a
 * tombstone. An expired value leaves such a delete too ({@link Expiry}), also in node state, where nothing arrives late.
 */
final class LwwDeletes {
    private record Delete(StateKey key, long timestamp, long arrivedNanos) {}

    private final ReplicaContext context;
    private final StateStore store;
    // By the hash of the key, oldest first.
    private final LinkedHashMap<Long, Delete> shared = new LinkedHashMap<>();
    private final LinkedHashMap<Long, Delete> ownNodeState = new LinkedHashMap<>();

    LwwDeletes(ReplicaContext context) {
        this.context = context;
        store = context.store;
        store.forEach((key, entry) -> onReplaced(key, Entry.ABSENT, entry));
    }

    void onReplaced(StateKey key, Entry before, Entry after) {
        if (Checkpoint.isKey(key) && store.checkpoints.get(key) instanceof Checkpoint checkpoint && !shared.isEmpty())
            checkpoint.deletes().forEach(this::onListed);
        if (!before.isDelete() && !after.isDelete()) return;
        Map<Long, Delete> deletes = key.isShared() ? shared : ownNodeState;
        long hash = key.hash();
        if (before.isDelete()) deletes.remove(hash);
        if (!after.isDelete()) return;
        Sibling delete = after.latest();
        if (key.isShared() && store.checkpoints.lists(hash, delete)) store.collector.discard(key);
        else if (key.isShared() || key.owner().equals(context.nodeStateOrigin.node()))
            deletes.put(hash, new Delete(key, PackedDeletes.clamp(delete.timestamp()), context.nowNanos));
    }

    private void onListed(long hash, long timestamp) {
        Delete delete = shared.get(hash);
        if (delete == null || delete.timestamp > timestamp) return;
        shared.remove(hash);
        store.collector.discard(delete.key);
    }

    /** Returns the number of deletes in LWW maps that no checkpoint lists. */
    int size() {
        return shared.size();
    }

    /** Returns for how long the oldest of them has been here; 0 if there is none. */
    long longestWaitNanos() {
        return shared.isEmpty() ? 0 : context.nowNanos - shared.firstEntry().getValue().arrivedNanos;
    }

    /** Returns the oldest deletes in LWW maps that all members have had the time to see. */
    PackedDeletes oldest() {
        SortedMap<Long, Long> timestamps = new TreeMap<>();
        for (Map.Entry<Long, Delete> delete : oldest(shared))
            timestamps.put(delete.getKey(), delete.getValue().timestamp);
        return PackedDeletes.of(timestamps);
    }

    private List<Map.Entry<Long, Delete>> oldest(Map<Long, Delete> deletes) {
        List<Map.Entry<Long, Delete>> found = new ArrayList<>();
        for (Map.Entry<Long, Delete> delete : deletes.entrySet()) {
            if (context.nowNanos - delete.getValue().arrivedNanos < context.settings.collectNanos()
                    || context.limits.isReached(Limit.DELETES_PER_CHECKPOINT, found.size())) break;
            found.add(Map.entry(delete.getKey(), delete.getValue()));
        }
        return found;
    }

    /** Turns old deletes in this node's state into ordinary tombstones. Returns whether there may be more. */
    boolean removeFromNodeState() {
        List<Map.Entry<Long, Delete>> deletes = oldest(ownNodeState);
        for (Map.Entry<Long, Delete> delete : deletes)
            store.remove(context.nodeStateOrigin, delete.getValue().key, null);
        if (!deletes.isEmpty()) context.onLocalWrite(context.nodeStateOrigin);
        return !deletes.isEmpty();
    }
}
