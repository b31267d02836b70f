package dev.grapevine.serf.msgpack;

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
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Writes records as maps, and reads them again. Each component is a pair; its key is the component's name with a
 * capital letter. Keys are written in the order of their bytes, as Serf's peers do. They may arrive in any order, and
 * unknown ones are skipped. A missing one means zero, empty, or null for bytes, maps, and lists of anything but
 * records. In a list, a record with nothing set is nil on the wire.
 */
public final class Records {
    private static final ClassValue<Shape> SHAPES = new ClassValue<>() {
        @Override
        protected Shape computeValue(Class<?> type) {
            return new Shape(type);
        }
    };

    /** Twice what the reference holds: a peer must not make us build an object for each byte that it sends. */
    private static final int MAX_EVENTS = 1024;

    /** A component; {@code limit} is explained at {@link #limit}. */
    private record Field(String key, int place, Type type, int limit, Method accessor) implements Comparable<Field> {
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

    private static final class Shape {
        final List<Field> fields = new ArrayList<>(); // in the order of their keys
        final Constructor<?> constructor;
        final @Nullable Object[] missing;
        final Object empty;

        Shape(Class<?> type) {
            RecordComponent[] components = type.getRecordComponents();
            Class<?>[] types = new Class<?>[components.length];
            missing = new Object[components.length];
            for (int i = 0; i < components.length; i++) {
                Type component = components[i].getGenericType();
                String key = key(components[i].getName());
                Method accessor = components[i].getAccessor();
                accessor.setAccessible(true);
                types[i] = components[i].getType();
                missing[i] = missing(component);
                fields.add(new Field(key, i, component, limit(key, component), accessor));
            }
            fields.sort(null);
            try {
                constructor = type.getDeclaredConstructor(types);
            } catch (NoSuchMethodException e) {
                throw new IllegalArgumentException(type + " is no record", e);
            }
            constructor.setAccessible(true);
            empty = make(missing);
        }

        Object make(@Nullable Object[] values) {
            try {
                return constructor.newInstance(values);
            } catch (InvocationTargetException e) {
                if (e.getCause() instanceof RuntimeException refused) throw refused;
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

    private Records() {}

    private static String key(String component) {
        String name = component.replace("Nanos", "");
        return switch (name) {
            case "id", "ip", "cc" -> name.toUpperCase(Locale.ROOT);
            default -> Character.toUpperCase(name.charAt(0)) + name.substring(1);
        };
    }

    /** The bits of a number, 0 for a signed one; the most entries of a list. A key means the same in all records. */
    private static int limit(String key, Type type) {
        return switch (key) {
            case "Nodes", "Num", "NumErr", "NumNodes", "NumResp", "State", "Status", "Timeout", "UserMsgLen" -> 0;
            case "UserStateLen", "Version" -> 0;
            case "Algo", "RelayFactor", "ProtocolMin", "ProtocolMax", "ProtocolCur" -> 8;
            case "DelegateMin", "DelegateMax", "DelegateCur" -> 8;
            case "Flags", "ID", "Incarnation", "SeqNo" -> 32;
            case "Port" -> type == long.class ? 0 : 16;
            case "Events" -> MAX_EVENTS;
            default -> type == int.class ? 16 : isList(type) ? Integer.MAX_VALUE : 64;
        };
    }

    private static boolean isList(Type type) {
        return type instanceof ParameterizedType many && many.getRawType() == List.class;
    }

    private static @Nullable Object missing(Type type) {
        if (type == String.class) return "";
        if (type == boolean.class) return false;
        if (type == int.class) return 0;
        if (type == long.class) return 0L;
        if (type == double.class) return 0.0;
        if (isList(type)) return isRecord(((ParameterizedType) type).getActualTypeArguments()[0]) ? List.of() : null;
        return isRecord(type) ? SHAPES.get((Class<?>) type).empty : null;
    }

    private static boolean isRecord(Type type) {
        return type instanceof Class<?> one && one.isRecord();
    }

    /** The record of this type with nothing set. */
    public static <R> R empty(Class<R> type) {
        return type.cast(SHAPES.get(type).empty);
    }

    /** Whether nothing is set in a record. Its own {@code equals} would be generated by the JVM at each start. */
    public static boolean isEmpty(Record record) {
        Shape shape = SHAPES.get(record.getClass());
        for (Field field : shape.fields)
            if (!Objects.equals(field.of(record), shape.missing[field.place])) return false;
        return true;
    }

    /**
     * Reads a record.
     *
     * @throws MalformedMessageException if the bytes are no such record
     */
    public static <R> R read(Class<R> type, MsgPackReader in) {
        Shape shape = SHAPES.get(type);
        int pairs = in.map();
        if (pairs == 0) return type.cast(shape.empty);
        @Nullable Object[] values = shape.missing.clone();
        for (; pairs > 0; pairs--) {
            Field field = shape.field(in.text());
            if (field == null) in.skip();
            else values[field.place] = read(field.type, field.limit, in);
        }
        return type.cast(shape.make(values));
    }

    private static @Nullable Object read(Type type, int limit, MsgPackReader in) {
        if (type == String.class) return in.text();
        if (type == Bytes.class) return in.bytes();
        if (type == boolean.class) return in.bool();
        if (type == int.class) return (int) in.unsigned(limit);
        if (type == long.class || type == Long.class) return limit == 0 ? in.signed() : in.unsigned(limit);
        if (type == double.class || type == Double.class) return in.float64();
        if (!(type instanceof ParameterizedType many)) return read((Class<?>) type, in);
        Type[] inside = many.getActualTypeArguments();
        return isList(type) ? list(type, inside[0], limit, in) : map(inside[1], limit, in);
    }

    private static @Nullable Object list(Type type, Type inside, int most, MsgPackReader in) {
        int count = in.list();
        if (count < 0) return missing(type);
        if (count > most) throw new MalformedMessageException("a list of " + count + " entries", in.offset());
        List<Object> list = new ArrayList<>();
        for (; count > 0; count--) {
            Object one = read(inside, 0, in);
            list.add(one == null ? Bytes.EMPTY : one);
        }
        return list;
    }

    private static @Nullable Object map(Type inside, int limit, MsgPackReader in) {
        if (in.nil()) return null;
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        for (int left = in.map(); left > 0; left--) map.put(in.text(), read(inside, limit, in));
        return map;
    }

    /** Writes a record, or a list or map of values that records may have. */
    public static MsgPackWriter write(@Nullable Object value, MsgPackWriter to) {
        return write(value, 64, to);
    }

    private static MsgPackWriter write(@Nullable Object value, int limit, MsgPackWriter to) {
        // No switch over the types: the JVM would generate code for it at each start of an agent.
        if (value == null) return to.nil();
        if (value instanceof String text) return to.text(text);
        if (value instanceof Bytes bytes) return to.bytes(bytes);
        if (value instanceof Boolean truth) return to.bool(truth);
        if (value instanceof Double number) return to.float64(number);
        if (value instanceof Number number)
            return limit == 0 ? to.signed(number.longValue()) : to.unsigned(number.longValue());
        if (value instanceof Record record) return writeWithout("-", record, to);
        if (value instanceof List<?> list) {
            to.list(list.size());
            for (Object one : list) write(one instanceof Record record && isEmpty(record) ? null : one, limit, to);
            return to;
        }
        if (!(value instanceof Map<?, ?> map))
            throw new IllegalArgumentException("no way to write " + value.getClass());
        to.map(map.size());
        for (Map.Entry<?, ?> pair : map.entrySet()) write(pair.getValue(), limit, to.text((String) pair.getKey()));
        return to;
    }

    /** Writes a record without the empty components whose keys begin with {@code optional}. */
    public static MsgPackWriter writeWithout(String optional, Record record, MsgPackWriter to) {
        Shape shape = SHAPES.get(record.getClass());
        List<Field> kept = new ArrayList<>(shape.fields.size());
        List<@Nullable Object> values = new ArrayList<>(shape.fields.size());
        for (Field field : shape.fields) {
            Object value = field.of(record);
            if (field.key.startsWith(optional)
                    && (value == null || value.equals(Bytes.EMPTY) || value.equals(shape.missing[field.place])))
                continue;
            kept.add(field);
            values.add(value);
        }
        to.map(kept.size());
        for (int i = 0; i < kept.size(); i++) write(values.get(i), kept.get(i).limit, to.text(kept.get(i).key));
        return to;
    }

    /**
     * The pairs of a record as they are written, for printing: records inside as maps, whole numbers as {@code Long}.
     */
    public static Map<String, @Nullable Object> pairs(Record record) {
        Map<String, @Nullable Object> pairs = new LinkedHashMap<>();
        for (Field field : SHAPES.get(record.getClass()).fields) pairs.put(field.key, plain(field.of(record)));
        return pairs;
    }

    private static @Nullable Object plain(@Nullable Object value) {
        return switch (value) {
            case Record record -> pairs(record);
            case Integer number -> number.longValue();
            case List<?> list -> list.stream().map(Records::plain).toList();
            case null, default -> value;
        };
    }
}
