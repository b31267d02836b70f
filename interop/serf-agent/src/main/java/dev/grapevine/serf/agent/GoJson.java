package dev.grapevine.serf.agent;

import java.util.HexFormat;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Writes JSON as Go's {@code json.MarshalIndent} does with two spaces, byte for byte, since scripts compare it: maps
 * sorted by key, {@code <}, {@code >} and {@code &} escaped, empty ones as <code>{}</code> and <code>[]</code>. The
 * agent's files (tags, keyring) have the same form.
 *
 * <p>Takes null, {@link String}, {@link Number}, {@link Boolean}, {@link List} and {@link Map} of these.
 */
final class GoJson {
    private final StringBuilder out = new StringBuilder();
    private final boolean indented;

    private GoJson(boolean indented) {
        this.indented = indented;
    }

    /** Returns indented JSON. A {@link Map} keeps its order, so use a {@link TreeMap} where Go would sort. */
    static String of(@Nullable Object value) {
        GoJson json = new GoJson(true);
        json.value(value, 0);
        return json.out.toString();
    }

    /** Returns JSON on a single line, for streaming output. */
    static String line(@Nullable Object value) {
        GoJson json = new GoJson(false);
        json.value(value, 0);
        return json.out.toString();
    }

    /** Returns an object with these fields in this order: {@code name, value, name, value …}. */
    static Map<String, @Nullable Object> object(@Nullable Object... namedValues) {
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        for (int i = 0; i < namedValues.length; i += 2) fields.put((String) namedValues[i], namedValues[i + 1]);
        return fields;
    }

    private void value(@Nullable Object value, int depth) {
        switch (value) {
            case null -> out.append("null");
            case String text -> text(text);
            case Number number -> out.append(number);
            case Boolean bool -> out.append(bool);
            case List<?> list -> list(list, depth);
            case Map<?, ?> map -> map(map, depth);
            default -> throw new IllegalArgumentException("unsupported JSON type: " + value.getClass());
        }
    }

    private void list(List<?> list, int depth) {
        out.append('[');
        for (Iterator<?> iterator = list.iterator(); iterator.hasNext(); ) {
            line(depth + 1);
            value(iterator.next(), depth + 1);
            if (iterator.hasNext()) out.append(',');
            else line(depth);
        }
        out.append(']');
    }

    private void map(Map<?, ?> map, int depth) {
        out.append('{');
        for (Iterator<? extends Map.Entry<?, ?>> iterator = map.entrySet().iterator(); iterator.hasNext(); ) {
            Map.Entry<?, ?> entry = iterator.next();
            line(depth + 1);
            text((String) entry.getKey());
            out.append(indented ? ": " : ":");
            value(entry.getValue(), depth + 1);
            if (iterator.hasNext()) out.append(',');
            else line(depth);
        }
        out.append('}');
    }

    private void line(int depth) {
        if (indented) out.append('\n').append("  ".repeat(depth));
    }

    private void text(String text) {
        out.append(GoFlags.quoted(
                text, "<>&\u2028\u2029", c -> "\\u" + HexFormat.of().toHexDigits((char) c)));
    }
}
