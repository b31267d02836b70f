package dev.grapevine.agent.web;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DatabindException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.exc.UnrecognizedPropertyException;
import tools.jackson.databind.json.JsonMapper;

/** Reads and writes the bodies of the HTTP API. */
public final class Json {
    /** Clients spell the names of fields in different cases: {@code ID}, {@code Id}, {@code id}. */
    public static final JsonMapper MAPPER = JsonMapper.builder()
            .enable(MapperFeature.ACCEPT_CASE_INSENSITIVE_PROPERTIES)
            .build();

    /** The same, but refuses unknown fields, which in a file are typing errors. */
    public static final JsonMapper STRICT = MAPPER.rebuild()
            .enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .build();

    private Json() {}

    /** What is wrong with a text, for its author. */
    public static String problem(JacksonException wrong) {
        if (wrong instanceof UnrecognizedPropertyException unknown)
            return "there is no field '" + unknown.getPropertyName() + "'";
        if (!(wrong instanceof DatabindException))
            return "this is no JSON: " + wrong.getOriginalMessage().replaceFirst(" \\(start marker.*", "");
        String field = wrong.getPath().stream()
                .map(JacksonException.Reference::getPropertyName)
                .filter(Objects::nonNull)
                .collect(Collectors.joining("."));
        return field.isEmpty() ? "this is no JSON object" : "the field " + field + " has a wrong value";
    }

    /** An object from its names and values, in this order. Values may be null. */
    @SuppressWarnings("NullAway") // JSON has nulls, and a map of them is awkward to declare everywhere
    public static Map<String, Object> object(@Nullable Object... namesAndValues) {
        Map<String, Object> object = new LinkedHashMap<>();
        for (int i = 0; i < namesAndValues.length; i += 2)
            object.put((String) namesAndValues[i], namesAndValues[i + 1]);
        return object;
    }

    /** Clients send null for what they leave out. */
    public static <T> List<T> orEmpty(@Nullable List<T> list) {
        if (list == null) return List.of();
        List<T> present = new ArrayList<>(list);
        present.removeIf(each -> each == null);
        return present;
    }
}
