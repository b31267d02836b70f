package dev.grapevine.recording;

import dev.grapevine.core.Address;
import dev.grapevine.core.Limits;
import dev.grapevine.internal.OmittedIfEmpty;
import dev.grapevine.internal.Recordable;
import dev.grapevine.internal.Secret;
import dev.grapevine.membership.Tags;
import dev.grapevine.wire.EncryptionKeys;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.Wire;
import java.lang.reflect.Array;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the values in commands, settings, events and results: numbers, strings, bytes, collections, enums, durations,
 * and records of them. The encoding is canonical across JVMs, even for unordered maps and sets. A key is written as its
 * fingerprint.
 */
final class ValueWriter {
    static final int NULL = 0;
    static final int FALSE = 1;
    static final int TRUE = 2;
    static final int INTEGER = 3;
    static final int FLOATING = 4;
    static final int STRING = 5;
    static final int BYTES = 6;
    static final int LIST = 7;
    static final int MAP = 8;
    static final int ENUM = 9;
    static final int RECORD = 10;
    static final int NAMED_RECORD = 11;
    static final int ADDRESS = 12;
    static final int TAGS = 13;
    static final int KEY_RING = 14;
    static final int SECRET = 15;
    static final int DURATION = 16;

    static final int MAX_NAME = 1024;
    static final int MAX_DEPTH = 32;

    private final Map<Class<?>, RecordComponent[]> components = new HashMap<>();

    /**
     * Writes {@code value}.
     *
     * @throws UnsupportedValueException if a value cannot be encoded; parts may have been written by then
     */
    void write(@Nullable Object value, Fields to) {
        write(value, Object.class, to, 0);
    }

    private void write(@Nullable Object value, Type declared, Fields to, int depth) {
        if (depth > MAX_DEPTH) throw new UnsupportedValueException("values are nested deeper than " + MAX_DEPTH);
        switch (value) {
            case null -> to.u8(NULL);
            case Boolean flag -> to.u8(flag ? TRUE : FALSE);
            case Long number -> tagged(INTEGER, to).signed(number);
            case Integer number -> tagged(INTEGER, to).signed(number);
            case Short number -> tagged(INTEGER, to).signed(number);
            case Byte number -> tagged(INTEGER, to).signed(number);
            case Character number -> tagged(INTEGER, to).signed(number);
            case Double number -> tagged(FLOATING, to).i64(Double.doubleToLongBits(number));
            case Float number -> tagged(FLOATING, to).i64(Double.doubleToLongBits(number));
            case String text
            when !Wire.isValidUnicode(text) -> throw new UnsupportedValueException("string with an unpaired surrogate");
            case String text -> tagged(STRING, to).string(text, 0, EntryEncoder.MAX_BYTES);
            case byte[] bytes -> tagged(BYTES, to).bytes(bytes, EntryEncoder.MAX_BYTES);
            case Enum<?> constant -> tagged(ENUM, to).string(constant.name(), 0, MAX_NAME);
            case Duration duration -> tagged(DURATION, to).signed(duration.toNanos());
            case Address address -> tagged(ADDRESS, to).address(address);
            case Tags tags -> tags.visitFields(tagged(TAGS, to));
            case EncryptionKeys ring -> {
                tagged(KEY_RING, to).varint(ring.size());
                for (long fingerprint : ring.fingerprints()) to.i64(fingerprint);
            }
            case List<?> list -> list(list, to, depth);
            case Set<?> set ->
                unordered(LIST, set, (element, into) -> write(element, Object.class, into, depth + 1), to);
            case Map<?, ?> map -> map(map, to, depth);
            case Record record -> writeRecord(record, declared, to, depth);
            case Recordable recordable -> list(recordable.components(), to, depth);
            case Object array when array.getClass().isArray() -> array(array, to, depth);
            default ->
                throw new UnsupportedValueException(
                        "unsupported type: " + value.getClass().getName());
        }
    }

    private static Fields tagged(int tag, Fields to) {
        to.u8(tag);
        return to;
    }

    private void array(Object array, Fields to, int depth) {
        int length = Array.getLength(array);
        tagged(LIST, to).varint(length);
        for (int i = 0; i < length; i++) write(Array.get(array, i), Object.class, to, depth + 1);
    }

    private void list(List<?> list, Fields to, int depth) {
        tagged(LIST, to).varint(list.size());
        for (Object element : list) write(element, Object.class, to, depth + 1);
    }

    private void map(Map<?, ?> map, Fields to, int depth) {
        BiConsumer<Map.Entry<?, ?>, Fields> pair = (entry, into) -> {
            write(entry.getKey(), Object.class, into, depth + 1);
            write(entry.getValue(), Object.class, into, depth + 1);
        };
        if (map instanceof SortedMap || map instanceof LinkedHashMap) {
            tagged(MAP, to).varint(map.size());
            for (Map.Entry<?, ?> entry : map.entrySet()) pair.accept(entry, to);
        } else unordered(MAP, map.entrySet(), pair, to);
    }

    // Unordered sets and maps iterate differently in each JVM, so sort the elements by their bytes.
    private static <T> void unordered(int tag, Set<T> set, BiConsumer<? super T, Fields> writer, Fields to) {
        List<byte[]> encoded = new ArrayList<>();
        for (T element : set) {
            Fields out = Fields.growingWriter();
            writer.accept(element, out);
            encoded.add(out.toByteArray());
        }
        encoded.sort(Arrays::compareUnsigned);
        tagged(tag, to).varint(encoded.size());
        for (byte[] bytes : encoded) to.raw(bytes, bytes.length);
    }

    private void writeRecord(Record value, Type declared, Fields to, int depth) {
        Class<?> type = value.getClass();
        RecordComponent[] parts = components.computeIfAbsent(type, ValueWriter::accessibleComponents);
        if (declared == type) to.u8(RECORD);
        else tagged(NAMED_RECORD, to).string(type.getName(), 0, MAX_NAME);
        int count = 0;
        for (RecordComponent component : parts) if (!isOmitted(component, value)) count++;
        to.varint(count);
        for (RecordComponent component : parts) {
            if (isOmitted(component, value)) continue;
            to.string(component.getName(), 0, MAX_NAME);
            if (component.isAnnotationPresent(Secret.class)) secret(get(component, value), to);
            else write(get(component, value), component.getGenericType(), to, depth + 1);
        }
    }

    private static boolean isOmitted(RecordComponent component, Record from) {
        if (!component.isAnnotationPresent(OmittedIfEmpty.class)) return false;
        return Objects.deepEquals(get(component, from), emptyValue(component));
    }

    /** Returns the value that an {@link OmittedIfEmpty} component has when it is left out. */
    static Object emptyValue(RecordComponent component) {
        return component.getType() == Limits.class ? Limits.DEFAULT : new byte[0];
    }

    private static RecordComponent[] accessibleComponents(Class<?> type) {
        RecordComponent[] declared = type.getRecordComponents();
        for (RecordComponent component : declared)
            if (!component.getAccessor().trySetAccessible())
                throw new UnsupportedValueException(type.getName() + " is not accessible from this module");
        return declared;
    }

    private static @Nullable Object get(RecordComponent component, Record from) {
        try {
            return component.getAccessor().invoke(from);
        } catch (IllegalAccessException | InvocationTargetException e) {
            throw new UnsupportedValueException(
                    from.getClass().getName() + "." + component.getName() + " cannot be read");
        }
    }

    private static void secret(@Nullable Object key, Fields to) {
        if (!(key instanceof byte[] bytes)) throw new UnsupportedValueException("@Secret component is not a byte[]");
        // The machine rejects a key of the wrong length, so only its length is kept.
        tagged(SECRET, to).varint(bytes.length);
        to.i64(bytes.length == EncryptionKeys.KEY_BYTES ? EncryptionKeys.fingerprint(bytes) : 0);
    }
}
