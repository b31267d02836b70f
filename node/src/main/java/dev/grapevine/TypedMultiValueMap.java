package dev.grapevine;

import dev.grapevine.state.Origin;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * A {@link MultiValueMap} with a {@link Codec}. Every read decodes the stored bytes. Thread-safe.
 *
 * @param <V> the type of the values
 */
public final class TypedMultiValueMap<V> {
    /** The siblings of a key together with their causal context. Pass it to the write that is based on it. */
    public static final class Read<V> {
        private final MultiValueMap.Read encoded;
        private final List<V> values;

        private Read(MultiValueMap.Read encoded, List<V> values) {
            this.encoded = encoded;
            this.values = List.copyOf(values);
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
    private final MultiValueMap map;
    private final CheckedCodec<V> codec;

    TypedMultiValueMap(Replica replica, MultiValueMap map, CheckedCodec<V> codec) {
        this.replica = replica;
        this.map = map;
        this.codec = codec;
    }

    /**
     * Returns the siblings of a key from the local replica.
     *
     * @throws DecodingException if the codec rejects any of them, since a merge of the others would lose it
     */
    public Read<V> get(String key) {
        return decode(key, map.get(key));
    }

    private Read<V> decode(String key, MultiValueMap.Read read) {
        List<V> values = new ArrayList<>();
        for (byte[] bytes : read.values()) {
            Origin origin = read.originOf(values.size());
            values.add(codec.decode(bytes, key, () -> codec.failures().nameOf(origin)));
        }
        return new Read<>(read, values);
    }

    /** See {@link MultiValueMap#keys()}. It includes the keys whose values cannot be decoded. */
    public Set<String> keys() {
        return map.keys();
    }

    /**
     * Returns a live, read-only view of each key's siblings. It omits keys that cannot be decoded, and is {@linkplain ReplicatedState weakly
     * consistent}. A lookup decodes one value; {@code size} and iteration decode all, in the order of their keys.
     */
    public Map<String, List<V>> asMap() {
        return MapView.of(map::keys, key -> Optional.of(get(key).values()).filter(values -> !values.isEmpty()));
    }

    /**
     * See {@link MultiValueMap#put(String, byte[])}.
     *
     * @throws IllegalArgumentException if the codec cannot encode the value, or cannot decode the result
     */
    public CompletableFuture<WriteResult> put(String key, V value) {
        return map.put(key, codec.encodeForStorage(key, value));
    }

    /** Sets a key, superseding exactly the siblings in {@code context}. Concurrent values remain. */
    public CompletableFuture<WriteResult> put(String key, V value, Read<V> context) {
        return map.put(key, codec.encodeForStorage(key, value), context.encoded);
    }

    /** Like {@link MultiValueMap#put(String, byte[], Duration)}: the value expires. */
    public CompletableFuture<WriteResult> put(String key, V value, Duration timeToLive) {
        return map.put(key, codec.encodeForStorage(key, value), timeToLive);
    }

    /** Like {@link MultiValueMap#put(String, byte[], MultiValueMap.Read, Duration)}: the value expires. */
    public CompletableFuture<WriteResult> put(String key, V value, Read<V> context, Duration timeToLive) {
        return map.put(key, codec.encodeForStorage(key, value), context.encoded, timeToLive);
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

    /** See {@link MultiValueMap#remove(String)}. */
    public CompletableFuture<WriteResult> remove(String key) {
        return map.remove(key);
    }

    /** Deletes exactly the siblings in {@code context}. */
    public CompletableFuture<WriteResult> remove(String key, Read<V> context) {
        return map.remove(key, context.encoded);
    }

    /**
     * Like {@link MultiValueMap#listen}. A value that cannot be
     * decoded is skipped, and reported to {@link Grapevine#onDecodingFailure}.
     */
    public Subscription listen(String prefix, Consumer<? super Change<V>> listener) {
        return map.listen(prefix, decoding(listener));
    }

    /** Like {@link #listen}, for one key. */
    public Subscription listenToKey(String key, Consumer<? super Change<V>> listener) {
        return map.listenToKey(key, decoding(listener));
    }

    private Consumer<MultiValueMap.Change> decoding(Consumer<? super Change<V>> listener) {
        return change -> CheckedCodec.skippingFailure(
                        () -> new Change<>(change.key(), decode(change.key(), change.current())))
                .ifPresent(listener);
    }
}
