package dev.grapevine.serf.msgpack;

import dev.grapevine.serf.types.Bytes;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Encodes records as MessagePack maps and decodes them again. The key of a component is its capitalized name, so
 * <b>component names are part of the wire format</b>. Keys are written in bytewise order, as Serf does; they may arrive
 * in any order, and unknown keys are skipped. A missing key yields zero or empty, or null for bytes, maps and lists of
 * non-records. In a list, an all-zero record is encoded as nil. {@link Signed} and {@link Unsigned} set the range of a
 * component.
 */
public final class RecordCodec {
    private static final ClassValue<Schema> SCHEMAS = new ClassValue<>() {
        @Override
        protected Schema computeValue(Class<?> type) {
            return new Schema(type);
        }
    };

    /** The {@link #limit} of a signed integer. */
    private static final int SIGNED = 0;

    /** A record component; see {@link RecordCodec#limit} for {@code limit}. */
    private record Field(String key, int index, Type type, int limit, Method accessor) implements Comparable<Field> {
        @Override
        public int compareTo(Field other) {
            return key.compareTo(other.key);
        }

        @Nullable
        Object of(Record record) {
            try {
                return accessor.invoke(record);
            } catch (ReflectiveOperationException e) {
                throw new IllegalStateException(e);
            }
        }
    }

    private static final class Schema {
        final List<Field> fields = new ArrayList<>(); // sorted by key
        final Constructor<?> constructor;
        final @Nullable Object[] defaults;
        final Object empty;

        Schema(Class<?> type) {
            RecordComponent[] components = type.getRecordComponents();
            Class<?>[] types = new Class<?>[components.length];
            defaults = new Object[components.length];
            for (int i = 0; i < components.length; i++) {
                Type component = components[i].getGenericType();
                String key = key(components[i].getName());
                Method accessor = components[i].getAccessor();
                accessor.setAccessible(true);
                types[i] = components[i].getType();
                defaults[i] = defaultValue(component);
                fields.add(new Field(key, i, component, limit(components[i]), accessor));
            }
            fields.sort(null);
            try {
                constructor = type.getDeclaredConstructor(types);
            } catch (NoSuchMethodException e) {
                throw new IllegalArgumentException("not a record: " + type, e);
            }
            constructor.setAccessible(true);
            empty = construct(defaults);
        }

        Object construct(@Nullable Object[] values) {
            try {
                return constructor.newInstance(values);
            } catch (InvocationTargetException e) {
                if (e.getCause() instanceof RuntimeException cause) throw cause;
                throw new IllegalStateException(e);
            } catch (ReflectiveOperationException e) {
                throw new IllegalStateException(e);
            }
        }

        @Nullable
        Field field(String key) {
            for (Field field : fields) if (field.key.equals(key)) return field;
            return null;
        }
    }

    private RecordCodec() {}

    private static String key(String component) {
        String name = component.replace("Nanos", "");
        return switch (name) {
            case "id", "ip", "cc" -> name.toUpperCase(Locale.ROOT);
            default -> Character.toUpperCase(name.charAt(0)) + name.substring(1);
        };
    }

    /** Returns the width of an integer component in bits, or {@link #SIGNED}. */
    private static int limit(RecordComponent component) {
        if (component.isAnnotationPresent(Signed.class)) return SIGNED;
        Unsigned unsigned = component.getAnnotation(Unsigned.class);
        if (unsigned != null) return unsigned.value();
        return component.getType() == int.class ? 16 : 64;
    }

    private static boolean isList(Type type) {
        return type instanceof ParameterizedType generic && generic.getRawType() == List.class;
    }

    private static @Nullable Object defaultValue(Type type) {
        if (type == String.class) return "";
        if (type == boolean.class) return false;
        if (type == int.class) return 0;
        if (type == long.class) return 0L;
        if (type == double.class) return 0.0;
        if (isList(type)) return isRecord(((ParameterizedType) type).getActualTypeArguments()[0]) ? List.of() : null;
        return isRecord(type) ? SCHEMAS.get((Class<?>) type).empty : null;
    }

    private static boolean isRecord(Type type) {
        return type instanceof Class<?> rawType && rawType.isRecord();
    }

    /** Returns the record of this type whose components all have their zero value. */
    public static <R> R empty(Class<R> type) {
        return type.cast(SCHEMAS.get(type).empty);
    }

    /** Returns whether every component of the record has its zero value. */
    public static boolean isEmpty(Record record) {
        return record.equals(empty(record.getClass()));
    }

    /**
     * Reads a record.
     *
     * @throws MalformedMessageException if the bytes are not a valid record of this type
     */
    public static <R> R read(Class<R> type, MsgPackReader in) {
        Schema schema = SCHEMAS.get(type);
        int pairs = in.map();
        if (pairs == 0) return type.cast(schema.empty);
        @Nullable Object[] values = schema.defaults.clone();
        for (; pairs > 0; pairs--) {
            Field field = schema.field(in.string());
            if (field == null) in.skip();
            else values[field.index] = read(field.type, field.limit, in);
        }
        return type.cast(schema.construct(values));
    }

    private static @Nullable Object read(Type type, int limit, MsgPackReader in) {
        if (type == String.class) return in.string();
        if (type == Bytes.class) return in.bytes();
        if (type == boolean.class) return in.bool();
        if (type == int.class) return (int) in.unsigned(limit);
        if (type == long.class || type == Long.class) return limit == SIGNED ? in.signed() : in.unsigned(limit);
        if (type == double.class || type == Double.class) return in.float64();
        if (!(type instanceof ParameterizedType generic)) return read((Class<?>) type, in);
        Type[] arguments = generic.getActualTypeArguments();
        return isList(type) ? list(type, arguments[0], in) : map(arguments[1], limit, in);
    }

    private static @Nullable Object list(Type type, Type elementType, MsgPackReader in) {
        int count = in.list();
        if (count < 0) return defaultValue(type);
        List<Object> list = new ArrayList<>();
        for (; count > 0; count--) {
            Object element = read(elementType, SIGNED, in);
            list.add(element == null ? Bytes.EMPTY : element);
        }
        return list;
    }

    private static @Nullable Object map(Type elementType, int limit, MsgPackReader in) {
        if (in.nil()) return null;
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        for (int remaining = in.map(); remaining > 0; remaining--) map.put(in.string(), read(elementType, limit, in));
        return map;
    }

    /** Writes a record, or a list or map of supported values. */
    public static MsgPackWriter write(@Nullable Object value, MsgPackWriter out) {
        return write(value, 64, out);
    }

    private static MsgPackWriter write(@Nullable Object value, int limit, MsgPackWriter out) {
        return switch (value) {
            case null -> out.nil();
            case String text -> out.string(text);
            case Bytes bytes -> out.bytes(bytes);
            case Boolean flag -> out.bool(flag);
            case Double number -> out.float64(number);
            case Number number -> limit == SIGNED ? out.signed(number.longValue()) : out.unsigned(number.longValue());
            case Record record -> writeOmittingEmpty("-", record, out);
            case List<?> list -> {
                out.list(list.size());
                for (Object element : list)
                    write(element instanceof Record record && isEmpty(record) ? null : element, limit, out);
                yield out;
            }
            case Map<?, ?> map -> {
                out.map(map.size());
                for (Map.Entry<?, ?> pair : map.entrySet())
                    write(pair.getValue(), limit, out.string((String) pair.getKey()));
                yield out;
            }
            default -> throw new IllegalArgumentException("cannot encode a value of " + value.getClass());
        };
    }

    /** Writes a record, omitting empty components whose keys start with {@code optionalPrefix}. */
    public static MsgPackWriter writeOmittingEmpty(String optionalPrefix, Record record, MsgPackWriter out) {
        Schema schema = SCHEMAS.get(record.getClass());
        List<Field> kept = new ArrayList<>(schema.fields.size());
        List<@Nullable Object> values = new ArrayList<>(schema.fields.size());
        for (Field field : schema.fields) {
            Object value = field.of(record);
            if (field.key.startsWith(optionalPrefix)
                    && (value == null || value.equals(Bytes.EMPTY) || value.equals(schema.defaults[field.index])))
                continue;
            kept.add(field);
            values.add(value);
        }
        out.map(kept.size());
        for (int i = 0; i < kept.size(); i++) write(values.get(i), kept.get(i).limit, out.string(kept.get(i).key));
        return out;
    }

    /**
     * Converts a record to a map with its wire keys, for printing. Nested records become maps and integers {@code
     * Long}.
     */
    public static Map<String, @Nullable Object> toMap(Record record) {
        Map<String, @Nullable Object> pairs = new LinkedHashMap<>();
        for (Field field : SCHEMAS.get(record.getClass()).fields) pairs.put(field.key, toPlainValue(field.of(record)));
        return pairs;
    }

    private static @Nullable Object toPlainValue(@Nullable Object value) {
        return switch (value) {
            case Record record -> toMap(record);
            case Integer number -> number.longValue();
            case List<?> list -> list.stream().map(RecordCodec::toPlainValue).toList();
            case null, default -> value;
        };
    }
}
