package dev.grapevine.redis;

import java.nio.charset.StandardCharsets;
import java.util.Collection;

/** Writes answers to clients in RESP, version 2 or 3. Each character is one byte. */
final class Resp {
    private final StringBuilder text = new StringBuilder();
    private final boolean isThree;

    Resp(boolean isThree) {
        this.isThree = isThree;
    }

    Resp ok() {
        return simple("OK");
    }

    Resp simple(String value) {
        return line('+', value);
    }

    Resp error(String value) {
        return line('-', value);
    }

    Resp number(long value) {
        return line(':', String.valueOf(value));
    }

    Resp nothing() {
        return isThree ? line('_', "") : line('$', "-1");
    }

    Resp bulk(String value) {
        return word(new String(value.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1));
    }

    /** A word of a command, each character a byte. */
    Resp word(String value) {
        line('$', String.valueOf(value.length()));
        text.append(value).append("\r\n");
        return this;
    }

    /** A text for people; clients of version 3 are told so. */
    Resp verbatim(String value) {
        if (!isThree) return bulk(value);
        line('=', String.valueOf(value.length() + 4));
        text.append("txt:").append(value).append("\r\n");
        return this;
    }

    /** The head of an array; its elements follow. */
    Resp array(int size) {
        return line('*', String.valueOf(size));
    }

    /** The head of a map; names and values follow in turn. */
    Resp map(int size) {
        return isThree ? line('%', String.valueOf(size)) : array(2 * size);
    }

    Resp bulks(Collection<String> values) {
        array(values.size());
        for (String each : values) bulk(each);
        return this;
    }

    private Resp line(char kind, String value) {
        text.append(kind).append(value.replaceAll("[\r\n]", " ")).append("\r\n");
        return this;
    }

    @Override
    public String toString() {
        return text.toString();
    }
}
