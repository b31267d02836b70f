package dev.grapevine;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Per-node key-value state, as in Scuttlebutt or Cassandra's endpoint state: each node writes only its own map, and
 * every node can read all maps. Reads are {@linkplain ReplicatedState local}. The others delete a node's state when it leaves, until it
 * returns with its data directory. A crashed node's state stays until the node is reaped. The key {@code node-checks} and those that start with {@code
 * service/} are reserved for the {@link ServiceRegistry}: they are not listed, and are illegal arguments. Thread-safe.
 * <pre>{@code
 * node.state().nodeState(Codec.STRING).put("role", "primary");
 * Optional<String> role = other.state().nodeState(Codec.STRING).get("node-1", "role");
 * }</pre>
 *
 * <p>In the {@linkplain ReplicatedState costs} below, n is the number of one node's keys, whatever their prefix.
 *
 * @param <V> the type of the values; {@link ReplicatedState#nodeState(String, Codec)} keeps those of other types out
 */
public interface NodeState<V> {
    /**
     * A changed entry.
     *
     * @param value null if it was deleted or has expired
     * @param expired whether its time to live has ended
     */
    record Change<V>(String owner, String key, @Nullable V value, boolean expired) {}

    /**
     * Returns the value of a key in a node's state, from the local replica. Cost: O(1).
     *
     * @throws DecodingException if the codec rejects it
     */
    Optional<V> get(String owner, String key);

    /**
     * Returns the key set of {@link #asMap}, which is live and has no order. For a sorted copy, call {@code keys(owner,
     * "")}. Cost: O(1).
     */
    default Set<String> keys(String owner) {
        return asMap(owner).keySet();
    }

    /**
     * Returns a {@linkplain ReplicatedState weakly consistent} copy of a node's keys with this prefix, in ascending order.
     * It includes those whose values cannot be decoded. Cost: O(n + m log m) for m keys with the prefix.
     */
    Set<String> keys(String owner, String prefix);

    /**
     * Returns a live, read-only {@linkplain ReplicatedState view} of a node's state. If this was {@linkplain
     * ReplicatedState#nodeState(String, Codec) opened with a prefix}, the view's {@code size} and {@code isEmpty} visit all
     * keys of that node. Cost: O(1).
     */
    Map<String, V> asMap(String owner);

    /**
     * Sets a key in this node's state. Cost: O(1).
     *
     * @param key at most 255 bytes of UTF-8
     * @param value at most 4 MiB when encoded
     * @return completes when the write is accepted locally; fails if a limit is exceeded
     * @throws IllegalArgumentException if the codec cannot encode the value, or cannot decode the result
     */
    CompletableFuture<WriteResult> put(String key, V value);

    /**
     * Sets a key in this node's state to a value that {@linkplain ReplicatedState expires}, also if this node has failed by
     * then. Cost: O(1).
     *
     * @param timeToLive from when the write is accepted, rounded up to milliseconds
     * @throws IllegalArgumentException if {@code timeToLive} is not positive, or more than 1000 years
     */
    CompletableFuture<WriteResult> put(String key, V value, Duration timeToLive);

    /**
     * Sets several keys. This is no transaction: members may see some of the writes before the others. If the codec rejects
     * a value, nothing is written. Cost: O(m) for m values.
     *
     * @return the last write, whose replication implies that of the others; fails if any of them does
     */
    CompletableFuture<WriteResult> putAll(Map<String, ? extends V> values);

    /** Deletes a key from this node's state. Cost: O(1). */
    CompletableFuture<WriteResult> remove(String key);

    /**
     * Adds a listener for changes on all nodes. Changes of one owner arrive in order; intermediate values may be skipped. A
     * value that cannot be decoded is skipped, and reported to {@link Grapevine#onDecodingFailure}. Cost: O(1).
     */
    default Subscription onChange(Consumer<? super Change<V>> listener) {
        return onChange("", listener);
    }

    /** Like {@link #onChange(Consumer)}, for the keys with this prefix. Cost: O(1). */
    Subscription onChange(String prefix, Consumer<? super Change<V>> listener);

    /** Like {@link #onChange(Consumer)}, for one key on all nodes. Cost: O(1). */
    Subscription onKeyChange(String key, Consumer<? super Change<V>> listener);

    /** Like {@link #onChange(Consumer)}, for one key on one node. Cost: O(1). */
    Subscription onKeyChange(String owner, String key, Consumer<? super Change<V>> listener);
}
