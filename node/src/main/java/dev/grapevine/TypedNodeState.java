package dev.grapevine;

import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The keys of the {@link NodeState} with one prefix, and a {@link Codec} for their values. The prefix keeps values of other
 * types out; the keys that its methods take and return do not include it. Thread-safe.
 *
 * <pre>{@code
 * node.state().nodeState("load/", Codec.LONG).put("connections", 17L);
 * }</pre>
 *
 * @param <V> the type of the values
 */
public final class TypedNodeState<V> {
    /** A changed entry; {@code value} is null if it was deleted or has {@code expired}. */
    public record Change<V>(
            String owner, String key, @Nullable V value, boolean expired) {}

    private final Replica replica;
    private final NodeState state;
    private final String prefix;
    private final CheckedCodec<V> codec;

    TypedNodeState(Replica replica, String prefix, CheckedCodec<V> codec) {
        this.replica = replica;
        this.state = new NodeState(replica);
        this.prefix = Objects.requireNonNull(prefix, "prefix must not be null");
        this.codec = codec;
    }

    /**
     * Returns the value of a key in a node's state, from the local replica.
     *
     * @throws DecodingException if the codec rejects it
     */
    public Optional<V> get(String owner, String key) {
        return state.get(owner, prefix + key).map(bytes -> decode(owner, prefix + key, bytes));
    }

    private V decode(String owner, String key, byte[] bytes) {
        return new CheckedCodec<>(codec.codec(), codec.kind(), owner, codec.failures()).decode(bytes, key, () -> owner);
    }

    /**
     * Returns a live, read-only view of a node's state. It omits keys that cannot be decoded, and is {@linkplain ReplicatedState weakly
     * consistent}. A lookup decodes one value; {@code size} and iteration decode all, in the order of their keys.
     */
    public Map<String, V> asMap(String owner) {
        return MapView.of(() -> keysOf(owner), key -> get(owner, key));
    }

    private Set<String> keysOf(String owner) {
        Set<String> keys = new LinkedHashSet<>();
        for (String key : state.of(owner).keySet())
            if (key.startsWith(prefix)) keys.add(key.substring(prefix.length()));
        return keys;
    }

    /**
     * See {@link NodeState#put(String, byte[])}.
     *
     * @throws IllegalArgumentException if the codec cannot encode the value, or cannot decode the result
     */
    public CompletableFuture<WriteResult> put(String key, V value) {
        return state.put(prefix + key, codec.encodeForStorage(key, value));
    }

    /** Like {@link NodeState#put(String, byte[], Duration)}: the value expires. */
    public CompletableFuture<WriteResult> put(String key, V value, Duration timeToLive) {
        return state.put(prefix + key, codec.encodeForStorage(key, value), timeToLive);
    }

    /**
     * Sets several keys. This is no transaction: members may see some of the writes before the others. If the codec rejects
     * a value, nothing is written.
     *
     * @return the last write, whose replication implies that of the others; fails if any of them does
     */
    public CompletableFuture<WriteResult> putAll(Map<String, ? extends V> values) {
        return replica.writeAll(codec.encodeForStorage(values), (key, bytes) -> state.put(prefix + key, bytes));
    }

    /** Deletes a key from this node's state. */
    public CompletableFuture<WriteResult> remove(String key) {
        return state.remove(prefix + key);
    }

    /**
     * Like {@link NodeState#listen}, for all keys of this view. A value that cannot be
     * decoded is skipped, and reported to {@link Grapevine#onDecodingFailure}.
     */
    public Subscription listen(Consumer<? super Change<V>> listener) {
        return state.listen(prefix, decoding(listener));
    }

    /** Like {@link #listen}, for one key on all nodes. */
    public Subscription listenToKey(String key, Consumer<? super Change<V>> listener) {
        return state.listenToKey(prefix + key, decoding(listener));
    }

    private Consumer<NodeState.Change> decoding(Consumer<? super Change<V>> listener) {
        return change -> {
            byte[] bytes = change.bytes();
            CheckedCodec.skippingFailure(() -> new Change<V>(
                            change.owner(),
                            change.key().substring(prefix.length()),
                            bytes == null ? null : decode(change.owner(), change.key(), bytes),
                            change.expired()))
                    .ifPresent(listener);
        };
    }
}
