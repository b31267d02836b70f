package dev.grapevine.serf.types;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;

/** An immutable byte string with value equality, for use in message records. */
public final class Bytes {
    public static final Bytes EMPTY = new Bytes(new byte[0]);

    private final byte[] bytes;

    private Bytes(byte[] bytes) {
        this.bytes = bytes;
    }

    /** Copies {@code bytes}. */
    public static Bytes of(byte[] bytes) {
        return bytes.length == 0 ? EMPTY : new Bytes(bytes.clone());
    }

    /** Copies {@code count} bytes starting at {@code from}. */
    public static Bytes of(byte[] bytes, int from, int count) {
        return count == 0 ? EMPTY : new Bytes(Arrays.copyOfRange(bytes, from, from + count));
    }

    /** Copies the remaining bytes of {@code buffer} without changing its position. */
    public static Bytes of(ByteBuffer buffer) {
        byte[] copy = new byte[buffer.remaining()];
        buffer.get(buffer.position(), copy);
        return new Bytes(copy);
    }

    public static Bytes utf8(String text) {
        return new Bytes(text.getBytes(StandardCharsets.UTF_8));
    }

    public static Bytes hex(String hex) {
        return new Bytes(HexFormat.of().parseHex(hex));
    }

    public int size() {
        return bytes.length;
    }

    /**
     * Returns the unsigned byte at {@code index}.
     *
     * @throws IndexOutOfBoundsException if the index is out of range
     */
    public int at(int index) {
        return bytes[index] & 0xFF;
    }

    public byte[] array() {
        return bytes.clone();
    }

    /** Returns the bytes from {@code from} (inclusive) to the end. */
    public Bytes slice(int from) {
        return of(bytes, from, bytes.length - from);
    }

    /** Returns a read-only view. */
    public ByteBuffer buffer() {
        return ByteBuffer.wrap(bytes).asReadOnlyBuffer();
    }

    public void putInto(ByteBuffer buffer) {
        buffer.put(bytes);
    }

    /** Decodes the bytes as UTF-8, replacing malformed input with U+FFFD. */
    public String asString() {
        return new String(bytes, StandardCharsets.UTF_8);
    }

    public String toHex() {
        return HexFormat.of().formatHex(bytes);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Bytes that && Arrays.equals(bytes, that.bytes);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(bytes);
    }

    /** Returns the bytes in hexadecimal; more than 32 are abbreviated. */
    @Override
    public String toString() {
        String hex = HexFormat.of().formatHex(bytes, 0, Math.min(32, bytes.length));
        return bytes.length <= 32 ? hex : hex + "… (" + bytes.length + " bytes)";
    }
}
