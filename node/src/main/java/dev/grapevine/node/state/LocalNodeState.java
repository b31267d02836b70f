package dev.grapevine.node.state;

import dev.grapevine.NodeState;
import dev.grapevine.Subscription;
import dev.grapevine.WriteResult;
import dev.grapevine.node.codec.CheckedCodec;
import dev.grapevine.stack.Arguments;
import dev.grapevine.state.Entry;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.StateKey;
import dev.grapevine.wire.Wire;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A view of the members' own state in the {@link Replica}. */
public record LocalNodeState<V>(Replica replica, String viewPrefix, CheckedCodec<V> codec, boolean showsHidden)
        implements NodeState<V> {
    public LocalNodeState {
        Objects.requireNonNull(viewPrefix, "prefix must not be null");
        if (!viewPrefix.isEmpty()) Wire.checkName("prefix", viewPrefix, StateKey.MAX_NAME_BYTES);
    }

    private String stored(String key) {
        String stored = StateKey.checkName(viewPrefix.concat(key)); // unlike +, concat rejects null
        if (!isShown(stored))
            throw new IllegalArgumentException("key " + stored + " is reserved for the service registry");
        return stored;
    }

    @Override
    public Optional<V> get(String owner, String key) {
        String stored = stored(key);
        return Optional.ofNullable(reader(owner).get(stored));
    }

    private boolean isShown(String stored) {
        return showsHidden || !Namespaces.isHidden(stored);
    }

    private CollectionReader<V> reader(String owner) {
        StateKey collection = StateKey.nodeState(Arguments.memberName(owner), "");
        return new CollectionReader<>(replica, collection, codec, (key, bytes, row) -> decode(owner, key, bytes));
    }

    private V decode(String owner, String stored, byte[] bytes) {
        return new CheckedCodec<>(codec.codec(), codec.kind(), owner, codec.failures())
                .decode(bytes, stored, () -> owner);
    }

    @Override
    public Set<String> keys(String owner, String prefix) {
        CollectionReader<V> reader = reader(owner);
        String start = stored(prefix);
        Set<String> keys = new TreeSet<>();
        for (String key : reader.sortedNames(start)) if (isShown(key)) keys.add(key.substring(viewPrefix.length()));
        return keys;
    }

    @Override
    public Map<String, V> asMap(String owner) {
        return MapView.ofNodeState(reader(owner), viewPrefix, showsHidden);
    }

    @Override
    public CompletableFuture<WriteResult> put(String key, V value) {
        return write(key, codec.encodeForStorage(key, value));
    }

    @Override
    public CompletableFuture<WriteResult> put(String key, V value, Duration timeToLive) {
        return replica.write(ownKey(key), codec.encodeForStorage(key, value), null, false, timeToLive);
    }

    @Override
    public CompletableFuture<WriteResult> putAll(Map<String, ? extends V> values) {
        return replica.writeAll(codec.encodeForStorage(values), this::ownKey, false);
    }

    @Override
    public CompletableFuture<WriteResult> remove(String key) {
        return write(key, null);
    }

    private CompletableFuture<WriteResult> write(String key, byte @Nullable [] value) {
        return replica.write(ownKey(key), value, null, false);
    }

    private StateKey ownKey(String key) {
        return StateKey.nodeState(replica.owner(), stored(key));
    }

    @Override
    public Subscription onChange(String prefix, Consumer<? super Change<V>> listener) {
        Objects.requireNonNull(listener, "listener must not be null");
        String start = stored(Objects.requireNonNull(prefix, "prefix must not be null"));
        return listen(key -> key.name().startsWith(start), listener);
    }

    @Override
    public Subscription onKeyChange(String key, Consumer<? super Change<V>> listener) {
        Objects.requireNonNull(listener, "listener must not be null");
        String stored = stored(key);
        return listen(candidate -> candidate.name().equals(stored), listener);
    }

    @Override
    public Subscription onKeyChange(String owner, String key, Consumer<? super Change<V>> listener) {
        Objects.requireNonNull(listener, "listener must not be null");
        return listen(StateKey.nodeState(Arguments.memberName(owner), stored(key))::equals, listener);
    }

    private Subscription listen(Predicate<StateKey> keys, Consumer<? super Change<V>> listener) {
        return replica.listen(
                key -> !key.isShared() && keys.test(key) && isShown(key.name()),
                change -> CheckedCodec.skippingFailure(() -> changeOf(change.key(), change.after()))
                        .ifPresent(listener));
    }

    private Change<V> changeOf(StateKey key, Entry entry) {
        byte[] bytes = entry.latestValue();
        return new Change<>(
                key.owner(),
                key.name().substring(viewPrefix.length()),
                bytes == null ? null : decode(key.owner(), key.name(), bytes),
                entry.hasExpired());
    }
}
