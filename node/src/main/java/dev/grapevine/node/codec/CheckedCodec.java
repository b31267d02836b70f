package dev.grapevine.node.codec;

import dev.grapevine.Codec;
import dev.grapevine.DecodingException;
import dev.grapevine.wire.Utf8;
import java.io.IOException;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An application's codec, bound to one collection so that its errors say what they are about. The {@code key} of its
 * methods is null for a value that has none.
 *
 * @param kind such as {@code map}
 */
@SuppressWarnings("ReferenceEquality") // the built-in codecs are singletons
public record CheckedCodec<T>(Codec<T> codec, String kind, String name, DecodingFailures failures) {
    public CheckedCodec {
        Objects.requireNonNull(codec, "codec must not be null");
    }

    public boolean isBytes() {
        return codec == Codec.BYTES;
    }

    public boolean isString() {
        return codec == Codec.STRING;
    }

    /** Returns whether values are worth keeping. A string or a number is decoded about as fast as it would be found. */
    public boolean keepsValues() {
        return !isString() && codec != Codec.LONG && codec.isImmutable();
    }

    /**
     * Returns bytes that may belong to the application, so whoever keeps them must copy them.
     *
     * @throws IllegalArgumentException if the codec fails
     */
    public byte[] encode(@Nullable String key, T value) {
        Objects.requireNonNull(value, "value must not be null");
        try {
            return Objects.requireNonNull(codec.encode(value), "the codec returned null");
        } catch (Exception e) {
            throw rejection("encode the value", key, e);
        }
    }

    /** Like {@link #encode}, but also rejects a value that nobody could read, since it would stay in every replica. */
    public byte[] encodeForStorage(@Nullable String key, T value) {
        byte[] bytes = encode(key, value);
        if (isBytes() || isString() || codec == Codec.LONG) return bytes;
        try {
            decodeNonNull(bytes.clone());
        } catch (Exception e) {
            throw rejection("decode its own encoding of the value", key, e);
        }
        return bytes;
    }

    /** Encodes all values, so that a failure comes before the first write. */
    public Map<String, byte[]> encodeForStorage(Map<String, ? extends T> values) {
        Map<String, byte[]> encoded = new LinkedHashMap<>();
        values.forEach((key, value) -> encoded.put(key, encodeForStorage(key, value)));
        return encoded;
    }

    private IllegalArgumentException rejection(String action, @Nullable String key, Exception cause) {
        return new IllegalArgumentException(
                "the codec of " + kind + " \"" + name + "\" cannot " + action
                        + (key == null ? "" : " of key \"" + key + "\"") + ": " + cause,
                cause);
    }

    /**
     * Decodes bytes that the codec may keep.
     *
     * @param origin gives the member that wrote them; null if it is unknown
     * @throws DecodingException after reporting it
     */
    public T decode(byte[] bytes, @Nullable String key, Supplier<@Nullable String> origin) {
        try {
            return decodeNonNull(bytes);
        } catch (Exception | StackOverflowError | LinkageError e) { // deep nesting; a missing class
            throw report(key, origin.get(), e);
        }
    }

    /** Decodes a topic message, which is part of a batch that others read too. Returns null after reporting a failure. */
    @SuppressWarnings("unchecked") // T is String
    public @Nullable T decodeMessage(byte[] batch, int offset, int length, long sequence, String origin) {
        try {
            return isString()
                    ? (T) Utf8.decode(batch, offset, length)
                    : decodeNonNull(Arrays.copyOfRange(batch, offset, offset + length));
        } catch (Exception | StackOverflowError | LinkageError e) {
            report(Long.toString(sequence), origin, e);
            return null;
        }
    }

    private DecodingException report(@Nullable String key, @Nullable String origin, Throwable cause) {
        DecodingException failure = new DecodingException(kind, name, key, origin, cause);
        failures.report(failure);
        return failure;
    }

    private T decodeNonNull(byte[] bytes) throws IOException {
        return Objects.requireNonNull(codec.decode(bytes), "the codec returned null");
    }

    /** Returns the result of a read; empty if it fails to decode, which has then been reported. */
    public static <R> Optional<R> skippingFailure(Supplier<R> read) {
        try {
            return Optional.of(read.get());
        } catch (DecodingException reported) {
            return Optional.empty();
        }
    }
}
