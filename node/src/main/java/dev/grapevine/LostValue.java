package dev.grapevine;

import dev.grapevine.state.StateEvent;
import dev.grapevine.state.StateKey;

/**
 * A value whose bytes no reachable member has; see {@link ReplicatedState#onValueLost}.
 *
 * @param collection the name of the map or, for node state, of the node that owns it
 */
public record LostValue(String collection, String key, int sizeBytes) {
    static LostValue of(StateEvent.ValueLost event) {
        StateKey key = event.key();
        String collection = key.isShared() ? key.namespace().substring(1) : key.owner(); // without the type prefix
        return new LostValue(collection, key.name(), event.sizeBytes());
    }
}
