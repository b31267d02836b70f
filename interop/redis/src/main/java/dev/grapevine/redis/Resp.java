package dev.grapevine.redis;

import java.nio.charset.StandardCharsets;
import java.util.Collection;

/** Builds a RESP2 or RESP3 reply, with one char per byte. */
final class Resp {
    private final StringBuilder text = new StringBuilder();
    private final boolean resp3;

    Resp(boolean resp3) {
        this.resp3 = resp3;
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

    Resp nil() {
        return resp3 ? line('_', "") : line('$', "-1");
    }

    Resp bulk(String value) {
        return rawBulk(new String(value.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1));
    }

    /** Writes a bulk string that already has one char per byte. */
    Resp rawBulk(String value) {
        line('$', String.valueOf(value.length()));
        text.append(value).append("\r\n");
        return this;
    }

    /** Writes a verbatim string in RESP3, or a bulk string in RESP2. */
    Resp verbatim(String value) {
        if (!resp3) return bulk(value);
        line('=', String.valueOf(value.length() + 4));
        text.append("txt:").append(value).append("\r\n");
        return this;
    }

    /** Writes an array header; the elements must follow. */
    Resp array(int size) {
        return line('*', String.valueOf(size));
    }

    /** Writes a map header; the keys and values must follow. */
    Resp map(int size) {
        return resp3 ? line('%', String.valueOf(size)) : array(2 * size);
    }

    Resp bulks(Collection<String> values) {
        array(values.size());
        for (String value : values) bulk(value);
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
