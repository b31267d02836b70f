package dev.grapevine.state;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The keys that the responder of a {@link FullReconciliation} must send in the next round. One that has come and gone
 * unseen by the peer is left out, so their number is bounded by the size of the state and not by the rate of writes.
 */
final class ChangedKeys {
    private Map<StateKey, Boolean> keys = new LinkedHashMap<>(); // true for one that the peer cannot have from here

    /** @param isUnseen whether the key had no entry before this change, and is not about to be sent */
    void add(StateKey key, boolean isUnseen) {
        keys.putIfAbsent(key, isUnseen);
    }

    /** Notes that a key has no entry any more. */
    void onRemoved(StateKey key) {
        keys.remove(key, true);
    }

    /** Notes that the peer may have seen the keys so far. */
    void keepAll() {
        keys.replaceAll((key, isUnseen) -> false);
    }

    /** Removes and returns all keys. */
    List<StateKey> takeAll() {
        List<StateKey> all = List.copyOf(keys.keySet());
        keys = new LinkedHashMap<>();
        return all;
    }
}
