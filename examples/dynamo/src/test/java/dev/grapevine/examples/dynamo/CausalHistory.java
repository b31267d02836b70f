package dev.grapevine.examples.dynamo;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The oracle for one key. It knows nothing of dots or vectors: every write has a value of its own, and its past is the
 * set of values that its client had read, with their pasts.
 */
final class CausalHistory {
    private final Map<Value, Set<Value>> pasts = new HashMap<>();

    void onWrite(Value value, List<Value> read) {
        pasts.put(value, closure(read));
    }

    /** Returns these writes and all that they have replaced. */
    Set<Value> closure(Collection<Value> values) {
        Set<Value> closure = new HashSet<>(values);
        for (Value value : values) {
            assertThat(pasts).as("values that were written").containsKey(value);
            closure.addAll(pasts.get(value));
        }
        return closure;
    }

    /** Returns those of the writes that none of the others has replaced: the concurrent ones. */
    Set<Value> latest(Collection<Value> values) {
        Set<Value> latest = new HashSet<>(values);
        for (Value value : values) latest.removeAll(pasts.get(value));
        return latest;
    }

    /** Fails unless the siblings are exactly the concurrent writes among themselves and those that must be known. */
    void check(String where, List<Value> siblings, Collection<Value> mustBeKnown) {
        Set<Value> known = closure(siblings);
        for (Value value : mustBeKnown)
            if (!known.contains(value)) throw new AssertionError(where + " has lost " + value + ": " + siblings);
        if (latest(siblings).size() != siblings.size())
            throw new AssertionError(where + " has siblings that are not concurrent: " + siblings);
    }
}
