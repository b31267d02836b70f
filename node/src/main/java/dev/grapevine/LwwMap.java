package dev.grapevine;

import dev.grapevine.state.Entry;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.StateKey;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A replicated last-writer-wins (LWW) map, a CRDT that any node may write. Conflicts between concurrent writes and
 * deletes are resolved by hybrid logical clock. A delete leaves a tombstone, so it also wins against older writes from
 * members that were partitioned. Tombstones are garbage-collected after 10 to 20 minutes unless a member is failed, or beyond 100,000;
 * the timestamps of the latest 1,024 are kept. Thread-safe.
 * <pre>{@code
 * node.state().lwwMap("config", Codec.STRING).put("mode", "blue");
 * }</pre>
 *
 * @param <V> the type of the values
 */
public final class LwwMap<V> {
    /**
     * A changed entry.
     *
     * @param value null if it was deleted or has expired
     * @param expired whether its time to live has ended
     */
    public record Change<V>(String key, @Nullable V value, boolean expired) {}

    private final Replica replica;
    private final String namespace;
    private final Function<String, Optional<byte[]>> reader;
    private final CheckedCodec<V> codec;

    LwwMap(Replica replica, String name, CheckedCodec<V> codec) {
        this.replica = replica;
        this.namespace = Namespaces.lwwMap(name);
        this.reader = replica.reader("", namespace);
        this.codec = codec;
    }

    /**
     * Returns the value of a key from the local replica.
     *
     * @throws DecodingException if the codec rejects it
     */
    public Optional<V> get(String key) {
        return reader.apply(key)
                .map(bytes -> decode(key, bytes, () -> replica.store().get(StateKey.shared(namespace, key))));
    }

    private V decode(String key, byte[] bytes, Supplier<@Nullable Entry> source) {
        return codec.decode(bytes, key, () -> codec.failures().writerOf(source.get()));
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
     * Returns a live, read-only view. It omits keys that cannot be decoded, and is {@linkplain ReplicatedState weakly
     * consistent}. A lookup decodes one value; {@code size} and iteration decode all, in the order of their keys.
     */
    public Map<String, V> asMap() {
        return MapView.of(this::keys, this::get);
    }

    /**
     * Sets the value of a key.
     *
     * @return completes when the write is accepted locally, which waits while other members cannot keep up; fails if a limit
     *     is exceeded, such as that of the memory for waiting writes
     * @throws IllegalArgumentException if the codec cannot encode the value, or cannot decode the result
     */
    public CompletableFuture<WriteResult> put(String key, V value) {
        return write(key, codec.encodeForStorage(key, value));
    }

    /**
     * Sets a value that {@linkplain ReplicatedState expires}. The key is then absent, as after a delete at the time of this
     * write: older writes stay hidden, and newer ones are not affected.
     *
     * @param timeToLive from when the write is accepted, rounded up to milliseconds
     * @throws IllegalArgumentException if {@code timeToLive} is not positive, or more than 1000 years
     */
    public CompletableFuture<WriteResult> put(String key, V value, Duration timeToLive) {
        return replica.write(
                StateKey.shared(namespace, key), codec.encodeForStorage(key, value), null, true, timeToLive);
    }

    /**
     * Sets several keys. This is no transaction: members may see some of the writes before the others. If the codec rejects
     * a value, nothing is written.
     *
     * @return the last write, whose replication implies that of the others; fails if any of them does
     */
    public CompletableFuture<WriteResult> putAll(Map<String, ? extends V> values) {
        return replica.writeAll(codec.encodeForStorage(values), key -> StateKey.shared(namespace, key), true);
    }

    /**
     * Deletes a key, even one that this node has not seen yet: the tombstone wins against older writes still in flight.
     */
    public CompletableFuture<WriteResult> remove(String key) {
        return write(key, null);
    }

    private CompletableFuture<WriteResult> write(String key, byte @Nullable [] value) {
        return replica.write(StateKey.shared(namespace, key), value, null, true);
    }

    /**
     * Adds a listener for changes. If it falls behind, it skips intermediate values and gets the latest value of each key. A
     * value that cannot be decoded is skipped, and reported to {@link Grapevine#onDecodingFailure}.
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
            if (!isSame(change.before(), change.after()))
                CheckedCodec.skippingFailure(() -> changeOf(change.key().name(), change.after()))
                        .ifPresent(listener);
        });
    }

    private Change<V> changeOf(String key, Entry entry) {
        byte[] bytes = entry.latestValue();
        return new Change<>(key, bytes == null ? null : decode(key, bytes, () -> entry), entry.hasExpired());
    }

    /** A concurrent write that loses the conflict changes the entry, but not its visible value. */
    private static boolean isSame(Entry before, Entry after) {
        return before.hasValue() ? after.hasValue() && before.latest().equals(after.latest()) : !after.hasValue();
    }
}
