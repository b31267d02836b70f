package dev.grapevine.agent.http;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.exc.InputCoercionException;
import tools.jackson.core.exc.StreamConstraintsException;
import tools.jackson.core.exc.StreamReadException;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.cfg.CoercionAction;
import tools.jackson.databind.cfg.CoercionInputShape;
import tools.jackson.databind.cfg.EnumFeature;
import tools.jackson.databind.exc.UnrecognizedPropertyException;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.type.LogicalType;

/** The agent's Jackson configuration. Field names are case-insensitive on input, as they are in Consul. */
public final class Json {
    private static final JsonMapper MAPPER = JsonMapper.builder()
            .enable(MapperFeature.ACCEPT_CASE_INSENSITIVE_PROPERTIES, MapperFeature.ACCEPT_CASE_INSENSITIVE_ENUMS)
            .disable(EnumFeature.READ_ENUMS_USING_TO_STRING, EnumFeature.WRITE_ENUMS_USING_TO_STRING)
            .disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT)
            .withCoercionConfig(
                    LogicalType.Boolean, config -> config.setCoercion(CoercionInputShape.Integer, CoercionAction.Fail))
            .build();

    private Json() {}

    public static byte[] write(Object value) {
        return MAPPER.writeValueAsBytes(value);
    }

    static String writeString(Object value) {
        return MAPPER.writeValueAsString(value);
    }

    /**
     * Parses a document. Ignores unknown fields, since clients send more than the agent uses.
     *
     * @throws IllegalArgumentException naming the invalid field, if there is one
     */
    public static <T> T read(byte[] bytes, Class<T> type) {
        return bind(() -> MAPPER.readValue(bytes, type));
    }

    /** Parses an object whose values are strings; see {@link #read}. */
    public static Map<String, String> readStringMap(byte[] bytes) {
        return bind(() -> MAPPER.readValue(bytes, new TypeReference<Map<String, String>>() {}));
    }

    /**
     * Binds maps, lists and scalars from a configuration file. Rejects unknown fields, which are typos there.
     *
     * @throws IllegalArgumentException naming the invalid field, if there is one
     */
    public static <T> T convertStrictly(Object value, Class<T> type) {
        return bind(() -> MAPPER.readerFor(type)
                .with(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                .<T>readValue(write(value)));
    }

    private static <T> T bind(Supplier<@Nullable T> reader) {
        try {
            T value = reader.get();
            if (value == null) throw new IllegalArgumentException("expected a single JSON object");
            return value;
        } catch (StreamReadException | StreamConstraintsException e) {
            if (e instanceof InputCoercionException) throw invalidValue(e);
            throw new IllegalArgumentException(
                    "invalid JSON: " + e.getOriginalMessage().replaceFirst(" \\(start marker.*", ""), e);
        } catch (UnrecognizedPropertyException e) {
            throw new IllegalArgumentException("unknown field '" + e.getPropertyName() + "'", e);
        } catch (JacksonException e) {
            throw invalidValue(e);
        }
    }

    private static IllegalArgumentException invalidValue(JacksonException cause) {
        String field = cause.getPath().stream()
                .map(JacksonException.Reference::getPropertyName)
                .filter(Objects::nonNull)
                .collect(Collectors.joining("."));
        return new IllegalArgumentException(
                field.isEmpty() ? "expected a single JSON object" : "invalid value for field " + field, cause);
    }

    /** Returns the non-null elements of a list that may itself be null, as clients send for omitted values. */
    public static <T> List<T> orEmpty(@Nullable List<T> list) {
        return list == null ? List.of() : list.stream().filter(Objects::nonNull).toList();
    }
}
