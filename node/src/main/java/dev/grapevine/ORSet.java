package dev.grapevine;

import dev.grapevine.state.Entry;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.StateKey;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A replicated observed-remove set (OR-Set), a CRDT that any node may change. A remove covers only the adds that its
 * replica has seen, so an add wins against a concurrent remove.
 * <pre>{@code
 * node.state().set("drained").add("rack-7");
 * }</pre>
 */
public final class ORSet {
    private static final byte[] NO_VALUE = new byte[0]; // elements have no value

    /** An element was added to the set or removed from it. */
    public record Change(String element, boolean present) {}

    private final Replica replica;
    private final String namespace;
    private final Function<String, Optional<byte[]>> reader;

    ORSet(Replica replica, String name) {
        this.replica = replica;
        this.namespace = Namespaces.set(name);
        this.reader = replica.reader("", namespace);
    }

    /** Returns whether the local replica contains the element. */
    public boolean contains(String element) {
        return reader.apply(element).isPresent();
    }

    /** Returns a {@linkplain ReplicatedState weakly consistent} copy of the elements, in ascending order. */
    public Set<String> elements() {
        return replica.names(namespace);
    }

    /** Adds an element of at most 255 bytes of UTF-8. */
    public CompletableFuture<WriteResult> add(String element) {
        return replica.write(() -> StateKey.shared(namespace, element), NO_VALUE, null, false);
    }

    /** Removes an element. */
    public CompletableFuture<WriteResult> remove(String element) {
        return replica.write(() -> StateKey.shared(namespace, element), null, null, false);
    }

    @Nullable
    Entry entry(String name) {
        return replica.store().get(StateKey.shared(namespace, name));
    }

    /** Adds a listener for added and removed elements. If it falls behind, it gets the net change of each. */
    public Subscription listen(Consumer<? super Change> listener) {
        return replica.listen(namespace, element -> true, change -> {
            boolean present = change.after().hasValue();
            // Concurrent adds change the entry without changing the set.
            if (present != change.before().hasValue())
                listener.accept(new Change(change.key().name(), present));
        });
    }
}
