package dev.grapevine.serf.msgpack;

import dev.grapevine.serf.types.Bytes;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Reads untrusted MessagePack in any {@link Encoding}. It checks every length and count against the available bytes
 * before allocating, limits nesting, and rejects values that overflow their field.
 *
 * <p>All methods throw {@link MalformedMessageException}. If {@link MalformedMessageException#isTruncated()} is true,
 * the caller may retry from the start once more bytes have arrived.
 */
public final class MsgPackReader {
    /** The maximum nesting depth of a skipped value. */
    public static final int MAX_DEPTH = 32;

    private final ByteBuffer in;
    private final int base;

    /**
     * Reads from the buffer's position to its limit. The buffer's position is not changed, and its content must not
     * change.
     */
    public MsgPackReader(ByteBuffer buffer) {
        this.in = buffer.duplicate().order(ByteOrder.BIG_ENDIAN);
        this.base = in.position();
    }

    public MsgPackReader(Bytes bytes) {
        this(bytes.buffer());
    }

    /** Returns the number of bytes read. */
    public int offset() {
        return in.position() - base;
    }

    public int remaining() {
        return in.remaining();
    }

    /** Reads one unsigned raw byte. */
    public int octet() {
        require(1);
        return in.get() & 0xFF;
    }

    /** Reads {@code count} raw bytes. */
    public Bytes raw(int count) {
        require(count);
        byte[] copy = new byte[count];
        in.get(copy);
        return Bytes.of(copy);
    }

    /** Consumes the next value if it is nil, and returns whether it was. */
    public boolean nil() {
        require(1);
        if (in.get(in.position()) != (byte) 0xC0) return false;
        in.get();
        return true;
    }

    /** Reads a map header and returns the number of entries, {@code 0} for nil; at most half the remaining bytes. */
    public int map() {
        int start = offset();
        int type = octet();
        if (type == 0xC0) return 0;
        if ((type & 0xF0) == 0x80) return checkCount(type & 0x0F, 2);
        if (type == 0xDE) return checkCount(bigEndian(2), 2);
        if (type == 0xDF) return checkCount(bigEndian(4), 2);
        throw malformed("expected a map, got 0x" + Integer.toHexString(type), start);
    }

    /** Reads an array header and returns the number of elements, {@code -1} for nil; at most the remaining bytes. */
    public int list() {
        int start = offset();
        int type = octet();
        if (type == 0xC0) return -1;
        if ((type & 0xF0) == 0x90) return checkCount(type & 0x0F, 1);
        if (type == 0xDC) return checkCount(bigEndian(2), 1);
        if (type == 0xDD) return checkCount(bigEndian(4), 1);
        throw malformed("expected an array, got 0x" + Integer.toHexString(type), start);
    }

    /** Reads a string from the raw, str or bin family; nil is the empty string. Invalid UTF-8 becomes U+FFFD. */
    public String string() {
        int start = offset();
        int type = octet();
        if (type == 0xC0) return "";
        int length = stringLength(type);
        if (length < 0) throw malformed("expected a string, got 0x" + Integer.toHexString(type), start);
        require(length);
        byte[] utf8 = new byte[length];
        in.get(utf8);
        return new String(utf8, StandardCharsets.UTF_8);
    }

    /** Reads bytes from the raw, str or bin family, or from an array of integers below 256; nil is null. */
    public @Nullable Bytes bytes() {
        int start = offset();
        int type = octet();
        if (type == 0xC0) return null;
        int length = stringLength(type);
        if (length >= 0) return raw(length);
        if ((type & 0xF0) != 0x90 && type != 0xDC && type != 0xDD)
            throw malformed("expected bytes, got 0x" + Integer.toHexString(type), start);
        in.position(in.position() - 1);
        byte[] copy = new byte[list()];
        for (int i = 0; i < copy.length; i++) copy[i] = (byte) unsigned(8);
        return Bytes.of(copy);
    }

    /**
     * Reads a non-negative integer in any format; nil is zero.
     *
     * @param bits the width of the field, {@code 1..64}; a 64-bit result must be treated as unsigned
     */
    public long unsigned(int bits) {
        int start = offset();
        int type = octet();
        long value;
        switch (type) {
            case 0xC0 -> value = 0;
            case 0xCC, 0xCD, 0xCE, 0xCF -> value = bigEndian(1 << (type - 0xCC));
            case 0xD0, 0xD1, 0xD2, 0xD3 -> {
                value = signExtended(1 << (type - 0xD0));
                if (value < 0) throw malformed("negative value " + value, start);
            }
            default -> {
                if (type > 0x7F) throw malformed("expected an integer, got 0x" + Integer.toHexString(type), start);
                value = type;
            }
        }
        if (bits < 64 && value >>> bits != 0) throw malformed("value does not fit " + bits + " bits", start);
        return value;
    }

    /** Reads a signed 64-bit integer in any format; nil is zero. */
    public long signed() {
        int start = offset();
        int type = octet();
        if (type >= 0xE0) return (byte) type;
        if (type >= 0xD0 && type <= 0xD3) return signExtended(1 << (type - 0xD0));
        in.position(in.position() - 1);
        long value = unsigned(64);
        if (value < 0) throw malformed("value does not fit 63 bits", start);
        return value;
    }

    /** Reads a boolean; also accepts {@code 0}, {@code 1} and nil. */
    public boolean bool() {
        int start = offset();
        int type = octet();
        return switch (type) {
            case 0xC3, 0x01 -> true;
            case 0xC2, 0x00, 0xC0 -> false;
            default -> throw malformed("expected a boolean, got 0x" + Integer.toHexString(type), start);
        };
    }

    /** Reads a float or an integer; nil is zero. */
    public double float64() {
        require(1);
        int type = in.get(in.position()) & 0xFF;
        if (type == 0xCB) {
            require(9);
            in.get();
            return in.getDouble();
        }
        if (type == 0xCA) {
            require(5);
            in.get();
            return in.getFloat();
        }
        return signed();
    }

    /** Skips one value of any type. */
    public void skip() {
        long[] pending = new long[MAX_DEPTH];
        int depth = 0;
        pending[0] = 1;
        while (true) {
            while (pending[depth] == 0) if (--depth < 0) return;
            pending[depth]--;
            long nested = skipOne();
            if (nested == 0) continue;
            if (++depth == MAX_DEPTH) throw malformed("nested deeper than " + MAX_DEPTH, offset());
            pending[depth] = nested;
        }
    }

    /** Skips one header and its bytes, and returns the number of nested values that follow. */
    private long skipOne() {
        int start = offset();
        int type = octet();
        if (type <= 0x7F || type >= 0xE0) return 0;
        if ((type & 0xF0) == 0x80) return 2L * checkCount(type & 0x0F, 2);
        if ((type & 0xF0) == 0x90) return checkCount(type & 0x0F, 1);
        int length = stringLength(type);
        if (length >= 0) return skipBytes(length);
        return switch (type) {
            case 0xC0, 0xC2, 0xC3 -> 0;
            case 0xCC, 0xD0 -> skipBytes(1);
            case 0xCD, 0xD1 -> skipBytes(2);
            case 0xCA, 0xCE, 0xD2 -> skipBytes(4);
            case 0xCB, 0xCF, 0xD3 -> skipBytes(8);
            case 0xD4, 0xD5, 0xD6, 0xD7, 0xD8 -> skipBytes(1 + (1 << (type - 0xD4)));
            case 0xC7, 0xC8, 0xC9 -> {
                long size = bigEndian(1 << (type - 0xC7));
                if (size >= Integer.MAX_VALUE) throw malformed("invalid extension length " + size, start);
                yield skipBytes((int) size + 1);
            }
            case 0xDC -> checkCount(bigEndian(2), 1);
            case 0xDD -> checkCount(bigEndian(4), 1);
            case 0xDE -> 2L * checkCount(bigEndian(2), 2);
            case 0xDF -> 2L * checkCount(bigEndian(4), 2);
            default -> throw malformed("unknown format 0x" + Integer.toHexString(type), start);
        };
    }

    private long skipBytes(int count) {
        require(count);
        in.position(in.position() + count);
        return 0;
    }

    /** Reads the length of a raw, str or bin value with the format byte {@code type}; returns -1 for other formats. */
    private int stringLength(int type) {
        if ((type & 0xE0) == 0xA0) return type & 0x1F;
        int width = switch (type) {
            case 0xD9, 0xC4 -> 1;
            case 0xDA, 0xC5 -> 2;
            case 0xDB, 0xC6 -> 4;
            default -> 0;
        };
        if (width == 0) return -1;
        int start = offset();
        long length = bigEndian(width);
        if (length > Integer.MAX_VALUE - 64 - offset()) throw malformed("invalid length " + length, start);
        return (int) length;
    }

    private int checkCount(long count, int bytesEach) {
        long needed = offset() + count * bytesEach;
        if (needed > Integer.MAX_VALUE) throw malformed("invalid count " + count, offset());
        if (count * bytesEach > in.remaining()) throw MalformedMessageException.truncated(offset(), (int) needed);
        return (int) count;
    }

    private long bigEndian(int count) {
        require(count);
        long value = 0;
        for (int i = 0; i < count; i++) value = value << 8 | in.get() & 0xFF;
        return value;
    }

    private long signExtended(int count) {
        int shift = 64 - 8 * count;
        return bigEndian(count) << shift >> shift;
    }

    private void require(int count) {
        if (in.remaining() < count) throw MalformedMessageException.truncated(offset(), offset() + count);
    }

    private MalformedMessageException malformed(String reason, int start) {
        return new MalformedMessageException(reason, start);
    }
}
