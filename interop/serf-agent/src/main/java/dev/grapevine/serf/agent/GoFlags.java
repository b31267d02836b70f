package dev.grapevine.serf.agent;

import dev.grapevine.internal.GoDuration;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntFunction;

/**
 * Reads command-line flags as Go's {@code flag} package does, so that command lines for the real program work:
 * {@code -name=value}, {@code -name value}, one or two dashes, {@code -bool} alone, and no flags after the first plain
 * argument or {@code --}.
 */
final class GoFlags {
    private final Map<String, Object> values = new LinkedHashMap<>();
    private List<String> positional = List.of();

    /** Declares a flag whose type is that of its default: String, Boolean, Long or Duration. */
    GoFlags with(String name, Object defaultValue) {
        values.put(name, defaultValue);
        return this;
    }

    /** Declares a repeatable string flag; several names may share one list. */
    GoFlags list(String... names) {
        List<String> shared = new ArrayList<>();
        for (String name : names) values.put(name, shared);
        return this;
    }

    /** Parses a command line. Error messages match Go's; the message is empty if the user asked for help. */
    void parse(List<String> args) throws UserError {
        int index = 0;
        while (index < args.size()) {
            String arg = args.get(index);
            if (arg.length() < 2 || arg.charAt(0) != '-') break;
            index++;
            if (arg.equals("--")) break;
            String body = arg.substring(arg.charAt(1) == '-' ? 2 : 1);
            if (body.isEmpty() || body.charAt(0) == '-' || body.charAt(0) == '=')
                throw new UserError("bad flag syntax: " + arg);
            int equals = body.indexOf('=');
            String name = equals < 0 ? body : body.substring(0, equals);
            Object current = values.get(name);
            if (current == null) {
                if (name.equals("help") || name.equals("h")) throw new UserError("");
                throw new UserError("flag provided but not defined: -" + name);
            }
            String value;
            if (equals >= 0) value = body.substring(equals + 1);
            else if (current instanceof Boolean) value = "true";
            else if (index < args.size()) value = args.get(index++);
            else throw new UserError("flag needs an argument: -" + name);
            if (current instanceof List<?>) strings(name).add(value);
            else values.put(name, read(name, current, value));
        }
        positional = List.copyOf(args.subList(index, args.size()));
    }

    private static Object read(String name, Object current, String value) throws UserError {
        if (current instanceof String) return value;
        if (current instanceof Boolean)
            return switch (value) {
                case "1", "t", "T", "true", "TRUE", "True" -> true;
                case "0", "f", "F", "false", "FALSE", "False" -> false;
                default ->
                    throw new UserError("invalid boolean value " + quoted(value) + " for -" + name + ": parse error");
            };
        try {
            // Numbers may be hexadecimal or octal.
            return current instanceof Long ? Long.decode(value) : Duration.ofNanos(GoDuration.parse(value));
        } catch (IllegalArgumentException e) {
            throw new UserError("invalid value " + quoted(value) + " for flag -" + name + ": parse error");
        }
    }

    private Object value(String name) {
        return Objects.requireNonNull(values.get(name), name);
    }

    String string(String name) {
        return (String) value(name);
    }

    @SuppressWarnings("unchecked")
    List<String> strings(String name) {
        return (List<String>) value(name);
    }

    boolean bool(String name) {
        return (Boolean) value(name);
    }

    /** Returns an integer flag, or a duration flag in nanoseconds. */
    long number(String name) {
        return value(name) instanceof Duration time ? time.toNanos() : (Long) value(name);
    }

    /** Returns the positional arguments. */
    List<String> positional() {
        return positional;
    }

    static String quoted(String text) {
        return quoted(text, "\u007f", c -> "\\x" + HexFormat.of().toHexDigits((byte) c));
    }

    /** Quotes a string, escaping control characters and those in {@code extraEscapes} with {@code escape}. */
    static String quoted(String text, String extraEscapes, IntFunction<String> escape) {
        StringBuilder out = new StringBuilder("\"");
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            int simpleEscape = "\"\\\n\t\r".indexOf(c);
            if (simpleEscape >= 0) out.append('\\').append("\"\\ntr".charAt(simpleEscape));
            else if (c < 0x20 || extraEscapes.indexOf(c) >= 0) out.append(escape.apply(c));
            else out.append(c);
        }
        return out.append('"').toString();
    }
}
