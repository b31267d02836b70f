package dev.grapevine.serf.agent;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reads JSON as Go's {@code encoding/json} does, with its error texts, which operators know from the real agent.
 * Returns null, {@link String}, {@link Double}, {@link Boolean}, {@link List} and {@link Map} of these. The last of
 * several equal keys wins.
 */
final class GoJsonReader {
    private static final int MAX_DEPTH = 500;

    private final String text;
    private final String early;
    private int at;
    private int depth;

    private GoJsonReader(String text, String early) {
        this.text = text;
        this.early = early;
    }

    /** The first value of a text. The rest is ignored. */
    static @Nullable Object first(String text) throws UserError {
        if (text.isBlank()) throw new UserError("EOF");
        return new GoJsonReader(text, "unexpected EOF").value();
    }

    static @Nullable Object only(String text) throws UserError {
        GoJsonReader reader = new GoJsonReader(text, "unexpected end of JSON input");
        Object value = reader.value();
        reader.skipSpace();
        if (reader.at < text.length()) throw reader.unexpected("after top-level value");
        return value;
    }

    private @Nullable Object value() throws UserError {
        if (++depth > MAX_DEPTH) throw new UserError("exceeded max depth");
        char first = next();
        Object value = switch (first) {
            case '{' -> map();
            case '[' -> list();
            case '"' -> string();
            case 't' -> literal("true", true);
            case 'f' -> literal("false", false);
            case 'n' -> literal("null", null);
            default -> {
                if (first != '-' && (first < '0' || first > '9')) throw unexpected("looking for beginning of value");
                yield number();
            }
        };
        depth--;
        return value;
    }

    private Map<String, @Nullable Object> map() throws UserError {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        at++;
        if (next() == '}') {
            at++;
            return map;
        }
        while (true) {
            if (next() != '"') throw unexpected("looking for beginning of object key string");
            String key = string();
            if (next() != ':') throw unexpected("after object key");
            at++;
            map.put(key, value());
            char then = next();
            if (then != ',' && then != '}') throw unexpected("after object key:value pair");
            at++;
            if (then == '}') return map;
        }
    }

    private List<@Nullable Object> list() throws UserError {
        List<@Nullable Object> list = new ArrayList<>();
        at++;
        if (next() == ']') {
            at++;
            return list;
        }
        while (true) {
            list.add(value());
            char then = next();
            if (then != ',' && then != ']') throw unexpected("after array element");
            at++;
            if (then == ']') return list;
        }
    }

    private String string() throws UserError {
        StringBuilder string = new StringBuilder();
        at++;
        while (true) {
            char c = here();
            if (c < 0x20) throw unexpected("in string literal");
            at++;
            if (c == '"') return string.toString();
            if (c != '\\') {
                string.append(c);
                continue;
            }
            char escaped = here();
            int index = "\"\\/bfnrtu".indexOf(escaped);
            if (index < 0) throw unexpected("in string escape code");
            at++;
            string.append(escaped == 'u' ? unicode() : "\"\\/\b\f\n\r\t".charAt(index));
        }
    }

    private char unicode() throws UserError {
        int code = 0;
        for (int i = 0; i < 4; i++, at++) {
            int digit = Character.digit(here(), 16);
            if (digit < 0) throw unexpected("in \\u hexadecimal character escape");
            code = code << 4 | digit;
        }
        return (char) code;
    }

    private @Nullable Object literal(String word, @Nullable Object value) throws UserError {
        for (int i = 0; i < word.length(); i++, at++)
            if (here() != word.charAt(i))
                throw unexpected("in literal " + word + " (expecting '" + word.charAt(i) + "')");
        return value;
    }

    private Double number() throws UserError {
        int start = at;
        if (here() == '-') at++;
        if (here() == '0') at++;
        else digits("in numeric literal");
        if (at < text.length() && text.charAt(at) == '.') {
            at++;
            digits("after decimal point in numeric literal");
        }
        if (at < text.length() && (text.charAt(at) | 0x20) == 'e') {
            at++;
            if (here() == '+' || here() == '-') at++;
            digits("in exponent of numeric literal");
        }
        return Double.valueOf(text.substring(start, at));
    }

    private void digits(String where) throws UserError {
        if (here() < '0' || here() > '9') throw unexpected(where);
        while (at < text.length() && text.charAt(at) >= '0' && text.charAt(at) <= '9') at++;
    }

    private void skipSpace() {
        while (at < text.length() && " \t\r\n".indexOf(text.charAt(at)) >= 0) at++;
    }

    /** The next character that is no space; it is not consumed. */
    private char next() throws UserError {
        skipSpace();
        return here();
    }

    private char here() throws UserError {
        if (at == text.length()) throw new UserError(early);
        return text.charAt(at);
    }

    private UserError unexpected(String where) {
        String shown = switch (text.charAt(at)) {
            case '\'' -> "\\'";
            case '"' -> "\"";
            default -> {
                String quoted = GoFlags.quoted(text.substring(at, text.offsetByCodePoints(at, 1)));
                yield quoted.substring(1, quoted.length() - 1);
            }
        };
        return new UserError("invalid character '" + shown + "' " + where);
    }
}
