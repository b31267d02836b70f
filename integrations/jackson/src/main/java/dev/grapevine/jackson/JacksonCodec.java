package dev.grapevine.jackson;

import dev.grapevine.Codec;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Type;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Encodes records, Kotlin data classes and other values as JSON, with the application's Jackson 2 or Jackson 3.
 * Thread-safe.
 *
 * <pre>{@code
 * record Limits(int requests, int connections) {}
 * node.state().lwwMap("limits", JacksonCodec.of(Limits.class)).put("free", new Limits(100, 5));
 * }</pre>
 *
 * <p>With any mapper it suits rolling upgrades: it ignores unknown properties, and leaves missing ones null or zero. A
 * record's constructor can replace or reject those; a Kotlin class gets its default values.
 *
 * <p>The default mapper is of Jackson 3 if that is there, and otherwise of Jackson 2, set up so that each reads what the
 * other writes. It sorts the keys of maps, so that equal values have equal bytes unless they contain a {@code Set}
 * without an order. Of Jackson's modules it uses those for Kotlin, {@code java.time}, {@code Optional} and parameter
 * names, if they are there.
 *
 * <p>It finds out by itself whether values are {@linkplain #isImmutable immutable}, so that collections can keep them decoded.
 *
 * <p>No class name from the network is ever loaded. With any mapper, a value that names its class ({@code
 * JsonTypeInfo.Id.CLASS}, default typing, a property of the type {@code Class}) fails to decode. Use {@code Id.NAME} with
 * {@code JsonSubTypes}, or a sealed interface.
 *
 * @param <T> the type of the values
 */
public final class JacksonCodec<T> implements Codec<T> {
    // No signature here names a type of Jackson: compilers and reflection would need both versions to resolve it.
    private final Codec<T> codec;

    private final Type type;
    private final boolean hasDefaultMapper;

    private JacksonCodec(Codec<T> codec, Type type, boolean hasDefaultMapper) {
        this.codec = codec;
        this.type = type;
        this.hasDefaultMapper = hasDefaultMapper;
    }

    /**
     * Returns a codec with the default mapper.
     *
     * @throws IllegalStateException if Jackson is missing, or its module for Kotlin and the type needs it; the message
     *     says what to add
     */
    public static <T> JacksonCodec<T> of(Class<T> type) {
        return of((Type) type);
    }

    /**
     * Like {@link #of(Class)}, for a generic type such as {@code new TypeReference<List<Order>>() {}.getType()}. The
     * compiler cannot check that it is {@code T}.
     */
    public static <T> JacksonCodec<T> of(Type type) {
        return new JacksonCodec<>(
                Mappers.defaultCodec(Objects.requireNonNull(type, "type must not be null")), type, true);
    }

    /**
     * Returns a codec with a copy of the application's mapper, which may be for another format, such as CBOR.
     *
     * @param mapper an {@code ObjectMapper} of Jackson 2 or 3
     * @throws IllegalArgumentException if {@code mapper} is something else
     * @throws IllegalStateException if the type needs Jackson's module for Kotlin, and the mapper lacks it
     */
    public static <T> JacksonCodec<T> of(Class<T> type, Object mapper) {
        return of((Type) type, mapper);
    }

    /** Like {@link #of(Class, Object)}, for a {@linkplain #of(Type) generic type}. */
    public static <T> JacksonCodec<T> of(Type type, Object mapper) {
        Objects.requireNonNull(type, "type must not be null");
        Objects.requireNonNull(mapper, "mapper must not be null");
        return new JacksonCodec<>(Mappers.copyOf(mapper).codec(type), type, false);
    }

    /** Throws an unchecked exception if Jackson cannot write the value. */
    @Override
    public byte[] encode(T value) {
        try {
            return codec.encode(value);
        } catch (IOException e) {
            throw new UncheckedIOException(e.getMessage(), e);
        }
    }

    /** Throws an unchecked exception if the bytes are not a value. */
    @Override
    public T decode(byte[] bytes) {
        try {
            return codec.decode(bytes);
        } catch (IOException e) {
            throw new UncheckedIOException(e.getMessage(), e);
        }
    }

    /**
     * Returns true for primitives and their wrappers, strings, enums, {@code BigDecimal}, {@code BigInteger}, {@code UUID}, {@code
     * URI} and the values of {@code java.time}, and for records, sealed interfaces and {@code Optional} that consist only of such
     * types. Arrays and collections count as mutable, since Jackson creates them so. Declare any other type with {@link
     * #immutable()}, such as a record whose constructor calls {@code List.copyOf}.
     */
    @Override
    public boolean isImmutable() {
        return ImmutableTypes.contains(type);
    }

    /** Codecs for one type with the default mapper are equal. One with a copy of another mapper equals only itself. */
    @Override
    public boolean equals(@Nullable Object other) {
        return this == other
                || other instanceof JacksonCodec<?> that
                        && hasDefaultMapper
                        && that.hasDefaultMapper
                        && type.equals(that.type);
    }

    @Override
    public int hashCode() {
        return hasDefaultMapper ? type.hashCode() : codec.hashCode();
    }
}
