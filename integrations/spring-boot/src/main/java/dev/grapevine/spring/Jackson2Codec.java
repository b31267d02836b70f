package dev.grapevine.spring;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.type.TypeFactory;
import com.fasterxml.jackson.databind.type.TypeModifier;
import com.fasterxml.jackson.databind.type.TypeParser;
import com.fasterxml.jackson.databind.util.LRUMap;
import dev.grapevine.Codec;
import java.io.IOException;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The counterpart of {@code JacksonCodec} for Spring Boot 3.5, which comes with Jackson 2. It too ignores unknown
 * properties, writes times as text, and loads no class whose name is in a value.
 *
 * @param <T> the type of the values
 */
public final class Jackson2Codec<T> implements Codec<T> {
    private static final ObjectMapper MAPPER = new ObjectMapper()
            .setTypeFactory(new NoClassLoading(null))
            .findAndRegisterModules()
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .enable(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS)
            .disable(
                    SerializationFeature.WRITE_DATES_AS_TIMESTAMPS, SerializationFeature.WRITE_DURATIONS_AS_TIMESTAMPS);

    private final Type type;

    private Jackson2Codec(Type type) {
        this.type = Objects.requireNonNull(type, "type must not be null");
    }

    /** Returns a codec for records or other values of a class. */
    public static <T> Codec<T> of(Class<T> type) {
        return new Jackson2Codec<>(type);
    }

    static Codec<?> of(Type type) {
        return new Jackson2Codec<>(type);
    }

    @Override
    public byte[] encode(T value) throws IOException {
        return MAPPER.writerFor(MAPPER.constructType(type)).writeValueAsBytes(value);
    }

    @Override
    public T decode(byte[] bytes) throws IOException {
        return MAPPER.readValue(bytes, MAPPER.constructType(type));
    }

    /** Jackson turns every class name into a class through its type factory. */
    private static final class NoClassLoading extends TypeFactory {
        private static final long serialVersionUID = 1;

        NoClassLoading(TypeModifier @Nullable [] modifiers) {
            super(new LRUMap<>(16, DEFAULT_MAX_CACHE_SIZE), new TypeParser(null), modifiers, null);
        }

        /** Modules call this, and the inherited version would return a factory that loads classes again. */
        @Override
        public TypeFactory withModifier(TypeModifier modifier) {
            List<TypeModifier> modifiers = new ArrayList<>(List.of(modifier));
            if (_modifiers != null) modifiers.addAll(List.of(_modifiers));
            return new NoClassLoading(modifiers.toArray(TypeModifier[]::new));
        }

        @Override
        public Class<?> findClass(String name) {
            throw new IllegalArgumentException("class names in values are not loaded; use JsonTypeInfo.Id.NAME");
        }
    }
}
