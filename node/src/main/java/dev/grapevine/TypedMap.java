package dev.grapevine;

import dev.grapevine.state.Entry;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An {@link LwwMap} with a {@link Codec}. Every read decodes the stored bytes, also on the node that wrote them, so it
 * returns a new copy. Thread-safe.
 *
 * <pre>{@code
 * TypedMap<Limits> limits = node.state().lwwMap("limits", JacksonCodec.of(Limits.class));
 * limits.put("free", new Limits(100, 5));
 * }</pre>
 *
 * @param <V> the type of the values
 */
public final class TypedMap<V> {
    /** A changed entry; {@code value} is null if it was deleted or has {@code expired}. */
    public record Change<V>(String key, @Nullable V value, boolean expired) {}

    private final Replica replica;
    private final LwwMap map;
    private final CheckedCodec<V> codec;

    TypedMap(Replica replica, LwwMap map, CheckedCodec<V> codec) {
        this.replica = replica;
        this.map = map;
        this.codec = codec;
    }

    /**
     * Returns the value of a key from the local replica.
     *
     * @throws DecodingException if the codec rejects it
     */
    public Optional<V> get(String key) {
        return map.get(key).map(bytes -> decode(key, bytes, () -> map.entry(key)));
    }

    private V decode(String key, byte[] bytes, Supplier<@Nullable Entry> source) {
        return codec.decode(bytes, key, () -> codec.failures().writerOf(source.get()));
    }

    /** See {@link LwwMap#keys()}. It includes the keys whose values cannot be decoded. */
    public Set<String> keys() {
        return map.keys();
    }

    /**
     * Returns a live, read-only view. It omits keys that cannot be decoded, and is {@linkplain ReplicatedState weakly
     * consistent}. A lookup decodes one value; {@code size} and iteration decode all, in the order of their keys.
     */
    public Map<String, V> asMap() {
        return MapView.of(map::keys, this::get);
    }

    /**
     * See {@link LwwMap#put(String, byte[])}.
     *
     * @throws IllegalArgumentException if the codec cannot encode the value, or cannot decode the result
     */
    public CompletableFuture<WriteResult> put(String key, V value) {
        return map.put(key, codec.encodeForStorage(key, value));
    }

    /** Like {@link LwwMap#put(String, byte[], Duration)}: the value expires. */
    public CompletableFuture<WriteResult> put(String key, V value, Duration timeToLive) {
        return map.put(key, codec.encodeForStorage(key, value), timeToLive);
    }

    /**
     * Sets several keys. This is no transaction: members may see some of the writes before the others. If the codec rejects
     * a value, nothing is written.
     *
     * @return the last write, whose replication implies that of the others; fails if any of them does
     */
    public CompletableFuture<WriteResult> putAll(Map<String, ? extends V> values) {
        return replica.writeAll(codec.encodeForStorage(values), map::put);
    }

    /** See {@link LwwMap#remove}. */
    public CompletableFuture<WriteResult> remove(String key) {
        return map.remove(key);
    }

    /**
     * Like {@link LwwMap#listen}. A value that cannot be
     * decoded is skipped, and reported to {@link Grapevine#onDecodingFailure}.
     */
    public Subscription listen(String prefix, Consumer<? super Change<V>> listener) {
        Objects.requireNonNull(prefix, "prefix must not be null");
        return listen(key -> key.startsWith(prefix), listener);
    }

    /** Like {@link #listen(String, Consumer)}, for one key. */
    public Subscription listenToKey(String key, Consumer<? super Change<V>> listener) {
        return listen(key::equals, listener);
    }

    private Subscription listen(Predicate<String> keys, Consumer<? super Change<V>> listener) {
        return map.listenToEntries(keys, (change, entry) -> {
            String key = change.key();
            byte[] bytes = change.bytes();
            CheckedCodec.skippingFailure(() -> new Change<V>(
                            key, bytes == null ? null : decode(key, bytes, () -> entry), change.expired()))
                    .ifPresent(listener);
        });
    }
}
