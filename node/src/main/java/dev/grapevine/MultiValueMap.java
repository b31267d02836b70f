package dev.grapevine;

import dev.grapevine.state.Entry;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.Origin;
import dev.grapevine.state.Sibling;
import dev.grapevine.state.StateKey;
import dev.grapevine.state.VersionVector;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A replicated multi-value map, a CRDT that any node may write. As in Dynamo and Riak, concurrent writes are kept as
 * siblings, and a write supersedes exactly the siblings in its causal context (dotted version vectors).
 * <pre>{@code
 * MultiValueMap carts = node.state().multiValueMap("carts");
 * MultiValueMap.Read cart = carts.get("alice");
 * carts.put("alice", merge(cart.values()), cart);
 * }</pre>
 */
public final class MultiValueMap {
    /** The siblings of a key together with their causal context. Pass it to the write that is based on it. */
    public static final class Read {
        private final List<byte[]> values = new ArrayList<>();
        private final List<Origin> origins = new ArrayList<>();
        private final VersionVector context;

        private Read(@Nullable Entry entry) {
            context = entry == null ? VersionVector.EMPTY : entry.context();
            if (entry != null)
                for (Sibling sibling : entry.liveSiblings()) {
                    values.add(sibling.value().bytes().clone());
                    origins.add(sibling.origin());
                }
        }

        Origin originOf(int index) {
            return origins.get(index);
        }

        /** Returns the values: none if the key is absent, several after concurrent writes. */
        public List<byte[]> values() {
            return List.copyOf(values);
        }

        /** Returns the values decoded as UTF-8. */
        public List<String> asStrings() {
            return values.stream()
                    .map(bytes -> new String(bytes, StandardCharsets.UTF_8))
                    .toList();
        }

        /** Returns whether there are conflicting values to merge. */
        public boolean hasSiblings() {
            return values.size() > 1;
        }

        @Override
        public String toString() {
            return asStrings().toString();
        }
    }

    /** A changed key and its current siblings. */
    public record Change(String key, Read current) {}

    private final Replica replica;
    private final String namespace;

    MultiValueMap(Replica replica, String name) {
        this.replica = replica;
        this.namespace = Namespaces.multiValueMap(name);
    }

    /** Returns the siblings of a key from the local replica. */
    public Read get(String key) {
        return new Read(replica.store().get(StateKey.shared(namespace, key)));
    }

    /** Returns a {@linkplain ReplicatedState weakly consistent} copy of the keys, in ascending order. */
    public Set<String> keys() {
        return replica.names(namespace);
    }

    /** Sets a key, superseding all siblings on the local replica. */
    public CompletableFuture<WriteResult> put(String key, byte[] value) {
        return write(key, value, null);
    }

    /** Sets a key to a UTF-8 string, superseding all siblings on the local replica. */
    public CompletableFuture<WriteResult> put(String key, String value) {
        return write(key, value.getBytes(StandardCharsets.UTF_8), null);
    }

    /** Sets a key, superseding exactly the siblings in {@code context}. Concurrent values remain. */
    public CompletableFuture<WriteResult> put(String key, byte[] value, Read context) {
        return write(key, value, context);
    }

    /** Sets a key to a UTF-8 string, superseding exactly the siblings in {@code context}. */
    public CompletableFuture<WriteResult> put(String key, String value, Read context) {
        return write(key, value.getBytes(StandardCharsets.UTF_8), context);
    }

    /**
     * Sets a key to a value that {@linkplain ReplicatedState expires}, superseding all siblings on the local replica. Each
     * sibling expires on its own.
     *
     * @param timeToLive from when the write is applied, rounded up to milliseconds
     * @throws IllegalArgumentException if {@code timeToLive} is not positive, or more than 1000 years
     */
    public CompletableFuture<WriteResult> put(String key, byte[] value, Duration timeToLive) {
        return replica.write(() -> StateKey.shared(namespace, key), value, null, false, timeToLive);
    }

    /** Like {@link #put(String, byte[], Duration)}, for a UTF-8 string. */
    public CompletableFuture<WriteResult> put(String key, String value, Duration timeToLive) {
        return put(key, value.getBytes(StandardCharsets.UTF_8), timeToLive);
    }

    /** Like {@link #put(String, byte[], Duration)}, but supersedes exactly the siblings in {@code context}. */
    public CompletableFuture<WriteResult> put(String key, byte[] value, Read context, Duration timeToLive) {
        return replica.write(() -> StateKey.shared(namespace, key), value, context.context, false, timeToLive);
    }

    /** Like {@link #put(String, byte[], Read, Duration)}, for a UTF-8 string. */
    public CompletableFuture<WriteResult> put(String key, String value, Read context, Duration timeToLive) {
        return put(key, value.getBytes(StandardCharsets.UTF_8), context, timeToLive);
    }

    /** Deletes all siblings on the local replica. A concurrent write survives. */
    public CompletableFuture<WriteResult> remove(String key) {
        return write(key, null, null);
    }

    /** Deletes exactly the siblings in {@code context}. */
    public CompletableFuture<WriteResult> remove(String key, Read context) {
        return write(key, null, context);
    }

    private CompletableFuture<WriteResult> write(String key, byte @Nullable [] value, @Nullable Read context) {
        return replica.write(
                () -> StateKey.shared(namespace, key), value, context == null ? null : context.context, false);
    }

    /**
     * Adds a listener for changes of keys with this prefix; an empty one matches all keys. If it falls behind, it skips
     * intermediate values and gets the latest value of each key.
     */
    public Subscription listen(String prefix, Consumer<? super Change> listener) {
        Objects.requireNonNull(prefix, "prefix must not be null");
        return listen(key -> key.startsWith(prefix), listener);
    }

    /** Adds a listener for one key. */
    public Subscription listenToKey(String key, Consumer<? super Change> listener) {
        return listen(key::equals, listener);
    }

    private Subscription listen(Predicate<String> keys, Consumer<? super Change> listener) {
        return replica.listen(
                namespace,
                keys,
                change -> listener.accept(new Change(change.key().name(), new Read(change.after()))));
    }
}
