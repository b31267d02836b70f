package dev.grapevine.bitcoin.wire;

import static dev.grapevine.bitcoin.wire.MalformedMessageException.message;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;

/** Reads the fields of one message. Every length is compared with what is left before anything is made. */
final class Reader {
    private final byte[] bytes;
    private final int end;
    private int at;

    Reader(byte[] bytes, int end) {
        this.bytes = bytes;
        this.end = end;
    }

    int position() {
        return at;
    }

    int remaining() {
        return end - at;
    }

    /** Passes over {@code count} bytes and returns where they begin. */
    int skip(long count) {
        if (count < 0 || count > end - at) throw message("it ends too early");
        int from = at;
        at += (int) count;
        return from;
    }

    byte[] bytes(long count) {
        int from = skip(count);
        return Arrays.copyOfRange(bytes, from, at);
    }

    /** What was read since {@code from}. */
    byte[] since(int from) {
        return Arrays.copyOfRange(bytes, from, at);
    }

    /** The byte {@code ahead} of the position, or -1 behind the end. */
    int peek(int ahead) {
        return at + ahead < end ? bytes[at + ahead] & 0xFF : -1;
    }

    int u8() {
        return bytes[skip(1)] & 0xFF;
    }

    /** A port, the only number with the highest byte first. */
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

    /** A number of one to nine bytes, in its shortest form. */
    long compact() {
        int first = u8();
        if (first < 0xFD) return first;
        long value = first == 0xFD ? u8() | u8() << 8 : first == 0xFE ? u32() : i64();
        long least = first == 0xFD ? 0xFD : first == 0xFE ? 0x1_0000 : 0x1_0000_0000L;
        if (Long.compareUnsigned(value, least) < 0) throw message("a number is longer than it needs to be");
        return value;
    }

    /** How many items follow, each of at least {@code itemBytes}. */
    int count(int most, int itemBytes) {
        long count = compact();
        if (count < 0 || count > most) throw message(Long.toUnsignedString(count) + " items, more than " + most);
        if (count * itemBytes > remaining()) throw message("it ends too early for " + count + " items");
        return (int) count;
    }

    <T> List<T> list(int most, int itemBytes, Function<Reader, T> item) {
        int count = count(most, itemBytes);
        List<T> items = new ArrayList<>(count);
        for (int i = 0; i < count; i++) items.add(item.apply(this));
        return items;
    }

    /** A text whose control characters are replaced, since it will be shown to people. */
    String text(int mostBytes) {
        byte[] text = bytes(count(mostBytes, 1));
        return new String(text, StandardCharsets.UTF_8).replaceAll("\\p{Cntrl}", "?");
    }
}
