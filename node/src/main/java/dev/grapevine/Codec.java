package dev.grapevine;

import dev.grapevine.wire.Utf8;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.function.Function;

/**
 * Converts the values of a map, set, topic, RPC method or query to bytes and back. Only the bytes travel, so no class is
 * ever chosen by a peer, and one name may be opened with different codecs. The module {@code grapevine-jackson} has a codec for records.
 *
 * <p>Implementations must be thread-safe, must treat the bytes as untrusted, and should accept those of the previous and
 * the next version of the application. They never run on the event loop.
 *
 * @param <T> the type of the values, which are never null
 */
public interface Codec<T> {
    /** UTF-8. Rejects malformed bytes and unpaired surrogates instead of replacing them. */
    Codec<String> STRING = new Codec<>() {
        @Override
        public byte[] encode(String value) throws IOException {
            return Utf8.encode(value);
        }

        @Override
        public String decode(byte[] bytes) throws IOException {
            return Utf8.decode(bytes, 0, bytes.length);
        }
    };

    /** The bytes themselves. */
    Codec<byte[]> BYTES = of(bytes -> bytes, bytes -> bytes);

    /** Decimal digits in ASCII, so that the value can also be read and written as a string or as JSON. */
    Codec<Long> LONG = of(
            value -> value.toString().getBytes(StandardCharsets.US_ASCII),
            bytes -> Long.valueOf(new String(bytes, StandardCharsets.US_ASCII)));

    /** Returns the bytes of a value. The node copies what it keeps of them. */
    byte[] encode(T value) throws IOException;

    /**
     * Returns the value of these bytes, which it may keep.
     *
     * @throws IOException or any {@link RuntimeException} if they are not a value; see {@link DecodingException}
     */
    T decode(byte[] bytes) throws IOException;

    /** Returns a codec made of two functions. */
    static <T> Codec<T> of(Function<? super T, byte[]> encoder, Function<byte[], ? extends T> decoder) {
        Objects.requireNonNull(encoder, "encoder must not be null");
        Objects.requireNonNull(decoder, "decoder must not be null");
        return new Codec<>() {
            @Override
            public byte[] encode(T value) {
                return encoder.apply(value);
            }

            @Override
            public T decode(byte[] bytes) {
                return decoder.apply(bytes);
            }
        };
    }
}
