package dev.grapevine.node.state;

import dev.grapevine.MultiValueMap;
import dev.grapevine.Subscription;
import dev.grapevine.WriteResult;
import dev.grapevine.node.codec.CheckedCodec;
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

/** A view of one namespace of the {@link Replica}, whose conflicts leave siblings. */
final class LocalMultiValueMap<V> implements MultiValueMap<V> {
    private final Replica replica;
    private final String namespace;
    private final CheckedCodec<V> codec;

    LocalMultiValueMap(Replica replica, String name, CheckedCodec<V> codec) {
        this.replica = replica;
        this.namespace = Namespaces.multiValueMap(name);
        this.codec = codec;
    }

    @Override
    public Read<V> get(String key) {
        return read(key, replica.entry(StateKey.shared(namespace, key)));
    }

    private Read<V> read(String key, @Nullable Entry entry) {
        if (entry == null) return new Siblings<>(StateKey.shared(namespace, key), List.of(), VersionVector.EMPTY);
        List<V> values = new ArrayList<>();
        for (Sibling sibling : entry.liveSiblings())
            values.add(codec.decode(
                    sibling.value().bytes().clone(), key, () -> codec.failures().nameOf(sibling.origin())));
        return new Siblings<>(StateKey.shared(namespace, key), values, entry.context());
    }

    @Override
    public Set<String> keys(String prefix) {
        return replica.names("", namespace, prefix);
    }

    @Override
    public Map<String, List<V>> asMap() {
        return MapView.of(this::keys, key -> Optional.of(get(key).values()).filter(values -> !values.isEmpty()));
    }

    @Override
    public CompletableFuture<WriteResult> put(String key, V value) {
        return write(key, codec.encodeForStorage(key, value), null);
    }

    @Override
    public CompletableFuture<WriteResult> put(String key, V value, Read<V> context) {
        return write(key, codec.encodeForStorage(key, value), contextOf(key, context));
    }

    @Override
    public CompletableFuture<WriteResult> put(String key, V value, Duration timeToLive) {
        return writeExpiring(key, value, null, timeToLive);
    }

    @Override
    public CompletableFuture<WriteResult> put(String key, V value, Read<V> context, Duration timeToLive) {
        return writeExpiring(key, value, contextOf(key, context), timeToLive);
    }

    @Override
    public CompletableFuture<WriteResult> putAll(Map<String, ? extends V> values) {
        return replica.writeAll(codec.encodeForStorage(values), key -> StateKey.shared(namespace, key), false);
    }

    @Override
    public CompletableFuture<WriteResult> remove(String key) {
        return write(key, null, null);
    }

    @Override
    public CompletableFuture<WriteResult> remove(String key, Read<V> context) {
        return write(key, null, contextOf(key, context));
    }

    private VersionVector contextOf(String key, Read<V> read) {
        return Siblings.contextOf(read, StateKey.shared(namespace, key));
    }

    private CompletableFuture<WriteResult> write(String key, byte @Nullable [] value, @Nullable VersionVector context) {
        return replica.write(StateKey.shared(namespace, key), value, context, false);
    }

    private CompletableFuture<WriteResult> writeExpiring(
            String key, V value, @Nullable VersionVector context, Duration timeToLive) {
        return replica.write(
                StateKey.shared(namespace, key), codec.encodeForStorage(key, value), context, false, timeToLive);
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
            String key = change.key().name();
            CheckedCodec.skippingFailure(() -> new Change<>(key, read(key, change.after())))
                    .ifPresent(listener);
        });
    }
}
