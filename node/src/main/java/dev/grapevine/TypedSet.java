package dev.grapevine;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * An {@link ORSet} with a {@link Codec}. Two elements are the same if their bytes are, so the codec must encode equal
 * elements identically, in every version of the application. An element has at most 255 bytes if they are UTF-8, and
 * otherwise 190. Thread-safe.
 *
 * @param <E> the type of the elements
 */
public final class TypedSet<E> {
    /** An element was added to the set or removed from it. */
    public record Change<E>(E element, boolean present) {}

    private static final String BINARY = "\1"; // precedes an element in Base64; text is stored as it is

    private final ORSet set;
    private final CheckedCodec<E> codec;

    TypedSet(ORSet set, CheckedCodec<E> codec) {
        this.set = set;
        this.codec = codec;
    }

    /** Returns whether the local replica contains the element. */
    public boolean contains(E element) {
        return set.contains(toText(codec.encode("", element)));
    }

    /** Returns a {@linkplain ReplicatedState weakly consistent} copy of the elements that can be decoded. */
    public Set<E> elements() {
        Set<E> elements = new LinkedHashSet<>();
        for (String text : set.elements()) decode(text).ifPresent(elements::add);
        return elements;
    }

    /**
     * Adds an element.
     *
     * @throws IllegalArgumentException if the codec cannot encode it, or cannot decode the result
     */
    public CompletableFuture<WriteResult> add(E element) {
        return set.add(toText(codec.encodeForStorage("", element)));
    }

    /** Removes an element. */
    public CompletableFuture<WriteResult> remove(E element) {
        return set.remove(toText(codec.encode("", element)));
    }

    /**
     * Like {@link ORSet#listen}. A value that cannot be
     * decoded is skipped, and reported to {@link Grapevine#onDecodingFailure}.
     */
    public Subscription listen(Consumer<? super Change<E>> listener) {
        return set.listen(change -> decode(change.element())
                .ifPresent(element -> listener.accept(new Change<>(element, change.present()))));
    }

    private Optional<E> decode(String text) {
        return CheckedCodec.skippingFailure(
                () -> codec.decode(fromText(text), text, () -> codec.failures().writerOf(set.entry(text))));
    }

    private static String toText(byte[] bytes) {
        String text = new String(bytes, StandardCharsets.UTF_8);
        boolean isText = !text.isEmpty()
                && !text.startsWith(BINARY)
                && Arrays.equals(text.getBytes(StandardCharsets.UTF_8), bytes);
        return isText ? text : BINARY + Base64.getEncoder().withoutPadding().encodeToString(bytes);
    }

    private static byte[] fromText(String text) {
        try {
            if (text.startsWith(BINARY)) return Base64.getDecoder().decode(text.substring(1));
        } catch (IllegalArgumentException e) {
            // An untyped ORSet added it, so it is text after all.
        }
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
