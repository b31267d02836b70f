package dev.grapevine.node.state;

import dev.grapevine.ORSet;
import dev.grapevine.Subscription;
import dev.grapevine.WriteResult;
import dev.grapevine.node.codec.CheckedCodec;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.StateKey;
import dev.grapevine.wire.Wire;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A view of one namespace of the {@link Replica}, whose keys are the elements. */
final class LocalORSet<E> implements ORSet<E> {
    private static final byte[] NO_VALUE = new byte[0];

    private final Replica replica;
    private final String namespace;
    private final CollectionReader<E> reader;
    private final CheckedCodec<E> codec;

    LocalORSet(Replica replica, String name, CheckedCodec<E> codec) {
        this.replica = replica;
        this.namespace = Namespaces.set(name);
        this.reader = new CollectionReader<>(
                replica, StateKey.shared(namespace, ""), codec, (key, bytes, row) -> decode(key));
        this.codec = codec;
    }

    @Override
    public boolean contains(E element) {
        return reader.contains(keyOfElement(element));
    }

    @Override
    public Set<E> asSet() {
        return Collections.unmodifiableSet(new MapView.LiveSet<E>() {
            @Override
            public Iterator<E> iterator() {
                return reader.values(key -> true, (key, element) -> element);
            }

            @Override
            public int size() {
                return reader.size();
            }

            @Override
            @SuppressWarnings("unchecked") // the codec rejects another type
            public boolean contains(@Nullable Object element) {
                try {
                    return element != null && LocalORSet.this.contains((E) element);
                } catch (IllegalArgumentException e) { // it cannot be an element
                    return false;
                }
            }
        });
    }

    @Override
    public CompletableFuture<WriteResult> add(E element) {
        return write(keyForStorage(element), NO_VALUE);
    }

    @Override
    public CompletableFuture<WriteResult> add(E element, Duration timeToLive) {
        return replica.write(StateKey.shared(namespace, keyForStorage(element)), NO_VALUE, null, false, timeToLive);
    }

    @Override
    public CompletableFuture<WriteResult> addAll(Collection<? extends E> elements) {
        Map<String, byte[]> entries = new LinkedHashMap<>();
        for (E element : elements) entries.put(keyForStorage(element), NO_VALUE);
        return replica.writeAll(entries, key -> StateKey.shared(namespace, key), false);
    }

    private String keyForStorage(E element) {
        return isOwnKey(element) ? (String) element : SetElements.keyOf(codec.encodeForStorage(null, element));
    }

    @Override
    public CompletableFuture<WriteResult> remove(E element) {
        return write(keyOfElement(element), null);
    }

    @Override
    public CompletableFuture<WriteResult> clear() {
        return writeEach(null, 0);
    }

    @Override
    public CompletableFuture<WriteResult> expireAfter(Duration timeToLive) {
        return writeEach(NO_VALUE, Replica.toMillis(timeToLive));
    }

    private CompletableFuture<WriteResult> writeEach(byte @Nullable [] value, long timeToLiveMillis) {
        Set<String> keys = new LinkedHashSet<>();
        reader.names(key -> true, key -> key).forEachRemaining(keys::add);
        return replica.writeInParts(
                StateKey.shared(namespace, ""),
                keys,
                key -> new StateCommand.Write(StateKey.shared(namespace, key), value, null, false, timeToLiveMillis));
    }

    private CompletableFuture<WriteResult> write(String key, byte @Nullable [] value) {
        return replica.write(StateKey.shared(namespace, key), value, null, false);
    }

    @Override
    public Subscription onChange(Consumer<? super Change<E>> listener) {
        Objects.requireNonNull(listener, "listener must not be null");
        return replica.listen(namespace, key -> true, change -> {
            boolean present = change.after().hasValue();
            // Concurrent adds change the entry without changing the set.
            if (present != change.before().hasValue())
                elementOf(change.key().name()).ifPresent(element -> listener.accept(new Change<>(element, present)));
        });
    }

    /** Returns whether encoding the element and making a key of the bytes would only yield the element again. */
    private boolean isOwnKey(E element) {
        return codec.isString()
                && element instanceof String text
                && SetElements.isPlain(text)
                && Wire.isValidUnicode(text);
    }

    private String keyOfElement(E element) {
        return isOwnKey(element) ? (String) element : SetElements.keyOf(codec.encode(null, element));
    }

    private Optional<E> elementOf(String key) {
        return CheckedCodec.skippingFailure(() -> decode(key));
    }

    @SuppressWarnings("unchecked") // E is String
    private E decode(String key) {
        if (codec.isString() && SetElements.isPlain(key)) return (E) key;
        return codec.decode(
                SetElements.bytesOf(key),
                key,
                () -> codec.failures().writerOf(replica.store().get(StateKey.shared(namespace, key))));
    }
}
