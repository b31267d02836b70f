package dev.grapevine.node.state;

import dev.grapevine.LwwMap;
import dev.grapevine.Subscription;
import dev.grapevine.WriteResult;
import dev.grapevine.node.codec.CheckedCodec;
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

/** A view of one namespace of the {@link Replica}, whose conflicts the last writer wins. */
final class LocalLwwMap<V> implements LwwMap<V> {
    private final Replica replica;
    private final String namespace;
    private final Function<String, Optional<byte[]>> reader;
    private final CheckedCodec<V> codec;

    LocalLwwMap(Replica replica, String name, CheckedCodec<V> codec) {
        this.replica = replica;
        this.namespace = Namespaces.lwwMap(name);
        this.reader = replica.reader("", namespace);
        this.codec = codec;
    }

    @Override
    public Optional<V> get(String key) {
        return reader.apply(key)
                .map(bytes -> decode(key, bytes, () -> replica.store().get(StateKey.shared(namespace, key))));
    }

    private V decode(String key, byte[] bytes, Supplier<@Nullable Entry> source) {
        return codec.decode(bytes, key, () -> codec.failures().writerOf(source.get()));
    }

    @Override
    public Set<String> keys(String prefix) {
        return replica.names("", namespace, prefix);
    }

    @Override
    public Map<String, V> asMap() {
        return MapView.of(this::keys, this::get);
    }

    @Override
    public CompletableFuture<WriteResult> put(String key, V value) {
        return write(key, codec.encodeForStorage(key, value));
    }

    @Override
    public CompletableFuture<WriteResult> put(String key, V value, Duration timeToLive) {
        return replica.write(
                StateKey.shared(namespace, key), codec.encodeForStorage(key, value), null, true, timeToLive);
    }

    @Override
    public CompletableFuture<WriteResult> putAll(Map<String, ? extends V> values) {
        return replica.writeAll(codec.encodeForStorage(values), key -> StateKey.shared(namespace, key), true);
    }

    @Override
    public CompletableFuture<WriteResult> remove(String key) {
        return write(key, null);
    }

    private CompletableFuture<WriteResult> write(String key, byte @Nullable [] value) {
        return replica.write(StateKey.shared(namespace, key), value, null, true);
    }

    @Override
    public Subscription onChange(Consumer<? super Change<V>> listener) {
        Objects.requireNonNull(listener, "listener must not be null");
        return listen(key -> true, listener);
    }

    @Override
    public Subscription onChange(String prefix, Consumer<? super Change<V>> listener) {
        Objects.requireNonNull(listener, "listener must not be null");
        StateKey.checkName(Objects.requireNonNull(prefix, "prefix must not be null"));
        return listen(key -> key.startsWith(prefix), listener);
    }

    @Override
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
