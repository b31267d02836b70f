package dev.grapevine.node.state;

import dev.grapevine.MultiValueMap;
import dev.grapevine.Subscription;
import dev.grapevine.WriteResult;
import dev.grapevine.node.codec.CheckedCodec;
import dev.grapevine.state.Entry;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.Sibling;
import dev.grapevine.state.StoredRow;
import dev.grapevine.state.VersionVector;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** A view of one namespace of the {@link Replica}, whose conflicts leave siblings. */
final class LocalMultiValueMap<V> extends LocalMap<V, MultiValueMap.Change<V>> implements MultiValueMap<V> {
    private final CollectionReader<List<V>> reader;

    LocalMultiValueMap(Replica replica, String name, CheckedCodec<V> codec) {
        super(replica, Namespaces.multiValueMap(name), codec, false);
        // An accepted write supersedes all siblings.
        this.reader = new CollectionReader<>(
                replica,
                stateKey(""),
                codec,
                (key, bytes, row) ->
                        row == null ? List.of(codec.decode(bytes, key, replica::owner)) : decode(key, row.entry()));
    }

    @Override
    CollectionReader<List<V>> reader() {
        return reader;
    }

    @Override
    public Read<V> get(String key) {
        StoredRow row = reader.appliedRow(key);
        if (row == null) return new Siblings<>(stateKey(key), List.of(), VersionVector.EMPTY);
        List<V> values = reader.valueOf(key, row);
        return new Siblings<>(
                stateKey(key), values == null ? List.of() : values, row.entry().context());
    }

    private Read<V> read(String key, Entry entry) {
        return new Siblings<>(stateKey(key), decode(key, entry), entry.context());
    }

    private List<V> decode(String key, Entry entry) {
        List<V> values = new ArrayList<>();
        for (Sibling sibling : entry.liveSiblings())
            values.add(codec.decode(
                    sibling.value().bytes().clone(), key, () -> codec.failures().nameOf(sibling.origin())));
        return List.copyOf(values);
    }

    @Override
    public Map<String, List<V>> asMap() {
        return MapView.of(reader);
    }

    @Override
    public CompletableFuture<WriteResult> put(String key, V value, Read<V> context) {
        byte[] bytes = codec.encodeForStorage(key, value);
        return replica.write(stateKey(key), bytes, contextOf(key, context), false);
    }

    @Override
    public CompletableFuture<WriteResult> put(String key, V value, Read<V> context, Duration timeToLive) {
        VersionVector superseded = contextOf(key, context);
        return replica.write(stateKey(key), codec.encodeForStorage(key, value), superseded, false, timeToLive);
    }

    @Override
    public CompletableFuture<WriteResult> remove(String key, Read<V> context) {
        return replica.write(stateKey(key), null, contextOf(key, context), false);
    }

    private VersionVector contextOf(String key, Read<V> read) {
        return Siblings.contextOf(read, stateKey(key));
    }

    @Override
    Subscription listen(Predicate<String> keys, Consumer<? super Change<V>> listener) {
        return replica.listen(namespace, keys, change -> {
            String key = change.key().name();
            CheckedCodec.skippingFailure(() -> new Change<>(key, read(key, change.after())))
                    .ifPresent(listener);
        });
    }
}
