package dev.grapevine.node.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.grapevine.node.state.CollectionType;
import dev.grapevine.node.state.SetElements;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.StateKey;
import dev.grapevine.state.Value;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Reads and checks all of a text in the {@link ExportFormat}, in bounded memory. */
final class ExportParser {
    private static final int MAX_LINE_BYTES = 2 * Value.MAX_BYTES + 4096; // a value in which everything is escaped
    private static final int MAX_SHOWN_CHARS = 40;
    private static final long MAX_COUNTER = 1L << 55; // an import reaches it in steps

    private final InputStream in;
    private final long limitBytes;
    private final long nowMillis;
    private final byte[] buffer = new byte[8192];
    private final Map<StateKey, Item> items = new LinkedHashMap<>();
    private int position;
    private int end;
    private long number;
    private long usedBytes;
    private String line = "";
    private int column;

    private ExportParser(InputStream in, long limitBytes, long nowMillis) {
        this.in = in;
        this.limitBytes = limitBytes;
        this.nowMillis = nowMillis;
    }

    /**
     * @param limitBytes of all replicated state
     * @throws IllegalArgumentException with the number of the first bad line
     */
    static List<Item> parse(InputStream in, long limitBytes, long nowMillis) throws IOException {
        ExportParser parser = new ExportParser(in, limitBytes, nowMillis);
        try {
            parser.parseAll();
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("line " + parser.number + ": " + e.getMessage(), e);
        }
        return List.copyOf(parser.items.values());
    }

    private void parseAll() throws IOException {
        if (!nextLine() || !line.strip().equals(ExportFormat.HEADER))
            throw new IllegalArgumentException("an export begins with '" + ExportFormat.HEADER + "'");
        while (true) {
            if (!nextLine())
                throw new IllegalArgumentException(
                        "the input stops without the line '" + ExportFormat.END + "', so it may be truncated");
            if (line.strip().equals(ExportFormat.END)) break;
            add(parseItem());
        }
        if (nextLine()) throw new IllegalArgumentException("nothing may follow '" + ExportFormat.END + "'");
    }

    /** Skips blank lines and comments. Returns false at the end of the input. */
    private boolean nextLine() throws IOException {
        while (true) {
            number++;
            byte[] bytes = readLine();
            if (bytes == null) return false;
            line = text(bytes, "the text");
            if (number == 1 && line.startsWith("\uFEFF")) line = line.substring(1);
            if (line.endsWith("\r")) line = line.substring(0, line.length() - 1);
            column = 0;
            if (hasField() && line.charAt(column) != '#') return true;
        }
    }

    private byte @Nullable [] readLine() throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        while (true) {
            if (position == end) {
                position = 0;
                end = Math.max(0, in.read(buffer));
                if (end == 0) return bytes.size() == 0 ? null : bytes.toByteArray();
            }
            int from = position;
            while (position < end && buffer[position] != '\n') position++;
            bytes.write(buffer, from, position - from);
            if (bytes.size() > MAX_LINE_BYTES)
                throw new IllegalArgumentException("the line is too long: a value has at most 4 MiB");
            if (position < end) {
                position++;
                return bytes.toByteArray();
            }
        }
    }

    private Item parseItem() {
        CollectionType type = typeNamed(word());
        String collection = text(field("collection"), "the collection's name");
        boolean hasKey = type != CollectionType.SET && type != CollectionType.COUNTER;
        String key = hasKey ? text(field("key"), "the key") : "";
        byte[] value = field(type == CollectionType.SET ? "element" : "value");
        long deadlineMillis = hasField() ? deadline(word()) : 0;
        if (hasField()) throw new IllegalArgumentException("unexpected " + shown(word()) + " after the deadline");
        return item(type, collection, key, value, deadlineMillis, number);
    }

    /** Returns the type of a map, a set or a counter. */
    static CollectionType typeNamed(String name) {
        for (CollectionType type : CollectionType.values())
            if (type != CollectionType.NODE_STATE && type.toString().equals(name)) return type;
        throw new IllegalArgumentException(
                "the type must be lww-map, multi-value-map, set or counter, not " + shown(name));
    }

    /** Checks one value. That of a set is its element. */
    static Item item(CollectionType type, String collection, String key, byte[] value, long deadlineMillis, long line) {
        if (value.length > Value.MAX_BYTES)
            throw new IllegalArgumentException(
                    "the value is " + value.length + " bytes, the limit is " + Value.MAX_BYTES + " (4 MiB)");
        if (type == CollectionType.COUNTER) checkCounter(new String(value, UTF_8));
        boolean isSet = type == CollectionType.SET;
        return new Item(
                StateKey.shared(type.collection(collection).namespace(), isSet ? SetElements.keyOf(value) : key),
                List.of(new Item.Content(isSet ? new byte[0] : value, deadlineMillis)),
                line);
    }

    private static void checkCounter(String text) {
        if (!text.matches("-?[0-9]{1,18}") || Math.abs(Long.parseLong(text)) > MAX_COUNTER)
            throw new IllegalArgumentException("the value of a counter must be an integer of at most " + MAX_COUNTER
                    + " in magnitude, not " + shown(text));
    }

    private void add(Item item) {
        Item.Content content = item.contents().getFirst();
        usedBytes += item.usedBytes();
        if (usedBytes > limitBytes)
            throw new IllegalArgumentException(
                    "the values up to here exceed the " + limitBytes + " bytes that all collections may take");
        Item earlier = items.get(item.key());
        if (earlier == null) {
            items.put(item.key(), new Item(item.key(), new ArrayList<>(item.contents()), item.line()));
            return;
        }
        boolean mayRepeat = switch (Item.typeOf(item.key())) {
            case MULTI_VALUE_MAP -> true;
            case COUNTER ->
                earlier.contents().stream().noneMatch(window -> window.deadlineMillis() == content.deadlineMillis());
            default -> false;
        };
        if (!mayRepeat) throw new IllegalArgumentException("line " + earlier.line() + " has the same key");
        earlier.contents().add(content);
    }

    private long deadline(String word) {
        if (!word.startsWith(ExportFormat.EXPIRES))
            throw new IllegalArgumentException(
                    "unexpected " + shown(word) + " after the value: put text with spaces in quotes");
        try {
            long millis =
                    Instant.parse(word.substring(ExportFormat.EXPIRES.length())).toEpochMilli();
            if (millis > nowMillis + StateCommand.Write.MAX_TIME_TO_LIVE_MILLIS)
                throw new IllegalArgumentException("the deadline is more than 1000 years ahead");
            return Math.max(1, millis);
        } catch (DateTimeException | ArithmeticException e) {
            throw new IllegalArgumentException(
                    "the deadline must be like expires=2030-01-31T12:00:00Z, not " + shown(word), e);
        }
    }

    private boolean hasField() {
        while (column < line.length() && isAtSeparator()) column++;
        return column < line.length();
    }

    private boolean isAtSeparator() {
        return column == line.length() || line.charAt(column) == ' ' || line.charAt(column) == '\t';
    }

    private String word() {
        int from = column;
        while (!isAtSeparator()) column++;
        return line.substring(from, column);
    }

    private byte[] field(String what) {
        if (!hasField() || line.startsWith(ExportFormat.EXPIRES, column))
            throw new IllegalArgumentException("the " + what + " is missing");
        if (line.charAt(column) == '"') return quoted(what).getBytes(UTF_8);
        String word = word();
        if (!word.startsWith(ExportFormat.BASE64)) return word.getBytes(UTF_8);
        try {
            return Base64.getDecoder().decode(word.substring(ExportFormat.BASE64.length()));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("the " + what + " is not valid Base64", e);
        }
    }

    private String quoted(String what) {
        StringBuilder text = new StringBuilder();
        for (column++; column < line.length(); ) {
            char c = line.charAt(column++);
            if (c == '"') {
                if (isAtSeparator()) return text.toString();
                throw new IllegalArgumentException("a quote within the " + what + " must be written as \\\"");
            }
            if (c == '\\' && column < line.length()) {
                int escape = ExportFormat.ESCAPES.indexOf(line.charAt(column++));
                if (escape < 0)
                    throw new IllegalArgumentException(
                            "the " + what + " has an unknown escape: there are \\\", \\\\, \\n, \\r and \\t");
                c = ExportFormat.ESCAPED.charAt(escape);
            }
            text.append(c);
        }
        throw new IllegalArgumentException("the " + what + " lacks its closing quote");
    }

    private static String text(byte[] bytes, String what) {
        String text = ExportFormat.textOf(bytes);
        if (text == null) throw new IllegalArgumentException(what + " is not valid UTF-8");
        return text;
    }

    private static String shown(String text) {
        return "'" + (text.length() > MAX_SHOWN_CHARS ? text.substring(0, MAX_SHOWN_CHARS) + "..." : text) + "'";
    }
}
