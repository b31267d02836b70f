package dev.grapevine.serf.agent;

import dev.grapevine.core.GoDuration;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Reads command-line flags as Go's {@code flag} package does, so that command lines for the real program work:
 * {@code -name=value}, {@code -name value}, one or two dashes, {@code -bool} alone, and no flags after the first plain
 * argument or {@code --}.
 */
final class GoFlags {
    private final Map<String, Object> values = new LinkedHashMap<>();
    private List<String> rest = List.of();

    /**
     * Adds a flag. It takes what its default is: a text, true or false, a whole number (a {@code Long}), or a duration.
     */
    GoFlags with(String name, Object byDefault) {
        values.put(name, byDefault);
        return this;
    }

    /** Adds a flag with a text that may be repeated; several names may fill one list. */
    GoFlags list(String... names) {
        List<String> shared = new ArrayList<>();
        for (String name : names) values.put(name, shared);
        return this;
    }

    /** Reads a command line. The message of the error is the real program's; it is empty if the user asked for help. */
    void parse(List<String> args) throws UserError {
        int at = 0;
        while (at < args.size()) {
            String arg = args.get(at);
            if (arg.length() < 2 || arg.charAt(0) != '-') break;
            at++;
            if (arg.equals("--")) break;
            String body = arg.substring(arg.charAt(1) == '-' ? 2 : 1);
            if (body.isEmpty() || body.charAt(0) == '-' || body.charAt(0) == '=')
                throw new UserError("bad flag syntax: " + arg);
            int equals = body.indexOf('=');
            String name = equals < 0 ? body : body.substring(0, equals);
            Object before = values.get(name);
            if (before == null) {
                if (name.equals("help") || name.equals("h")) throw new UserError("");
                throw new UserError("flag provided but not defined: -" + name);
            }
            String value;
            if (equals >= 0) value = body.substring(equals + 1);
            else if (before instanceof Boolean) value = "true";
            else if (at < args.size()) value = args.get(at++);
            else throw new UserError("flag needs an argument: -" + name);
            if (before instanceof List<?>) texts(name).add(value);
            else values.put(name, read(name, before, value));
        }
        rest = List.copyOf(args.subList(at, args.size()));
    }

    private static Object read(String name, Object before, String value) throws UserError {
        if (before instanceof String) return value;
        if (before instanceof Boolean)
            return switch (value) {
                case "1", "t", "T", "true", "TRUE", "True" -> true;
                case "0", "f", "F", "false", "FALSE", "False" -> false;
                default ->
                    throw new UserError("invalid boolean value " + quoted(value) + " for -" + name + ": parse error");
            };
        try {
            // Numbers may be hexadecimal or octal.
            return before instanceof Long ? Long.decode(value) : Duration.ofNanos(GoDuration.parse(value));
        } catch (IllegalArgumentException wrong) {
            throw new UserError("invalid value " + quoted(value) + " for flag -" + name + ": parse error");
        }
    }

    private Object value(String name) {
        return Objects.requireNonNull(values.get(name), name);
    }

    String text(String name) {
        return (String) value(name);
    }

    @SuppressWarnings("unchecked")
    List<String> texts(String name) {
        return (List<String>) value(name);
    }

    boolean bool(String name) {
        return (Boolean) value(name);
    }

    /** A whole number, or the nanoseconds of a duration. */
    long number(String name) {
        return value(name) instanceof Duration time ? time.toNanos() : (Long) value(name);
    }

    /** The plain arguments after the flags. */
    List<String> rest() {
        return rest;
    }

    static String quoted(String text) {
        return quoted(text, "\u007f", "\\x%02x");
    }

    /** As above; also writes the characters in {@code others} by their numbers, in the form {@code number}. */
    static String quoted(String text, String others, String number) {
        StringBuilder out = new StringBuilder("\"");
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            int plain = "\"\\\n\t\r".indexOf(c);
            if (plain >= 0) out.append('\\').append("\"\\ntr".charAt(plain));
            else if (c < 0x20 || others.indexOf(c) >= 0) out.append(String.format(number, (int) c));
            else out.append(c);
        }
        return out.append('"').toString();
    }
}
