package dev.grapevine;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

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
 * <p>In the {@linkplain ReplicatedState costs} below, n is the number of keys, and s that of one key's siblings.
 *
 * @param <V> the type of the values
 */
public interface MultiValueMap<V> {
    /**
     * The siblings of a key together with their causal context. Pass it to a write of the same key that is based on it. That
     * of a key which was never written supersedes nothing, and is valid for any key.
     */
    interface Read<V> {
        /** Returns the values: none if the key is absent, several after concurrent writes. */
        List<V> values();

        /** Returns whether there are conflicting values to merge. */
        boolean hasSiblings();
    }

    /** A changed key and its current siblings. */
    record Change<V>(String key, Read<V> current) {}

    /**
     * Returns the siblings of a key from the local replica. Cost: O(s).
     *
     * @throws DecodingException if the codec rejects any of them, since a merge of the others would lose it
     */
    Read<V> get(String key);

    /**
     * Returns the key set of {@link #asMap}, which is live and has no order. For a sorted copy, call {@code keys("")}.
     * Cost: O(1).
     */
    default Set<String> keys() {
        return asMap().keySet();
    }

    /**
     * Returns a {@linkplain ReplicatedState weakly consistent} copy of the keys with this prefix, in ascending order. It
     * includes those whose values cannot be decoded. Cost: O(n + m log m) for m keys with the prefix.
     */
    Set<String> keys(String prefix);

    /** Returns a live, read-only {@linkplain ReplicatedState view} of each key's siblings. Cost: O(1). */
    Map<String, List<V>> asMap();

    /**
     * Sets a key, superseding all siblings on the local replica. Cost: O(s).
     *
     * @throws IllegalArgumentException if the codec cannot encode the value, or cannot decode the result
     */
    CompletableFuture<WriteResult> put(String key, V value);

    /** Sets a key, superseding exactly the siblings in {@code context}. Concurrent values remain. Cost: O(s). */
    CompletableFuture<WriteResult> put(String key, V value, Read<V> context);

    /**
     * Sets a key to a value that {@linkplain ReplicatedState expires}, superseding all siblings on the local replica. Each
     * sibling expires on its own. Cost: O(s).
     *
     * @param timeToLive from when the write is accepted, rounded up to milliseconds
     * @throws IllegalArgumentException if {@code timeToLive} is not positive, or more than 1000 years
     */
    CompletableFuture<WriteResult> put(String key, V value, Duration timeToLive);

    /** Like {@link #put(String, Object, Duration)}, but supersedes exactly the siblings in {@code context}. Cost: O(s). */
    CompletableFuture<WriteResult> put(String key, V value, Read<V> context, Duration timeToLive);

    /**
     * Sets several keys. This is no transaction: members may see some of the writes before the others. If the codec rejects
     * a value, nothing is written. Cost: O(m) for m values.
     *
     * @return the last write, whose replication implies that of the others; fails if any of them does
     */
    CompletableFuture<WriteResult> putAll(Map<String, ? extends V> values);

    /** Deletes all siblings on the local replica. A concurrent write survives. Cost: O(s). */
    CompletableFuture<WriteResult> remove(String key);

    /** Deletes exactly the siblings in {@code context}. Cost: O(s). */
    CompletableFuture<WriteResult> remove(String key, Read<V> context);

    /**
     * Adds a listener for changes. If it falls behind, it skips intermediate values and gets the latest value of each key.
     * It gets nothing for a key that came and went meanwhile, so build a copy from the changes alone, and not from reads. A
     * key with a sibling that cannot be decoded is skipped, and reported to {@link Grapevine#onDecodingFailure}. Cost: O(1).
     */
    Subscription onChange(Consumer<? super Change<V>> listener);

    /** Like {@link #onChange(Consumer)}, for the keys with this prefix. Cost: O(1). */
    Subscription onChange(String prefix, Consumer<? super Change<V>> listener);

    /** Like {@link #onChange(Consumer)}, for one key. Cost: O(1). */
    Subscription onKeyChange(String key, Consumer<? super Change<V>> listener);
}
