package dev.grapevine.serf.agent;

import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Writes JSON as Go's {@code json.MarshalIndent} does with two spaces, byte for byte, since scripts compare it: maps
 * sorted by key, {@code <}, {@code >} and {@code &} escaped, empty ones as <code>{}</code> and <code>[]</code>. The
 * agent's files (tags, keyring) have the same form.
 *
 * <p>Takes null, {@link String}, {@link Number}, {@link Boolean}, {@link List} and {@link Map} of these.
 */
final class GoJson {
    private GoJson() {}

    /** Returns indented JSON. A {@link Map} keeps its order, so use a {@link TreeMap} where Go would sort. */
    static String of(@Nullable Object value) {
        return write(value, "\n");
    }

    /** Returns JSON on a single line, for streaming output. */
    static String line(@Nullable Object value) {
        return write(value, "");
    }

    /** Returns an object with these fields in this order: {@code name, value, name, value …}. */
    static Map<String, @Nullable Object> object(@Nullable Object... namedValues) {
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        for (int i = 0; i < namedValues.length; i += 2) fields.put((String) namedValues[i], namedValues[i + 1]);
        return fields;
    }

    /** @param lineBreak a newline and the indentation of this value; empty for a single line */
    private static String write(@Nullable Object value, String lineBreak) {
        String inner = lineBreak.isEmpty() ? "" : lineBreak + "  ";
        String colon = lineBreak.isEmpty() ? ":" : ": ";
        return switch (value) {
            case null -> "null";
            case String text ->
                GoFlags.quoted(
                        text, "<>&\u2028\u2029", c -> "\\u" + HexFormat.of().toHexDigits((char) c));
            case Number number -> number.toString();
            case Boolean bool -> bool.toString();
            case List<?> list when list.isEmpty() -> "[]";
            case List<?> list ->
                list.stream()
                        .map(element -> write(element, inner))
                        .collect(Collectors.joining("," + inner, "[" + inner, lineBreak + "]"));
            case Map<?, ?> map when map.isEmpty() -> "{}";
            case Map<?, ?> map ->
                map.entrySet().stream()
                        .map(entry -> write((String) entry.getKey(), inner) + colon + write(entry.getValue(), inner))
                        .collect(Collectors.joining("," + inner, "{" + inner, lineBreak + "}"));
            default -> throw new IllegalArgumentException("unsupported JSON type: " + value.getClass());
        };
    }
}
