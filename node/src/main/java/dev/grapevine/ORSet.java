package dev.grapevine;

import dev.grapevine.state.Namespaces;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.StateKey;
import dev.grapevine.wire.Wire;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A replicated observed-remove set (OR-Set), a CRDT that any node may change. A remove covers only the adds that its
 * replica has seen, so an add wins against a concurrent remove. Thread-safe.
 * <pre>{@code
 * node.state().set("drained", Codec.STRING).add("rack-7");
 * }</pre>
 *
 * <p>Two elements are the same if their bytes are, so the codec must encode equal elements identically, in every version of
 * the application. An element has at most 255 bytes if they are UTF-8, and otherwise 190.
 *
 * @param <E> the type of the elements
 */
public final class ORSet<E> {
    /** An element was added to the set or removed from it. */
    public record Change<E>(E element, boolean present) {}

    // An element is stored as a key without a value: text as it is, anything else in Base64 after this prefix.
    private static final String BINARY = "\1";
    private static final byte[] NO_VALUE = new byte[0];

    private final Replica replica;
    private final String namespace;
    private final Function<String, Optional<byte[]>> reader;
    private final CheckedCodec<E> codec;

    ORSet(Replica replica, String name, CheckedCodec<E> codec) {
        this.replica = replica;
        this.namespace = Namespaces.set(name);
        this.reader = replica.reader("", namespace);
        this.codec = codec;
    }

    /** Returns whether the local replica contains the element. */
    public boolean contains(E element) {
        return reader.apply(keyOfElement(element)).isPresent();
    }

    /**
     * Returns a {@linkplain ReplicatedState weakly consistent} copy of the elements that can be decoded. Text is in
     * ascending order.
     */
    public Set<E> elements() {
        Set<E> elements = new LinkedHashSet<>();
        for (String key : replica.names("", namespace, "")) elementOf(key).ifPresent(elements::add);
        return elements;
    }

    /** Returns a live, read-only view. A lookup encodes one element; {@code size} and iteration copy the {@link #elements}. */
    public Set<E> asSet() {
        return Collections.unmodifiableSet(new MapView.LiveSet<E>(() -> List.copyOf(elements())) {
            @Override
            @SuppressWarnings("unchecked") // the codec rejects another type
            public boolean contains(@Nullable Object element) {
                try {
                    return element != null && ORSet.this.contains((E) element);
                } catch (IllegalArgumentException e) { // it cannot be an element
                    return false;
                }
            }
        });
    }

    /**
     * Adds an element.
     *
     * @throws IllegalArgumentException if the codec cannot encode it, or cannot decode the result
     */
    public CompletableFuture<WriteResult> add(E element) {
        return write(keyForStorage(element), NO_VALUE);
    }

    /**
     * Adds an element that {@linkplain ReplicatedState expires}. After concurrent adds it stays until the last of their deadlines.
     *
     * @param timeToLive from when the write is accepted, rounded up to milliseconds
     * @throws IllegalArgumentException if {@code timeToLive} is not positive, or more than 1000 years
     */
    public CompletableFuture<WriteResult> add(E element, Duration timeToLive) {
        return replica.write(StateKey.shared(namespace, keyForStorage(element)), NO_VALUE, null, false, timeToLive);
    }

    /**
     * Adds several elements. This is no transaction: members may see some of them before the others. If one is invalid,
     * nothing is written.
     *
     * @return the last write, whose replication implies that of the others; fails if any of them does
     */
    public CompletableFuture<WriteResult> addAll(Collection<? extends E> elements) {
        Map<String, byte[]> entries = new LinkedHashMap<>();
        for (E element : elements) entries.put(keyForStorage(element), NO_VALUE);
        return replica.writeAll(entries, key -> StateKey.shared(namespace, key), false);
    }

    private String keyForStorage(E element) {
        return isOwnKey(element) ? (String) element : keyOf(codec.encodeForStorage(null, element));
    }

    /** Removes an element. */
    public CompletableFuture<WriteResult> remove(E element) {
        return write(keyOfElement(element), null);
    }

    /**
     * Removes all elements of the local replica. An empty set takes no space. This is no transaction, and an element that is added
     * again before the future completes may be removed.
     *
     * @return the last write, whose replication implies that of the others; fails if any of them does
     */
    public CompletableFuture<WriteResult> clear() {
        return writeEach(null, 0);
    }

    /**
     * Lets the whole set expire, by {@linkplain #add(Object, Duration) adding} each element of the local replica again.
     *
     * @return the last write, whose replication implies that of the others; fails if any of them does
     * @throws IllegalArgumentException if {@code timeToLive} is not positive, or more than 1000 years
     */
    public CompletableFuture<WriteResult> expireAfter(Duration timeToLive) {
        return writeEach(NO_VALUE, Replica.toMillis(timeToLive));
    }

    private CompletableFuture<WriteResult> writeEach(byte @Nullable [] value, long timeToLiveMillis) {
        return replica.writeInParts(
                replica.names("", namespace, ""),
                key -> new StateCommand.Write(StateKey.shared(namespace, key), value, null, false, timeToLiveMillis));
    }

    private CompletableFuture<WriteResult> write(String key, byte @Nullable [] value) {
        return replica.write(StateKey.shared(namespace, key), value, null, false);
    }

    /**
     * Adds a listener for added and removed elements. If it falls behind, it gets the net change of each. An element that
     * cannot be decoded is skipped, and reported to {@link Grapevine#onDecodingFailure}.
     */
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
        return codec.isString() && element instanceof String text && isPlain(text) && Wire.isValidUnicode(text);
    }

    private static boolean isPlain(String text) {
        return !text.isEmpty() && !text.startsWith(BINARY);
    }

    private String keyOfElement(E element) {
        return isOwnKey(element) ? (String) element : keyOf(codec.encode(null, element));
    }

    private static String keyOf(byte[] bytes) {
        String text = new String(bytes, StandardCharsets.UTF_8);
        return isPlain(text) && Arrays.equals(text.getBytes(StandardCharsets.UTF_8), bytes)
                ? text
                : BINARY + Base64.getEncoder().withoutPadding().encodeToString(bytes);
    }

    @SuppressWarnings("unchecked") // E is String
    private Optional<E> elementOf(String key) {
        if (codec.isString() && isPlain(key)) return Optional.of((E) key);
        return CheckedCodec.skippingFailure(() -> codec.decode(
                bytesOf(key),
                key,
                () -> codec.failures().writerOf(replica.store().get(StateKey.shared(namespace, key)))));
    }

    private static byte[] bytesOf(String key) {
        try {
            if (key.startsWith(BINARY)) return Base64.getDecoder().decode(key.substring(1));
        } catch (IllegalArgumentException e) {
            // A peer can send any key, so this is text after all.
        }
        return key.getBytes(StandardCharsets.UTF_8);
    }
}
