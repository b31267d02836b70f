package dev.grapevine.node.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.grapevine.node.state.CollectionType;
import dev.grapevine.node.state.SetElements;
import dev.grapevine.state.Namespaces;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/**
 * The text of an export, in UTF-8: a header, a line for each value, and a last line that shows that nothing was cut off.
 * <pre>
 * grapevine-state 1
 * lww-map sessions alice "a token" expires=2030-01-01T00:00:00Z
 * multi-value-map carts bob base64:AAEC
 * set admins carol
 * counter visits 42
 * end
 * </pre>
 * A field is a word, text in quotes, or Base64. {@link ExportParser} reads it.
 */
final class ExportFormat {
    static final String HEADER = "grapevine-state 1";
    static final String END = "end";
    static final String BASE64 = "base64:";
    static final String EXPIRES = "expires=";

    /** What has an escape in quotes, and the letters that stand for it after a backslash. */
    static final String ESCAPED = "\"\\\n\r\t";

    static final String ESCAPES = "\"\\nrt";

    private static final int SHORT_BYTES = 1024;

    private ExportFormat() {}

    /** Appends the lines of an item, each after this prefix. */
    static void append(Item item, String prefix, StringBuilder out) {
        CollectionType type = Item.typeOf(item.key());
        String name = item.key().name();
        String start = type + " " + field(Namespaces.collectionOf(item.key()).getBytes(UTF_8))
                + switch (type) {
                    case COUNTER -> "";
                    case SET -> " " + field(SetElements.bytesOf(name));
                    default -> " " + field(name.getBytes(UTF_8));
                };
        for (Item.Content content : item.contents()) {
            out.append(prefix).append(start);
            if (type != CollectionType.SET) out.append(' ').append(field(content.bytes()));
            if (content.deadlineMillis() != 0)
                out.append(' ').append(EXPIRES).append(Instant.ofEpochMilli(content.deadlineMillis()));
            out.append('\n');
        }
    }

    private static String field(byte[] bytes) {
        String text = textOf(bytes);
        if (text == null) return base64(bytes);
        boolean isWord = !text.isEmpty() && !text.startsWith(BASE64) && !text.startsWith(EXPIRES);
        int escapes = 0;
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (ESCAPED.indexOf(c) >= 0) escapes++;
            else if (Character.isISOControl(c)) return base64(bytes);
            else if (Character.isSpaceChar(c)) isWord = false;
        }
        if (isWord && escapes == 0) return text;
        // So the values of one key always fit a response.
        if (bytes.length > SHORT_BYTES && escapes > bytes.length / 3) return base64(bytes);
        StringBuilder quoted = new StringBuilder("\"");
        for (int i = 0; i < text.length(); i++) {
            int escape = ESCAPED.indexOf(text.charAt(i));
            if (escape < 0) quoted.append(text.charAt(i));
            else quoted.append('\\').append(ESCAPES.charAt(escape));
        }
        return quoted.append('"').toString();
    }

    private static String base64(byte[] bytes) {
        return BASE64 + Base64.getEncoder().encodeToString(bytes);
    }

    /** Returns null unless the bytes are valid UTF-8. */
    static @Nullable String textOf(byte[] bytes) {
        String text = new String(bytes, UTF_8);
        return Arrays.equals(text.getBytes(UTF_8), bytes) ? text : null;
    }
}
