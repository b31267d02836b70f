package dev.grapevine.node.state;

import dev.grapevine.LwwMap;
import dev.grapevine.Subscription;
import dev.grapevine.node.codec.CheckedCodec;
import dev.grapevine.state.Entry;
import dev.grapevine.state.Namespaces;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A view of one namespace of the {@link Replica}, whose conflicts the last writer wins. */
final class LocalLwwMap<V> extends LocalMap<V, LwwMap.Change<V>> implements LwwMap<V> {
    private final CollectionReader<V> reader;

    LocalLwwMap(Replica replica, String name, CheckedCodec<V> codec) {
        super(replica, Namespaces.lwwMap(name), codec, true);
        this.reader = new CollectionReader<>(
                replica,
                stateKey(""),
                codec,
                (key, bytes, row) ->
                        decode(key, bytes, () -> row == null ? replica.store().get(stateKey(key)) : row.entry()));
    }

    @Override
    CollectionReader<V> reader() {
        return reader;
    }

    @Override
    public Optional<V> get(String key) {
        return Optional.ofNullable(reader.get(key));
    }

    private V decode(String key, byte[] bytes, Supplier<@Nullable Entry> source) {
        return codec.decode(bytes, key, () -> codec.failures().writerOf(source.get()));
    }

    @Override
    public Map<String, V> asMap() {
        return MapView.of(reader);
    }

    @Override
    Subscription listen(Predicate<String> keys, Consumer<? super Change<V>> listener) {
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

    /** A concurrent write that loses the conflict changes the entry, but not its visible value. An audit may repair only the bytes. */
    private static boolean isSame(Entry before, Entry after) {
        if (!before.hasValue() || !after.hasValue()) return before.hasValue() == after.hasValue();
        return before.latest().equals(after.latest())
                && before.latest().value().equals(after.latest().value());
    }
}
