package dev.grapevine.jackson;

import dev.grapevine.Codec;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.type.TypeFactory;
import tools.jackson.databind.type.TypeModifier;
import tools.jackson.databind.util.LookupCache;
import tools.jackson.databind.util.SimpleLookupCache;

/**
 * Encodes records and other values as JSON. Thread-safe.
 *
 * <pre>{@code
 * record Limits(int requests, int connections) {}
 * node.state().lwwMap("limits", JacksonCodec.of(Limits.class)).put("free", new Limits(100, 5));
 * }</pre>
 *
 * <p>The default mapper suits rolling upgrades: it ignores unknown properties, and leaves missing ones null or zero. A
 * record's constructor can replace or reject those. It sorts the keys of maps, so that equal values have equal bytes
 * unless they contain a {@code Set} without an order.
 *
 * <p>No class name from the network is ever loaded. With any mapper, a value that names its class ({@code
 * JsonTypeInfo.Id.CLASS}, default typing, a property of the type {@code Class}) fails to decode. Use {@code Id.NAME} with
 * {@code JsonSubTypes}, or a sealed interface.
 *
 * @param <T> the type of the values
 */
public final class JacksonCodec<T> implements Codec<T> {
    private static final ObjectMapper DEFAULT_MAPPER = withoutClassLoading(JsonMapper.builder()
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .disable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
            .enable(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS)
            .disable(SerializationFeature.FAIL_ON_ORDER_MAP_BY_INCOMPARABLE_KEY)
            .build());

    private final ObjectReader reader;
    private final ObjectWriter writer;

    private JacksonCodec(ObjectMapper mapper, Type type) {
        JavaType resolved = mapper.constructType(Objects.requireNonNull(type, "type must not be null"));
        reader = mapper.readerFor(resolved);
        writer = mapper.writerFor(resolved);
    }

    /** Returns a codec with the default mapper. */
    public static <T> JacksonCodec<T> of(Class<T> type) {
        return new JacksonCodec<>(DEFAULT_MAPPER, type);
    }

    /** Returns a codec for a generic type, such as {@code new TypeReference<List<Order>>() {}}. */
    public static <T> JacksonCodec<T> of(TypeReference<T> type) {
        return new JacksonCodec<>(DEFAULT_MAPPER, type.getType());
    }

    /** Returns a codec with a copy of the application's mapper, which may be for another format, such as CBOR. */
    public static <T> JacksonCodec<T> of(Class<T> type, ObjectMapper mapper) {
        return new JacksonCodec<>(withoutClassLoading(mapper), type);
    }

    /** Returns a codec for a generic type, with a copy of the application's mapper. */
    public static <T> JacksonCodec<T> of(TypeReference<T> type, ObjectMapper mapper) {
        return new JacksonCodec<>(withoutClassLoading(mapper), type.getType());
    }

    private static ObjectMapper withoutClassLoading(ObjectMapper mapper) {
        return mapper.rebuild()
                .typeFactory(new NoClassLoading(newCache(), null))
                .build();
    }

    @Override
    public byte[] encode(T value) {
        return writer.writeValueAsBytes(value);
    }

    @Override
    public T decode(byte[] bytes) {
        return reader.readValue(bytes);
    }

    private static LookupCache<Object, JavaType> newCache() {
        return new SimpleLookupCache<>(16, TypeFactory.DEFAULT_MAX_CACHE_SIZE);
    }

    /** Jackson turns every class name into a class through its type factory. */
    private static final class NoClassLoading extends TypeFactory {
        private static final long serialVersionUID = 1;

        NoClassLoading(LookupCache<Object, JavaType> cache, TypeModifier @Nullable [] modifiers) {
            super(cache, modifiers, null);
        }

        @Override
        public Class<?> findClass(String name) {
            throw new IllegalArgumentException("class names in values are not loaded; use JsonTypeInfo.Id.NAME");
        }

        // The inherited versions of these would return a factory that loads classes again.

        @Override
        public TypeFactory snapshot() {
            return this;
        }

        @Override
        public TypeFactory withClassLoader(ClassLoader loader) {
            return this;
        }

        @Override
        public TypeFactory withCache(LookupCache<Object, JavaType> cache) {
            return new NoClassLoading(cache, _modifiers);
        }

        @Override
        public TypeFactory withModifier(TypeModifier modifier) {
            List<TypeModifier> modifiers = new ArrayList<>(List.of(modifier));
            if (_modifiers != null) modifiers.addAll(List.of(_modifiers));
            return new NoClassLoading(newCache(), modifiers.toArray(TypeModifier[]::new));
        }
    }
}
