package dev.grapevine;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * An application's codec, bound to one collection so that its errors say what they are about.
 *
 * @param kind such as {@code map}
 */
record CheckedCodec<T>(Codec<T> codec, String kind, String name, DecodingFailures failures) {
    CheckedCodec {
        Objects.requireNonNull(codec, "codec must not be null");
    }

    /** @throws IllegalArgumentException if the codec fails */
    byte[] encode(String key, T value) {
        Objects.requireNonNull(value, "value must not be null");
        try {
            return Objects.requireNonNull(codec.encode(value), "the codec returned null");
        } catch (IOException | RuntimeException e) {
            throw rejection("encode the value", key, e);
        }
    }

    /** Like {@link #encode}, but also rejects a value that nobody could read, since it would stay in every replica. */
    byte[] encodeForStorage(String key, T value) {
        byte[] bytes = encode(key, value);
        try {
            decodeNonNull(bytes.clone());
        } catch (IOException | RuntimeException e) {
            throw rejection("decode its own encoding of the value", key, e);
        }
        return bytes;
    }

    /** Encodes all values, so that a failure comes before the first write. */
    Map<String, byte[]> encodeForStorage(Map<String, ? extends T> values) {
        Map<String, byte[]> encoded = new LinkedHashMap<>();
        values.forEach((key, value) -> encoded.put(key, encodeForStorage(key, value)));
        return encoded;
    }

    private IllegalArgumentException rejection(String action, String key, Exception cause) {
        return new IllegalArgumentException(
                "the codec of " + kind + " \"" + name + "\" cannot " + action
                        + (key.isEmpty() ? "" : " of key \"" + key + "\"") + ": " + cause,
                cause);
    }

    /** @throws DecodingException after reporting it */
    T decode(byte[] bytes, String key, Supplier<String> origin) {
        try {
            return decodeNonNull(bytes);
        } catch (IOException
                | RuntimeException
                | StackOverflowError
                | LinkageError e) { // deep nesting; a missing class
            DecodingException failure = new DecodingException(kind, name, key, origin.get(), e);
            failures.report(failure);
            throw failure;
        }
    }

    private T decodeNonNull(byte[] bytes) throws IOException {
        return Objects.requireNonNull(codec.decode(bytes), "the codec returned null");
    }

    /** Returns the result of a read; empty if it fails to decode, which has then been reported. */
    static <R> Optional<R> skippingFailure(Supplier<R> read) {
        try {
            return Optional.of(read.get());
        } catch (DecodingException reported) {
            return Optional.empty();
        }
    }
}
