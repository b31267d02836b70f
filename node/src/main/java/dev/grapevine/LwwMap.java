package dev.grapevine;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A replicated last-writer-wins (LWW) map, a CRDT that any node may write. Conflicts between concurrent writes and
 * deletes are resolved by hybrid logical clock. A delete leaves a tombstone, so it also wins against older writes from
 * members that were partitioned. It is remembered for {@link Grapevine.Builder#maxSeparation}. Thread-safe.
 * <pre>{@code
 * node.state().lwwMap("config", Codec.STRING).put("mode", "blue");
 * }</pre>
 *
 * <p>In the {@linkplain ReplicatedState costs} below, n is the number of keys.
 *
 * @param <V> the type of the values
 */
public interface LwwMap<V> {
    /**
     * A changed entry.
     *
     * @param value null if it was deleted or has expired
     * @param expired whether its time to live has ended
     */
    record Change<V>(String key, @Nullable V value, boolean expired) {}

    /**
     * Returns the value of a key from the local replica. Cost: O(1).
     *
     * @throws DecodingException if the codec rejects it
     */
    Optional<V> get(String key);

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

    /** Returns a live, read-only {@linkplain ReplicatedState view}. Cost: O(1). */
    Map<String, V> asMap();

    /**
     * Sets the value of a key. Cost: O(1).
     *
     * @return completes when the write is accepted locally, which waits while other members cannot keep up; fails if a limit
     *     is exceeded, such as that of the memory for waiting writes
     * @throws IllegalArgumentException if the codec cannot encode the value, or cannot decode the result
     */
    CompletableFuture<WriteResult> put(String key, V value);

    /**
     * Sets a value that {@linkplain ReplicatedState expires}. The key is then absent, as after a delete at the time of this
     * write: older writes stay hidden, and newer ones are not affected. Cost: O(1).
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

    /**
     * Deletes a key, even one that this node has not seen yet: the tombstone wins against older writes still in flight.
     * Cost: O(1).
     */
    CompletableFuture<WriteResult> remove(String key);

    /**
     * Adds a listener for changes. If it falls behind, it skips intermediate values and gets the latest value of each key.
     * It gets nothing for a key that came and went meanwhile, so build a copy from the changes alone, and not from reads. A
     * value that cannot be decoded is skipped, and reported to {@link Grapevine#onDecodingFailure}. Cost: O(1).
     */
    Subscription onChange(Consumer<? super Change<V>> listener);

    /** Like {@link #onChange(Consumer)}, for the keys with this prefix. Cost: O(1). */
    Subscription onChange(String prefix, Consumer<? super Change<V>> listener);

    /** Like {@link #onChange(Consumer)}, for one key. Cost: O(1). */
    Subscription onKeyChange(String key, Consumer<? super Change<V>> listener);
}
