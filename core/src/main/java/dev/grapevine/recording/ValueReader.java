package dev.grapevine.recording;

import dev.grapevine.internal.OmittedIfEmpty;
import dev.grapevine.membership.Tags;
import dev.grapevine.wire.EncryptionKeys;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.Wire;
import java.lang.invoke.MethodType;
import java.lang.reflect.Array;
import java.lang.reflect.Constructor;
import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Reads values that {@link ValueWriter} wrote. It only creates records and enums of the requested type. */
final class ValueReader {

    private final KeyFinder keys;
    private final Map<Class<?>, RecordComponent[]> components = new HashMap<>();

    ValueReader(KeyFinder keys) {
        this.keys = keys;
    }

    /**
     * Reads one value.
     *
     * @throws RecordingException if the bytes are not a valid {@code type}
     * @throws MissingKeyException if a needed key was not given
     */
    <T> T read(ByteBuffer from, Class<T> type) {
        try {
            Object value = read(from, type, 0);
            if (value == null) throw new RecordingException("missing value");
            return type.cast(value);
        } catch (MalformedPacketException e) {
            throw new RecordingException("corrupt value: " + e.getMessage(), e);
        }
    }

    private @Nullable Object read(ByteBuffer from, Type type, int depth) {
        if (depth > ValueWriter.MAX_DEPTH)
            throw new RecordingException("values are nested deeper than " + ValueWriter.MAX_DEPTH);
        Class<?> raw = raw(type);
        int tag = Wire.u8(from);
        Object value = switch (tag) {
            case ValueWriter.NULL -> null;
            case ValueWriter.FALSE -> Boolean.FALSE;
            case ValueWriter.TRUE -> Boolean.TRUE;
            case ValueWriter.INTEGER -> integer(Fields.reader(from).signed(0), boxed(raw));
            case ValueWriter.FLOATING -> floating(Double.longBitsToDouble(Wire.i64(from)), boxed(raw));
            case ValueWriter.STRING -> Wire.string(from, from.remaining());
            case ValueWriter.BYTES -> Fields.reader(from).bytes(new byte[0], from.remaining());
            case ValueWriter.LIST -> list(from, type, raw, depth);
            case ValueWriter.MAP -> map(from, type, raw, depth);
            case ValueWriter.ENUM -> constant(Wire.string(from, ValueWriter.MAX_NAME), raw);
            case ValueWriter.RECORD -> readRecord(from, raw, depth);
            case ValueWriter.NAMED_RECORD ->
                readRecord(from, named(Wire.string(from, ValueWriter.MAX_NAME), raw), depth);
            case ValueWriter.ADDRESS -> Wire.address(from);
            case ValueWriter.TAGS -> Tags.NONE.visitFields(Fields.reader(from));
            case ValueWriter.KEY_RING -> ring(from);
            case ValueWriter.SECRET -> secret(from);
            case ValueWriter.DURATION -> Duration.ofNanos(Fields.reader(from).signed(0));
            default -> throw new RecordingException("unknown value tag: " + tag);
        };
        if (value == null ? !raw.isPrimitive() : boxed(raw).isInstance(value)) return value;
        String kind = value == null ? "null" : value.getClass().getSimpleName();
        throw new RecordingException("expected " + type.getTypeName() + " but found " + kind
                + ": recorded by another version of the program");
    }

    private static Object integer(long value, Class<?> expected) {
        if (expected == Integer.class) return Math.toIntExact(value);
        if (expected == Short.class) return (short) value;
        if (expected == Byte.class) return (byte) value;
        if (expected == Character.class) return (char) value;
        return value;
    }

    private static Object floating(double value, Class<?> expected) {
        if (expected == Float.class) return (float) value;
        return value;
    }

    private Object list(ByteBuffer from, Type type, Class<?> raw, int depth) {
        int count = (int) Wire.varint(from, from.remaining());
        if (raw.isArray()) {
            Object array = Array.newInstance(raw.getComponentType(), count);
            for (int i = 0; i < count; i++) Array.set(array, i, read(from, raw.getComponentType(), depth + 1));
            return array;
        }
        Type element = argument(type, 0);
        List<@Nullable Object> list = new ArrayList<>();
        for (int i = 0; i < count; i++) list.add(read(from, element, depth + 1));
        if (Set.class.isAssignableFrom(raw)) return Collections.unmodifiableSet(new LinkedHashSet<>(list));
        return Collections.unmodifiableList(list);
    }

    private Object map(ByteBuffer from, Type type, Class<?> raw, int depth) {
        int count = (int) Wire.varint(from, from.remaining());
        Map<@Nullable Object, @Nullable Object> map =
                SortedMap.class.isAssignableFrom(raw) ? new TreeMap<>() : new LinkedHashMap<>();
        for (int i = 0; i < count; i++) {
            Object key = read(from, argument(type, 0), depth + 1);
            map.put(key, read(from, argument(type, 1), depth + 1));
        }
        return map instanceof SortedMap<@Nullable Object, @Nullable Object> sorted
                ? Collections.unmodifiableSortedMap(sorted)
                : Collections.unmodifiableMap(map);
    }

    private Object readRecord(ByteBuffer from, Class<?> type, int depth) {
        if (!type.isRecord()) throw new RecordingException(type.getName() + " is not a record");
        RecordComponent[] declared = components.computeIfAbsent(type, Class::getRecordComponents);
        Map<String, @Nullable Object> values = new HashMap<>();
        for (long remaining = Wire.varint(from, 1024); remaining > 0; remaining--) {
            String name = Wire.string(from, ValueWriter.MAX_NAME);
            RecordComponent component = Arrays.stream(declared)
                    .filter(candidate -> candidate.getName().equals(name) && !values.containsKey(name))
                    .findFirst()
                    .orElseThrow(() -> otherVersion(type, name));
            values.put(name, read(from, component.getGenericType(), depth + 1));
        }
        for (RecordComponent candidate : declared) {
            if (candidate.isAnnotationPresent(OmittedIfEmpty.class))
                values.putIfAbsent(candidate.getName(), ValueWriter.emptyValue(candidate));
            if (!values.containsKey(candidate.getName())) throw otherVersion(type, candidate.getName());
        }
        try {
            Constructor<?> canonical = type.getDeclaredConstructor(
                    Arrays.stream(declared).map(RecordComponent::getType).toArray(Class<?>[]::new));
            canonical.setAccessible(true);
            return canonical.newInstance(Arrays.stream(declared)
                    .map(candidate -> values.get(candidate.getName()))
                    .toArray());
        } catch (InvocationTargetException e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            throw new RecordingException(
                    type.getSimpleName() + " rejects the recorded values: " + cause.getMessage(), cause);
        } catch (ReflectiveOperationException | InaccessibleObjectException | IllegalArgumentException e) {
            throw new RecordingException("cannot create " + type.getName() + " from the recorded values", e);
        }
    }

    private static RecordingException otherVersion(Class<?> type, String component) {
        return new RecordingException(
                "recorded by another version of the program: mismatch in " + type.getSimpleName() + "." + component);
    }

    private Class<?> named(String name, Class<?> expected) {
        // Load only subtypes of the expected type. A file must not be able to choose arbitrary classes.
        if (expected == Object.class) throw new RecordingException("cannot read " + name + " where Object is expected");
        if (name.equals(expected.getName())) return expected;
        // These have no record subtypes. An inspection report uses only such types, so it cannot make a client load
        // classes.
        if (expected.isRecord() || expected.getClassLoader() == null)
            throw new RecordingException(name + " is not a " + expected.getSimpleName());
        try {
            Class<?> found = Class.forName(name, false, expected.getClassLoader());
            if (expected.isAssignableFrom(found)) return found;
        } catch (ClassNotFoundException | LinkageError e) {
            throw new RecordingException("recorded class not found: " + name, e);
        }
        throw new RecordingException(name + " is not a " + expected.getSimpleName());
    }

    private static Object constant(String name, Class<?> raw) {
        if (raw.isEnum())
            for (Object constant : raw.getEnumConstants())
                if (((Enum<?>) constant).name().equals(name)) return constant;
        throw new RecordingException(
                raw.getSimpleName() + " has no constant " + name + ": recorded by another version of the program");
    }

    private EncryptionKeys ring(ByteBuffer from) {
        int count = (int) Wire.varint(from, EncryptionKeys.MAX_KEYS);
        EncryptionKeys ring = null;
        for (int i = 0; i < count; i++) {
            byte[] key = key(Wire.i64(from));
            ring = ring == null ? EncryptionKeys.of(key) : ring.install(key);
        }
        if (ring == null) throw new RecordingException("empty keyring");
        return ring;
    }

    private byte[] secret(ByteBuffer from) {
        int length = (int) Wire.varint(from, 1 << 20);
        long fingerprint = Wire.i64(from);
        return length == EncryptionKeys.KEY_BYTES ? key(fingerprint) : new byte[length];
    }

    private byte[] key(long fingerprint) {
        byte[] key = keys.find(fingerprint);
        if (key == null) throw new MissingKeyException(fingerprint);
        return key;
    }

    private static Type argument(Type type, int index) {
        if (!(type instanceof ParameterizedType generic)) return Object.class;
        Type argument = generic.getActualTypeArguments()[index];
        return argument instanceof WildcardType wildcard ? wildcard.getUpperBounds()[0] : argument;
    }

    private static Class<?> raw(Type type) {
        if (type instanceof Class<?> plain) return plain;
        if (type instanceof ParameterizedType generic) return (Class<?>) generic.getRawType();
        return Object.class;
    }

    private static Class<?> boxed(Class<?> raw) {
        return raw.isPrimitive() ? MethodType.methodType(raw).wrap().returnType() : raw;
    }
}
