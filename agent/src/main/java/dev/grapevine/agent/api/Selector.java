package dev.grapevine.agent.api;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A path into a document, such as {@code Service.Meta["a-b"]} or {@code Checks.Status}. It is resolved against the
 * document's type, so that a misspelt field is an error even if there are no documents. Fields are case-insensitive;
 * the keys of a map are not.
 *
 * @param type that of the selected value
 */
record Selector(List<Function<Object, @Nullable Object>> steps, Class<?> type) {
    private static final Pattern PART =
            Pattern.compile("(?:^|\\.)([^.\\[\\]]+)|\\[\\s*(?:\"([^\"]*)\"|`([^`]*)`)\\s*]");

    /** @throws IllegalArgumentException if {@code document} has no such field */
    static Selector parse(String text, Class<? extends Record> document) {
        List<Function<Object, @Nullable Object>> steps = new ArrayList<>();
        Type type = document;
        for (String part : parts(text)) {
            if (raw(type) == List.class) type = argument(type, 0);
            if (raw(type) == Map.class) {
                steps.add(map -> ((Map<?, ?>) map).get(part));
                type = argument(type, 1);
            } else {
                Method accessor = accessor(raw(type), part, text);
                steps.add(record -> invoke(accessor, record));
                type = accessor.getGenericReturnType();
            }
        }
        return new Selector(steps, raw(type));
    }

    private static List<String> parts(String text) {
        List<String> parts = new ArrayList<>();
        Matcher matcher = PART.matcher(text);
        int end = 0;
        for (; matcher.find() && matcher.start() == end; end = matcher.end())
            parts.add(matcher.group(matcher.group(1) != null ? 1 : matcher.group(2) != null ? 2 : 3));
        if (parts.isEmpty() || end != text.length())
            throw new IllegalArgumentException("'" + text + "' is not a selector");
        return parts;
    }

    private static Method accessor(Class<?> owner, String field, String selector) {
        List<String> fields = new ArrayList<>();
        for (RecordComponent component : owner.isRecord() ? owner.getRecordComponents() : new RecordComponent[0]) {
            JsonProperty renamed = component.getAccessor().getAnnotation(JsonProperty.class);
            String name = renamed == null ? Consul.goName(component.getName()) : renamed.value();
            if (name.equalsIgnoreCase(field)) return component.getAccessor();
            fields.add(name);
        }
        throw new IllegalArgumentException("unknown field '" + field + "' in " + selector
                + (fields.isEmpty() ? "" : ": use one of " + String.join(", ", fields)));
    }

    private static @Nullable Object invoke(Method accessor, Object record) {
        try {
            return accessor.invoke(record);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    private static Class<?> raw(Type type) {
        return (Class<?>) (type instanceof ParameterizedType generic ? generic.getRawType() : type);
    }

    private static Type argument(Type type, int position) {
        return ((ParameterizedType) type).getActualTypeArguments()[position];
    }

    /**
     * Tests the selected value, or, if the path leads through a list, whether that of any element passes.
     *
     * @param ifAbsent the result if a map lacks the key
     */
    boolean anyMatch(Object document, Predicate<Object> test, boolean ifAbsent) {
        return anyMatch(document, 0, test, ifAbsent);
    }

    private boolean anyMatch(@Nullable Object value, int step, Predicate<Object> test, boolean ifAbsent) {
        if (value == null) return ifAbsent;
        if (step == steps.size()) return test.test(value);
        if (value instanceof List<?> elements)
            return elements.stream().anyMatch(element -> anyMatch(element, step, test, ifAbsent));
        return anyMatch(steps.get(step).apply(value), step + 1, test, ifAbsent);
    }
}
