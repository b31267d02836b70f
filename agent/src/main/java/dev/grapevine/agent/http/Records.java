package dev.grapevine.agent.http;

import java.lang.reflect.Array;
import java.lang.reflect.Constructor;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Makes records from the maps, lists and plain values of JSON or HOCON, and takes them apart again. Clients and files
 * spell the name of a field in different ways: {@code ServiceID}, {@code serviceId} and {@code service_id} are the same.
 */
public enum Records {
    /** Skips unknown fields, since clients send more than an agent needs. */
    LENIENT,
    /** Refuses unknown fields, which in a file are typing errors. */
    STRICT;

    private static final ClassValue<RecordComponent[]> COMPONENTS = new ClassValue<>() {
        @Override
        protected RecordComponent[] computeValue(Class<?> type) {
            RecordComponent[] components = type.getRecordComponents();
            for (RecordComponent each : components) each.getAccessor().setAccessible(true);
            return components;
        }
    };

    /** The values of a record by their names. */
    static Map<String, @Nullable Object> fields(Record record) {
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        try {
            for (RecordComponent each : COMPONENTS.get(record.getClass()))
                fields.put(each.getName(), each.getAccessor().invoke(record));
        } catch (ReflectiveOperationException impossible) {
            throw new IllegalStateException(impossible);
        }
        return fields;
    }

    /** @throws IllegalArgumentException with a sentence for the author of the value */
    public <T> T from(@Nullable Object value, Class<T> type) {
        Object made = convert(value, type, "");
        if (made == null) throw wrong("");
        return type.cast(made);
    }

    private @Nullable Object convert(@Nullable Object value, Type type, String path) {
        Class<?> kind = (Class<?>) (type instanceof ParameterizedType generic ? generic.getRawType() : type);
        Type inner = type instanceof ParameterizedType generic
                ? List.of(generic.getActualTypeArguments()).getLast()
                : kind.isArray() ? kind.getComponentType() : String.class;
        if (value == null) return null;
        if (value instanceof Map<?, ?> fields) {
            if (kind.isRecord()) return record(fields, kind, path);
            if (kind != Map.class) throw wrong(path);
            Map<Object, @Nullable Object> map = new LinkedHashMap<>();
            fields.forEach((name, each) -> map.put(name, convert(each, inner, below(path, name))));
            return map;
        }
        if (value instanceof List<?> all) {
            if (kind != List.class && !kind.isArray()) throw wrong(path);
            List<@Nullable Object> list = new ArrayList<>();
            for (Object each : all) list.add(convert(each, inner, path));
            return kind.isArray() ? list.toArray((Object[]) Array.newInstance(kind.getComponentType(), 0)) : list;
        }
        return plain(value.toString(), kind, path);
    }

    /** Numbers and booleans may come in quotes, and texts without. */
    private static @Nullable Object plain(String text, Class<?> kind, String path) {
        if (kind == String.class) return text;
        if (text.isEmpty() && (kind == Integer.class || kind == Boolean.class)) return null;
        try {
            if (kind == Integer.class || kind == int.class) return Integer.valueOf(text);
            if (kind == long.class) return Long.valueOf(text);
        } catch (NumberFormatException noNumber) {
            throw wrong(path);
        }
        Object[] constants = kind == Boolean.class ? new Boolean[] {false, true} : kind.getEnumConstants();
        if (constants != null) for (Object each : constants) if (each.toString().equalsIgnoreCase(text)) return each;
        throw wrong(path);
    }

    private Object record(Map<?, ?> fields, Class<?> kind, String path) {
        RecordComponent[] components = COMPONENTS.get(kind);
        @Nullable Object[] values = new Object[components.length];
        fields.forEach((name, value) -> {
            String plainName = name.toString().replace("_", "");
            for (int i = 0; i < components.length; i++) {
                if (!components[i].getName().equalsIgnoreCase(plainName)) continue;
                values[i] = convert(value, components[i].getGenericType(), below(path, name));
                return;
            }
            if (this == STRICT) throw new IllegalArgumentException("there is no field '" + name + "'");
        });
        try {
            Constructor<?> constructor = kind.getDeclaredConstructor(
                    Arrays.stream(components).map(RecordComponent::getType).toArray(Class<?>[]::new));
            constructor.setAccessible(true);
            return constructor.newInstance(values);
        } catch (ReflectiveOperationException | IllegalArgumentException refused) { // a missing number, for example
            throw wrong(path);
        }
    }

    private static String below(String path, Object name) {
        return path.isEmpty() ? name.toString() : path + "." + name;
    }

    private static IllegalArgumentException wrong(String path) {
        return new IllegalArgumentException(
                path.isEmpty() ? "this is no JSON object" : "the field " + path + " has a wrong value");
    }
}
