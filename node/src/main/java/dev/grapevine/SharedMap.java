package dev.grapevine;

import dev.grapevine.state.Entry;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.Sibling;
import dev.grapevine.state.StateKey;
import dev.grapevine.state.VersionVector;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A map that any node may write. It keeps concurrent values side by side as siblings. A write replaces exactly the
 * siblings that its author has seen (Dynamo's semantics, with dotted version vectors).
 *
 * <pre>{@code
 * SharedMap carts = node.shared("carts");
 * SharedMap.Read cart = carts.get("alice");
 * carts.put("alice", merge(cart.values()), cart);
 * }</pre>
 */
public final class SharedMap {
    /** The present values of a key at this node. Pass this object to a write that is based on it. */
    public static final class Read {
        private final List<byte[]> values = new ArrayList<>();
        private final VersionVector context;

        private Read(@Nullable Entry entry) {
            context = entry == null ? VersionVector.EMPTY : entry.context();
            if (entry != null)
                for (Sibling each : entry.siblings())
                    values.add(each.value().bytes().clone());
        }

        /** The values: none if the key is missing, several after concurrent writes. */
        public List<byte[]> values() {
            return List.copyOf(values);
        }

        /** The values as UTF-8. */
        public List<String> texts() {
            return values.stream()
                    .map(bytes -> new String(bytes, StandardCharsets.UTF_8))
                    .toList();
        }

        /** Whether there are several values to merge. */
        public boolean hasSiblings() {
            return values.size() > 1;
        }

        @Override
        public String toString() {
            return texts().toString();
        }
    }

    /** A key changed; {@code now} has its new values. */
    public record Change(String key, Read now) {}

    private final Replica replica;
    private final String space;

    SharedMap(Replica replica, String name) {
        this.replica = replica;
        this.space = Namespaces.multiValueMap(name);
    }

    /** The present values of a key at this node. */
    public Read get(String key) {
        return replica.read(store -> new Read(store.get(StateKey.shared(space, key))));
    }

    /** The keys with a value, in ascending order. */
    public Set<String> keys() {
        return replica.names(space);
    }

    /** Replaces all values of the key that this node has. */
    public CompletableFuture<Update> put(String key, byte[] value) {
        return write(key, value, null);
    }

    /** Replaces all values of the key that this node has by a text. */
    public CompletableFuture<Update> put(String key, String text) {
        return write(key, text.getBytes(StandardCharsets.UTF_8), null);
    }

    /** Replaces exactly the values in {@code seen}. Others stay as siblings. */
    public CompletableFuture<Update> put(String key, byte[] value, Read seen) {
        return write(key, value, seen);
    }

    /** Replaces exactly the values in {@code seen} by a text. */
    public CompletableFuture<Update> put(String key, String text, Read seen) {
        return write(key, text.getBytes(StandardCharsets.UTF_8), seen);
    }

    /** Removes all values of the key that this node has. A concurrent write stays. */
    public CompletableFuture<Update> remove(String key) {
        return write(key, null, null);
    }

    /** Removes exactly the values in {@code seen}. */
    public CompletableFuture<Update> remove(String key, Read seen) {
        return write(key, null, seen);
    }

    private CompletableFuture<Update> write(String key, byte @Nullable [] value, @Nullable Read seen) {
        return replica.write(() -> StateKey.shared(space, key), value, seen == null ? null : seen.context, false);
    }

    /** Adds a listener for changes of keys with this prefix; an empty one matches all keys. */
    public Subscription listen(String prefix, Consumer<? super Change> listener) {
        return listen(key -> key.startsWith(prefix), listener);
    }

    /** Adds a listener for one key. */
    public Subscription listenToKey(String key, Consumer<? super Change> listener) {
        return listen(key::equals, listener);
    }

    private Subscription listen(Predicate<String> keys, Consumer<? super Change> listener) {
        return replica.listen(
                space, keys, change -> listener.accept(new Change(change.key().name(), new Read(change.after()))));
    }
}
