package dev.grapevine;

import dev.grapevine.state.Entry;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.Sibling;
import dev.grapevine.state.StateKey;
import dev.grapevine.state.VersionVector;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A replicated multi-value map, a CRDT that any node may write. As in Dynamo and Riak, concurrent writes are kept as
 * siblings, and a write supersedes exactly the siblings in its causal context (dotted version vectors). Thread-safe.
 * <pre>{@code
 * MultiValueMap<String> carts = node.state().multiValueMap("carts", Codec.STRING);
 * MultiValueMap.Read<String> cart = carts.get("alice");
 * carts.put("alice", merge(cart.values()), cart);
 * }</pre>
 *
 * <p>The siblings of a key take at most 8 MiB, at 32 bytes plus the value each. A write that would exceed that fails as {@code
 * TOO_LARGE}. If concurrent writes of several members do, the largest are dropped, with a warning in the log.
 *
 * @param <V> the type of the values
 */
public final class MultiValueMap<V> {
    /**
     * The siblings of a key together with their causal context. Pass it to a write of the same key that is based on it. That
     * of a key which was never written supersedes nothing, and is valid for any key.
     */
    public static final class Read<V> {
        private final StateKey key;
        private final List<V> values;
        private final VersionVector context;

        private Read(StateKey key, List<V> values, VersionVector context) {
            this.key = key;
            this.values = List.copyOf(values);
            this.context = context;
        }

        /** Returns the values: none if the key is absent, several after concurrent writes. */
        public List<V> values() {
            return values;
        }

        /** Returns whether there are conflicting values to merge. */
        public boolean hasSiblings() {
            return values.size() > 1;
        }

        @Override
        public String toString() {
            return values.toString();
        }
    }

    /** A changed key and its current siblings. */
    public record Change<V>(String key, Read<V> current) {}

    private final Replica replica;
    private final String namespace;
    private final CheckedCodec<V> codec;

    MultiValueMap(Replica replica, String name, CheckedCodec<V> codec) {
        this.replica = replica;
        this.namespace = Namespaces.multiValueMap(name);
        this.codec = codec;
    }

    /**
     * Returns the siblings of a key from the local replica.
     *
     * @throws DecodingException if the codec rejects any of them, since a merge of the others would lose it
     */
    public Read<V> get(String key) {
        return read(key, replica.entry(StateKey.shared(namespace, key)));
    }

    private Read<V> read(String key, @Nullable Entry entry) {
        if (entry == null) return new Read<>(StateKey.shared(namespace, key), List.of(), VersionVector.EMPTY);
        List<V> values = new ArrayList<>();
        for (Sibling sibling : entry.liveSiblings())
            values.add(codec.decode(
                    sibling.value().bytes().clone(), key, () -> codec.failures().nameOf(sibling.origin())));
        return new Read<>(StateKey.shared(namespace, key), values, entry.context());
    }

    /**
     * Returns a {@linkplain ReplicatedState weakly consistent} copy of the keys, in ascending order. It includes those whose
     * values cannot be decoded.
     */
    public Set<String> keys() {
        return keys("");
    }

    /** Like {@link #keys()}, but copies and sorts only the keys with this prefix. It still visits all keys. */
    public Set<String> keys(String prefix) {
        return replica.names("", namespace, prefix);
    }

    /**
     * Returns a live, read-only view of each key's siblings. It omits keys that cannot be decoded, and is {@linkplain
     * ReplicatedState weakly consistent}. A lookup decodes one key; {@code size} and iteration decode all, in their order.
     */
    public Map<String, List<V>> asMap() {
        return MapView.of(this::keys, key -> Optional.of(get(key).values()).filter(values -> !values.isEmpty()));
    }

    /**
     * Sets a key, superseding all siblings on the local replica.
     *
     * @throws IllegalArgumentException if the codec cannot encode the value, or cannot decode the result
     */
    public CompletableFuture<WriteResult> put(String key, V value) {
        return write(key, codec.encodeForStorage(key, value), null);
    }

    /** Sets a key, superseding exactly the siblings in {@code context}. Concurrent values remain. */
    public CompletableFuture<WriteResult> put(String key, V value, Read<V> context) {
        return write(key, codec.encodeForStorage(key, value), contextOf(key, context));
    }

    /**
     * Sets a key to a value that {@linkplain ReplicatedState expires}, superseding all siblings on the local replica. Each
     * sibling expires on its own.
     *
     * @param timeToLive from when the write is accepted, rounded up to milliseconds
     * @throws IllegalArgumentException if {@code timeToLive} is not positive, or more than 1000 years
     */
    public CompletableFuture<WriteResult> put(String key, V value, Duration timeToLive) {
        return writeExpiring(key, value, null, timeToLive);
    }

    /** Like {@link #put(String, Object, Duration)}, but supersedes exactly the siblings in {@code context}. */
    public CompletableFuture<WriteResult> put(String key, V value, Read<V> context, Duration timeToLive) {
        return writeExpiring(key, value, contextOf(key, context), timeToLive);
    }

    /**
     * Sets several keys. This is no transaction: members may see some of the writes before the others. If the codec rejects
     * a value, nothing is written.
     *
     * @return the last write, whose replication implies that of the others; fails if any of them does
     */
    public CompletableFuture<WriteResult> putAll(Map<String, ? extends V> values) {
        return replica.writeAll(codec.encodeForStorage(values), key -> StateKey.shared(namespace, key), false);
    }

    /** Deletes all siblings on the local replica. A concurrent write survives. */
    public CompletableFuture<WriteResult> remove(String key) {
        return write(key, null, null);
    }

    /** Deletes exactly the siblings in {@code context}. */
    public CompletableFuture<WriteResult> remove(String key, Read<V> context) {
        return write(key, null, contextOf(key, context));
    }

    /** Versions are counted across keys, so another key's context would supersede values that nobody has read. */
    private VersionVector contextOf(String key, Read<V> read) {
        if (!read.context.equals(VersionVector.EMPTY) && !read.key.equals(StateKey.shared(namespace, key)))
            throw new IllegalArgumentException("context must come from get(\"" + key + "\") of this map");
        return read.context;
    }

    private CompletableFuture<WriteResult> write(String key, byte @Nullable [] value, @Nullable VersionVector context) {
        return replica.write(StateKey.shared(namespace, key), value, context, false);
    }

    private CompletableFuture<WriteResult> writeExpiring(
            String key, V value, @Nullable VersionVector context, Duration timeToLive) {
        return replica.write(
                StateKey.shared(namespace, key), codec.encodeForStorage(key, value), context, false, timeToLive);
    }

    /**
     * Adds a listener for changes. If it falls behind, it skips intermediate values and gets the latest value of each key. A
     * key with a sibling that cannot be decoded is skipped, and reported to {@link Grapevine#onDecodingFailure}.
     */
    public Subscription onChange(Consumer<? super Change<V>> listener) {
        Objects.requireNonNull(listener, "listener must not be null");
        return listen(key -> true, listener);
    }

    /** Like {@link #onChange(Consumer)}, for the keys with this prefix. */
    public Subscription onChange(String prefix, Consumer<? super Change<V>> listener) {
        Objects.requireNonNull(listener, "listener must not be null");
        StateKey.checkName(Objects.requireNonNull(prefix, "prefix must not be null"));
        return listen(key -> key.startsWith(prefix), listener);
    }

    /** Like {@link #onChange(Consumer)}, for one key. */
    public Subscription onKeyChange(String key, Consumer<? super Change<V>> listener) {
        Objects.requireNonNull(listener, "listener must not be null");
        return listen(StateKey.checkName(key)::equals, listener);
    }

    private Subscription listen(Predicate<String> keys, Consumer<? super Change<V>> listener) {
        return replica.listen(namespace, keys, change -> {
            String key = change.key().name();
            CheckedCodec.skippingFailure(() -> new Change<>(key, read(key, change.after())))
                    .ifPresent(listener);
        });
    }
}
