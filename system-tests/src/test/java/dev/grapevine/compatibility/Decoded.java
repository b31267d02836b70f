package dev.grapevine.compatibility;

import dev.grapevine.core.Address;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.platform.commons.support.ReflectionSupport;

/** What a decoded message holds. Unlike a round trip, this tells two fields of one type apart. */
final class Decoded {
    private static final int MAX_CHARS = 60;

    /** Each is {@code path=value}. */
    final Set<String> values = new LinkedHashSet<>();

    /** The classes and enum constants that occur, and which fields are set. */
    final Set<Object> coverage = new HashSet<>();

    Decoded(Object message) {
        add("", message);
    }

    private void add(String path, @Nullable Object value) {
        if (value != null) coverage.add(value.getClass());
        switch (value) {
            case null -> {}
            case List<?> list -> {
                for (int i = 0; i < list.size(); i++) add(path + "[" + i + "]", list.get(i));
            }
            case Object array
            when array.getClass().isArray() ->
                addText(
                        path,
                        IntStream.range(0, Array.getLength(array))
                                .mapToObj(i -> Array.get(array, i))
                                .toList());
            case Map<?, ?> map -> map.forEach((key, element) -> add(path + "[" + escape(key) + "]", element));
            case Enum<?> constant -> {
                coverage.add(constant);
                addText(path, constant.name());
            }
            case Address address -> addText(path, address);
            case Object ours when ours.getClass().getName().startsWith("dev.grapevine.") -> addFields(path, ours);
            default -> addText(path, value);
        }
    }

    private void addFields(String path, Object object) {
        Class<?> type = object.getClass();
        addText(path, type.getSimpleName());
        for (Field field : type.getDeclaredFields()) {
            if (Modifier.isStatic(field.getModifiers())) continue;
            Object value = ReflectionSupport.tryToReadFieldValue(field, object).getOrThrow(IllegalStateException::new);
            coverage.add(List.of(field, isEmpty(value)));
            add((path.isEmpty() ? "" : path + ".") + field.getName(), value);
        }
    }

    private static boolean isEmpty(@Nullable Object value) {
        return switch (value) {
            case null -> true;
            case Number number -> number.doubleValue() == 0;
            case Collection<?> elements -> elements.isEmpty();
            case Map<?, ?> map -> map.isEmpty();
            default ->
                value.equals("") || value.equals(false) || value.getClass().isArray() && Array.getLength(value) == 0;
        };
    }

    private void addText(String path, Object value) {
        values.add(path + "=" + escape(value));
    }

    private static String escape(Object value) {
        String whole = value.toString();
        if (whole.length() > MAX_CHARS) return "hash:" + whole.hashCode();
        StringBuilder text = new StringBuilder();
        for (char c : whole.replace(", ", ",").toCharArray())
            text.append(c > ' ' && c <= '~' ? String.valueOf(c) : "%" + Integer.toHexString(c));
        return text.toString();
    }
}
