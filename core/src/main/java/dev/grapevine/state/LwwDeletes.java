package dev.grapevine.state;

import dev.grapevine.core.Limit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The deletes that are still entries. In an LWW map a delete is a timestamped value, so that it wins against older writes
 * that arrive late, until a {@link Checkpoint} takes it over in a sixteenth of the memory. An expired value leaves such a
 * delete too ({@link Expiry}), also in node state, where nothing arrives late.
 */
final class LwwDeletes {
    private final ReplicaContext context;
    // When each delete arrived, oldest first.
    private final LinkedHashMap<StateKey, Long> shared = new LinkedHashMap<>();
    private final LinkedHashMap<StateKey, Long> ownNodeState = new LinkedHashMap<>();

    LwwDeletes(ReplicaContext context) {
        this.context = context;
        context.store.forEach(this::onReplaced);
    }

    void onReplaced(StateKey key, Entry after) {
        Map<StateKey, Long> deletes = key.isShared() ? shared : ownNodeState;
        if (!deletes.isEmpty()) deletes.remove(key);
        if (after.isTombstone() || !after.latest().value().isDelete()) return;
        if (key.isShared() || key.owner().equals(context.nodeStateOrigin.node())) deletes.put(key, context.nowNanos);
    }

    /** Returns the number of deletes in LWW maps. */
    int size() {
        return shared.size();
    }

    /** Returns the oldest deletes in LWW maps that all members have had the time to see, with their timestamps. */
    Map<StateKey, Long> oldest() {
        Map<StateKey, Long> timestamps = new LinkedHashMap<>();
        for (StateKey key : oldest(shared))
            timestamps.put(key, context.store.entryOf(key).latest().timestamp());
        return timestamps;
    }

    private List<StateKey> oldest(Map<StateKey, Long> deletes) {
        List<StateKey> keys = new ArrayList<>();
        for (Map.Entry<StateKey, Long> delete : deletes.entrySet()) {
            if (context.nowNanos - delete.getValue() < context.settings.collectNanos()
                    || context.limits.isReached(Limit.DELETES_PER_CHECKPOINT, keys.size())) break;
            keys.add(delete.getKey());
        }
        return keys;
    }

    /** Turns old deletes in this node's state into ordinary tombstones. Returns whether there may be more. */
    boolean removeFromNodeState() {
        List<StateKey> keys = oldest(ownNodeState);
        for (StateKey key : keys) context.store.remove(context.nodeStateOrigin, key, null);
        if (!keys.isEmpty()) context.onLocalWrite(context.nodeStateOrigin);
        return !keys.isEmpty();
    }
}
