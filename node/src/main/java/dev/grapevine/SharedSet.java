package dev.grapevine;

import dev.grapevine.state.Namespaces;
import dev.grapevine.state.StateKey;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * A replicated observed-remove set (OR-Set), a CRDT that any node may change. A remove covers only the adds that its
 * replica has seen, so an add wins against a concurrent remove.
 * <pre>{@code
 * node.state().set("drained").add("rack-7");
 * }</pre>
 */
public final class SharedSet {
    private static final byte[] MEMBER = new byte[0]; // elements have no value

    /** An element was added to the set or removed from it. */
    public record Change(String element, boolean isIn) {}

    private final Replica replica;
    private final String space;

    SharedSet(Replica replica, String name) {
        this.replica = replica;
        this.space = Namespaces.set(name);
    }

    /** Returns whether the local replica contains the element. */
    public boolean contains(String element) {
        return replica.latest(StateKey.shared(space, element)).isPresent();
    }

    /** Returns the elements in ascending order. */
    public Set<String> elements() {
        return replica.names(space);
    }

    /** Adds an element of at most 255 bytes of UTF-8. */
    public CompletableFuture<Update> add(String element) {
        return replica.write(() -> StateKey.shared(space, element), MEMBER, null, false);
    }

    /** Removes an element. */
    public CompletableFuture<Update> remove(String element) {
        return replica.write(() -> StateKey.shared(space, element), null, null, false);
    }

    /** Adds a listener for added and removed elements. */
    public Subscription listen(Consumer<? super Change> listener) {
        return replica.listen(space, element -> true, change -> {
            boolean isIn = change.after().hasValue();
            // Concurrent adds change the entry without changing the set.
            if (isIn != change.before().hasValue())
                listener.accept(new Change(change.key().name(), isIn));
        });
    }
}
