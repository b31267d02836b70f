package dev.grapevine.bitcoin;

import static dev.grapevine.bitcoin.MalformedMessageException.message;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;

/** Reads the fields of one message. Every length is checked against the remaining bytes before allocating. */
final class Reader {
    private final byte[] bytes;

    private int position;

    Reader(byte[] bytes) {
        this.bytes = bytes;
    }

    int position() {
        return position;
    }

    int remaining() {
        return bytes.length - position;
    }

    /** Skips {@code count} bytes and returns their start offset. */
    int skip(long count) {
        if (count < 0 || count > remaining()) throw message("truncated");
        int from = position;
        position += (int) count;
        return from;
    }

    byte[] bytes(long count) {
        int from = skip(count);
        return Arrays.copyOfRange(bytes, from, position);
    }

    /** Returns the bytes read since offset {@code from}. */
    byte[] since(int from) {
        return Arrays.copyOfRange(bytes, from, position);
    }

    /** Returns the byte {@code ahead} of the position, or -1 past the end. */
    int peek(int ahead) {
        return position + ahead < bytes.length ? bytes[position + ahead] & 0xFF : -1;
    }

    int u8() {
        return bytes[skip(1)] & 0xFF;
    }

    /** Reads a port, the only big-endian field. */
    int port() {
        return u8() << 8 | u8();
    }

    int i32() {
        int from = skip(4);
        return bytes[from] & 0xFF
                | (bytes[from + 1] & 0xFF) << 8
                | (bytes[from + 2] & 0xFF) << 16
                | bytes[from + 3] << 24;
    }

    long u32() {
        return i32() & 0xFFFF_FFFFL;
    }

    long i64() {
        return Hash.word(bytes, skip(8));
    }

    Hash hash() {
        return Hash.read(bytes, skip(32));
    }

    /** Reads a CompactSize integer, which must be in its shortest form. */
    long compactSize() {
        int first = u8();
        if (first < 0xFD) return first;
        long value = first == 0xFD ? u8() | u8() << 8 : first == 0xFE ? u32() : i64();
        long min = first == 0xFD ? 0xFD : first == 0xFE ? 0x1_0000 : 0x1_0000_0000L;
        if (Long.compareUnsigned(value, min) < 0) throw message("non-canonical CompactSize");
        return value;
    }

    /** Reads an item count; each item takes at least {@code itemBytes}. */
    int count(int max, int itemBytes) {
        long count = compactSize();
        if (count < 0 || count > max) throw message(Long.toUnsignedString(count) + " items, more than " + max);
        if (count * itemBytes > remaining()) throw message("too short for " + count + " items");
        return (int) count;
    }

    <T> List<T> list(int max, int itemBytes, Function<Reader, T> item) {
        int count = count(max, itemBytes);
        List<T> items = new ArrayList<>(count);
        for (int i = 0; i < count; i++) items.add(item.apply(this));
        return items;
    }

    /** Reads a string and replaces its control characters, since it will be displayed. */
    String text(int maxBytes) {
        byte[] text = bytes(count(maxBytes, 1));
        return new String(text, StandardCharsets.UTF_8).replaceAll("\\p{Cntrl}", "?");
    }
}
