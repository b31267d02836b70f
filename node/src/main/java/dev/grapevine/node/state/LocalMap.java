package dev.grapevine.node.state;

import dev.grapevine.Subscription;
import dev.grapevine.WriteResult;
import dev.grapevine.node.codec.CheckedCodec;
import dev.grapevine.state.StateKey;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * What the two kinds of map have in common: a view of one namespace of the {@link Replica}.
 *
 * @param <C> what a listener is told of a change
 */
abstract class LocalMap<V, C> {
    final Replica replica;
    final String namespace;
    final CheckedCodec<V> codec;
    private final boolean lww;

    LocalMap(Replica replica, String namespace, CheckedCodec<V> codec, boolean lww) {
        this.replica = replica;
        this.namespace = namespace;
        this.codec = codec;
        this.lww = lww;
    }

    final StateKey stateKey(String key) {
        return StateKey.shared(namespace, key);
    }

    abstract CollectionReader<?> reader();

    public Set<String> keys(String prefix) {
        return reader().sortedNames(prefix);
    }

    public CompletableFuture<WriteResult> put(String key, V value) {
        byte[] bytes = codec.encodeForStorage(key, value);
        return replica.write(stateKey(key), bytes, null, lww);
    }

    public CompletableFuture<WriteResult> put(String key, V value, Duration timeToLive) {
        return replica.write(stateKey(key), codec.encodeForStorage(key, value), null, lww, timeToLive);
    }

    public CompletableFuture<WriteResult> putAll(Map<String, ? extends V> values) {
        return replica.writeAll(codec.encodeForStorage(values), this::stateKey, lww);
    }

    public CompletableFuture<WriteResult> remove(String key) {
        return replica.write(stateKey(key), null, null, lww);
    }

    public Subscription onChange(Consumer<? super C> listener) {
        return onChange("", listener);
    }

    public Subscription onChange(String prefix, Consumer<? super C> listener) {
        Objects.requireNonNull(listener, "listener must not be null");
        StateKey.checkName(Objects.requireNonNull(prefix, "prefix must not be null"));
        return listen(key -> key.startsWith(prefix), listener);
    }

    public Subscription onKeyChange(String key, Consumer<? super C> listener) {
        Objects.requireNonNull(listener, "listener must not be null");
        return listen(StateKey.checkName(key)::equals, listener);
    }

    abstract Subscription listen(Predicate<String> keys, Consumer<? super C> listener);
}
