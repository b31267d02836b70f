package dev.grapevine.bitcoin;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiConsumer;

/** Writes the fields of one message into a growable array. */
final class Writer {
    private byte[] bytes = new byte[128];
    private int size;

    byte[] toBytes() {
        return Arrays.copyOf(bytes, size);
    }

    Writer bytes(byte[] source) {
        return bytes(source, 0, source.length);
    }

    Writer bytes(byte[] source, int from, int count) {
        if (count > bytes.length - size) bytes = Arrays.copyOf(bytes, Math.max(bytes.length * 2, size + count));
        System.arraycopy(source, from, bytes, size, count);
        size += count;
        return this;
    }

    private Writer number(long value, int count) {
        if (count > bytes.length - size) bytes = Arrays.copyOf(bytes, bytes.length * 2);
        for (int i = 0; i < count; i++) bytes[size++] = (byte) (value >>> 8 * i);
        return this;
    }

    Writer u8(int value) {
        return number(value, 1);
    }

    Writer port(int port) {
        return number(port >> 8 | port << 8, 2);
    }

    Writer i32(long value) {
        return number(value, 4);
    }

    Writer i64(long value) {
        return number(value, 8);
    }

    /** Writes a 48-bit short transaction id. */
    Writer i48(long value) {
        return number(value, 6);
    }

    Writer hash(Hash hash) {
        return i64(hash.w0()).i64(hash.w1()).i64(hash.w2()).i64(hash.w3());
    }

    Writer compactSize(long value) {
        if (value >= 0 && value < 0xFD) return u8((int) value);
        if (value >= 0 && value <= 0xFFFF) return u8(0xFD).number(value, 2);
        return value >>> 32 == 0 ? u8(0xFE).i32(value) : u8(0xFF).i64(value);
    }

    Writer text(String text) {
        byte[] encoded = text.getBytes(StandardCharsets.UTF_8);
        return compactSize(encoded.length).bytes(encoded);
    }

    <T> Writer list(List<T> items, BiConsumer<Writer, T> item) {
        compactSize(items.size());
        for (T element : items) item.accept(this, element);
        return this;
    }
}
