package dev.grapevine.node.state;

import dev.grapevine.MultiValueMap;
import dev.grapevine.state.StateKey;
import dev.grapevine.state.VersionVector;
import java.util.List;
import java.util.Objects;

/** The values of one key, with the causal context that they were read in. */
final class Siblings<V> implements MultiValueMap.Read<V> {
    private final StateKey key;
    private final List<V> values;
    private final VersionVector context;

    Siblings(StateKey key, List<V> values, VersionVector context) {
        this.key = key;
        this.values = List.copyOf(values);
        this.context = context;
    }

    @Override
    public List<V> values() {
        return values;
    }

    @Override
    public boolean hasSiblings() {
        return values.size() > 1;
    }

    /** Versions are counted across keys, so another key's context would supersede values that nobody has read. */
    static VersionVector contextOf(MultiValueMap.Read<?> read, StateKey key) {
        if (Objects.requireNonNull(read) instanceof Siblings<?> own
                && (own.context.equals(VersionVector.EMPTY) || own.key.equals(key))) return own.context;
        throw new IllegalArgumentException("context must come from get(\"" + key.name() + "\") of this map");
    }

    @Override
    public String toString() {
        return values.toString();
    }
}
