package dev.grapevine.serf.msgpack;

import dev.grapevine.serf.types.Bytes;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Appends MessagePack values to a growable array. The caller chooses the field order; Serf sorts map keys bytewise, so
 * do the same for identical output.
 */
public final class MsgPackWriter {
    private final Encoding encoding;
    private byte[] bytes;
    private int size;

    public MsgPackWriter(Encoding encoding) {
        this.encoding = encoding;
        this.bytes = new byte[256];
    }

    public int size() {
        return size;
    }

    /** Discards the content and keeps the buffer. */
    public MsgPackWriter clear() {
        size = 0;
        return this;
    }

    /** Returns a copy of the content. */
    public Bytes toBytes() {
        return Bytes.of(bytes, 0, size);
    }

    /** Returns a view of the content that is valid until the next write. */
    public ByteBuffer view() {
        return ByteBuffer.wrap(bytes, 0, size);
    }

    /** Writes a map header; the keys and values must follow. */
    public MsgPackWriter map(int pairs) {
        return header(pairs, 0x80, 0xDE);
    }

    /** Writes an array header; the elements must follow. */
    public MsgPackWriter list(int elements) {
        return header(elements, 0x90, 0xDC);
    }

    private MsgPackWriter header(int count, int fix, int wide) {
        if (count < 0) throw new IllegalArgumentException("negative count " + count);
        if (count < 16) return octet(fix | count);
        return count <= 0xFFFF
                ? octet(wide).bigEndian(count, 2)
                : octet(wide + 1).bigEndian(count, 4);
    }

    public MsgPackWriter string(String text) {
        byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
        int length = utf8.length;
        if (length < 32) octet(0xA0 | length);
        else if (length <= 0xFF && encoding == Encoding.MODERN) octet(0xD9).bigEndian(length, 1);
        else if (length <= 0xFFFF) octet(0xDA).bigEndian(length, 2);
        else octet(0xDB).bigEndian(length, 4);
        return raw(utf8, 0, length);
    }

    /** Writes bytes, or nil for null. */
    public MsgPackWriter bytes(@Nullable Bytes value) {
        if (value == null) return nil();
        int length = value.size();
        if (encoding == Encoding.MODERN) {
            if (length <= 0xFF) octet(0xC4).bigEndian(length, 1);
            else if (length <= 0xFFFF) octet(0xC5).bigEndian(length, 2);
            else octet(0xC6).bigEndian(length, 4);
        } else if (length < 32) octet(0xA0 | length);
        else if (length <= 0xFFFF) octet(0xDA).bigEndian(length, 2);
        else octet(0xDB).bigEndian(length, 4);
        return raw(value);
    }

    /** Writes an unsigned 64-bit integer in the shortest format. */
    public MsgPackWriter unsigned(long value) {
        if (value >= 0 && value < 0x80) return octet((int) value);
        if (value >>> 8 == 0) return octet(0xCC).bigEndian(value, 1);
        if (value >>> 16 == 0) return octet(0xCD).bigEndian(value, 2);
        if (value >>> 32 == 0) return octet(0xCE).bigEndian(value, 4);
        return octet(0xCF).bigEndian(value, 8);
    }

    /** Writes a field that is a signed integer in Serf's Go structs; see {@link Encoding}. */
    public MsgPackWriter signed(long value) {
        if (value >= 0 && (value < 0x80 || encoding != Encoding.GOSSIP_SIGNED)) return unsigned(value);
        if (value < 0 && value >= -32) return octet((int) value & 0xFF);
        // go-msgpack v2 writes int8 only for negative values: fixint covers the others.
        if (value < 0 && value >= Byte.MIN_VALUE) return octet(0xD0).bigEndian(value, 1);
        if (value == (short) value) return octet(0xD1).bigEndian(value, 2);
        if (value == (int) value) return octet(0xD2).bigEndian(value, 4);
        return octet(0xD3).bigEndian(value, 8);
    }

    public MsgPackWriter bool(boolean value) {
        return octet(value ? 0xC3 : 0xC2);
    }

    public MsgPackWriter float64(double value) {
        if (encoding == Encoding.GOSSIP_FLOAT32)
            return octet(0xCA).bigEndian(Float.floatToRawIntBits((float) value), 4);
        return octet(0xCB).bigEndian(Double.doubleToRawLongBits(value), 8);
    }

    public MsgPackWriter nil() {
        return octet(0xC0);
    }

    /** Writes one raw byte, such as a message type. */
    public MsgPackWriter octet(int value) {
        ensureCapacity(1);
        bytes[size++] = (byte) value;
        return this;
    }

    /** Writes raw bytes. */
    public MsgPackWriter raw(byte[] value, int from, int count) {
        ensureCapacity(count);
        System.arraycopy(value, from, bytes, size, count);
        size += count;
        return this;
    }

    /** Writes raw bytes. */
    public MsgPackWriter raw(Bytes value) {
        ensureCapacity(value.size());
        value.putInto(ByteBuffer.wrap(bytes, size, value.size()));
        size += value.size();
        return this;
    }

    private MsgPackWriter bigEndian(long value, int count) {
        ensureCapacity(count);
        for (int shift = 8 * (count - 1); shift >= 0; shift -= 8) bytes[size++] = (byte) (value >>> shift);
        return this;
    }

    private void ensureCapacity(int more) {
        if (bytes.length - size < more) bytes = Arrays.copyOf(bytes, Math.max(bytes.length * 2, size + more));
    }
}
