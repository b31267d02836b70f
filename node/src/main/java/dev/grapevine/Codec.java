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

        @Override
        public boolean isImmutable() {
            return true;
        }
    };

    /** The bytes themselves. */
    Codec<byte[]> BYTES = new Codec<>() {
        @Override
        public byte[] encode(byte[] value) {
            return value;
        }

        @Override
        public byte[] decode(byte[] bytes) {
            return bytes;
        }
    };

    /** Decimal digits in ASCII, so that the value can also be read and written as a string or as JSON. */
    Codec<Long> LONG = new Codec<>() {
        @Override
        public byte[] encode(Long value) {
            return value.toString().getBytes(StandardCharsets.US_ASCII);
        }

        @Override
        public Long decode(byte[] bytes) {
            return Long.valueOf(new String(bytes, StandardCharsets.US_ASCII));
        }

        @Override
        public boolean isImmutable() {
            return true;
        }
    };

    /** Returns the bytes of a value. The node copies what it keeps of them. */
    byte[] encode(T value) throws IOException;

    /**
     * Returns the value of these bytes, which it may keep.
     *
     * @throws IOException or any {@link RuntimeException} if they are not a value; see {@link DecodingException}
     */
    T decode(byte[] bytes) throws IOException;

    /**
     * Returns whether nobody can change a decoded value, or anything that it refers to. Replicated collections then {@linkplain
     * ReplicatedState keep values decoded}, and give the same object to all readers whose codecs are equal. It is false by default.
     */
    default boolean isImmutable() {
        return false;
    }

    /**
     * Returns this codec with the promise that its values are {@linkplain #isImmutable immutable}. Whoever breaks it, and changes a
     * value, changes what other readers on this node get.
     */
    default Codec<T> immutable() {
        record Immutable<V>(Codec<V> codec) implements Codec<V> {
            @Override
            public byte[] encode(V value) throws IOException {
                return codec.encode(value);
            }

            @Override
            public V decode(byte[] bytes) throws IOException {
                return codec.decode(bytes);
            }

            @Override
            public boolean isImmutable() {
                return true;
            }
        }
        return isImmutable() ? this : new Immutable<>(this);
    }

    /** Returns a codec made of two functions. It equals those that are made of the same two. */
    static <T> Codec<T> of(Function<? super T, byte[]> encoder, Function<byte[], ? extends T> decoder) {
        Objects.requireNonNull(encoder, "encoder must not be null");
        Objects.requireNonNull(decoder, "decoder must not be null");
        record Functions<V>(Function<? super V, byte[]> encoder, Function<byte[], ? extends V> decoder)
                implements Codec<V> {
            @Override
            public byte[] encode(V value) {
                return encoder.apply(value);
            }

            @Override
            public V decode(byte[] bytes) {
                return decoder.apply(bytes);
            }
        }
        return new Functions<T>(encoder, decoder);
    }
}
