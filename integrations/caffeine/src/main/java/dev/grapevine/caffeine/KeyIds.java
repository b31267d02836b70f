package dev.grapevine.caffeine;

import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Names a cache key with a text that is the same in every JVM, which neither {@code hashCode} nor {@code toString} is. An
 * ID is only compared or parsed as a number, so no class is loaded for it. Different keys may share one.
 */
final class KeyIds {
    /** The ID of all keys that have none of their own. */
    static final String ANY = "*";

    private static final Set<String> NUMBER_PACKAGES = Set.of("java.lang", "java.math");

    private KeyIds() {}

    /** Returns a key's ID; {@code describe} is applied to it unless {@link #toKey} can restore it. */
    static <K> String of(K key, Function<? super K, ?> describe) {
        return switch (key) {
            case String text when isWellFormed(text) -> "s" + text;
            case Long number -> "l" + number;
            case Integer number -> "i" + number;
            case UUID uuid -> "u" + uuid;
            default -> {
                StringBuilder id = new StringBuilder("c");
                yield append(describe.apply(key), id) && isWellFormed(id.toString()) ? id.toString() : ANY;
            }
        };
    }

    private static boolean isWellFormed(String text) {
        for (int i = 0; i < text.length(); i++)
            if (Character.isSurrogate(text.charAt(i)))
                return StandardCharsets.UTF_8.newEncoder().canEncode(text);
        return true;
    }

    /** Returns the key of an ID; null if it can only be found by comparing the IDs of all keys. */
    static @Nullable Object toKey(String id) {
        try {
            return switch (id.isEmpty() ? '?' : id.charAt(0)) {
                case 's' -> id.substring(1);
                case 'l' -> Long.valueOf(id.substring(1));
                case 'i' -> Integer.valueOf(id.substring(1));
                case 'u' -> UUID.fromString(id.substring(1));
                default -> null;
            };
        } catch (IllegalArgumentException e) {
            return null; // then it matches no key
        }
    }

    /** Appends a value, and returns whether equal values are known to give the same text. */
    private static boolean append(@Nullable Object value, StringBuilder id) {
        switch (value) {
            case null -> id.append("null");
            case Enum<?> constant -> id.append(constant.name());
            case List<?> list -> {
                for (Object element : list) if (!append(element, id)) return false;
            }
            case Object[] array -> {
                return append(Arrays.asList(array), id);
            }
            case Record record -> {
                return appendComponents(record, id);
            }
            default -> {
                if (!hasCanonicalText(value)) return false;
                id.append(value);
            }
        }
        id.append(',');
        return true;
    }

    private static boolean hasCanonicalText(Object value) {
        return value instanceof String
                || value instanceof Boolean
                || value instanceof Character
                || value instanceof UUID
                || value instanceof Locale
                || value instanceof Number
                        && NUMBER_PACKAGES.contains(value.getClass().getPackageName())
                || value.getClass().getPackageName().equals("java.time");
    }

    private static boolean appendComponents(Record record, StringBuilder id) {
        for (RecordComponent component : record.getClass().getRecordComponents())
            try {
                Method accessor = component.getAccessor();
                if (!accessor.trySetAccessible() || !append(accessor.invoke(record), id)) return false;
            } catch (ReflectiveOperationException e) {
                return false;
            }
        return true;
    }
}
