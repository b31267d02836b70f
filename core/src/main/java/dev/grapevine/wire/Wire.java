package dev.grapevine.wire;

import dev.grapevine.core.Address;
import dev.grapevine.wire.MalformedPacketException.Reason;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.StandardCharsets;

/**
 * Big-endian encoding primitives. Readers check lengths against a limit before allocating and throw {@link
 * MalformedPacketException}. Each writer has a method that returns its exact size.
 */
public final class Wire {
    /** Bytes of the longest varint: 64 bits in groups of seven. */
    public static final int MAX_VARINT_BYTES = 10;

    private Wire() {}

    /** Returns the bytes that {@link #putVarint} writes, 1 to 10. */
    public static int varintSize(long value) {
        return value == 0 ? 1 : (70 - Long.numberOfLeadingZeros(value)) / 7;
    }

    /**
     * Writes an unsigned LEB128: seven bits per byte, least significant first; the high bit is set if more bytes
     * follow.
     */
    public static void putVarint(ByteBuffer to, long value) {
        while ((value & ~0x7FL) != 0) {
            to.put((byte) (value | 0x80));
            value >>>= 7;
        }
        to.put((byte) value);
    }

    /** Reads an unsigned LEB128 of at most 64 bits. A longer encoding than necessary is malformed. */
    public static long varint(ByteBuffer from) {
        int start = from.position();
        long value = 0;
        for (int shift = 0; ; shift += 7) {
            if (!from.hasRemaining()) throw new MalformedPacketException(Reason.TRUNCATED, from.position());
            byte next = from.get();
            if (shift == 63 && (next & 0xFE) != 0) throw new MalformedPacketException(Reason.BAD_VALUE, start);
            value |= (long) (next & 0x7F) << shift;
            if (next >= 0) {
                if (next == 0 && shift > 0) throw new MalformedPacketException(Reason.BAD_VALUE, start);
                return value;
            }
        }
    }

    /** Reads a varint that must lie within {@code 0..max}. */
    public static long varint(ByteBuffer from, long max) {
        int start = from.position();
        long value = varint(from);
        if (value < 0 || value > max) throw new MalformedPacketException(Reason.TOO_LARGE, start);
        return value;
    }

    /** Reads one byte as {@code 0..255}. */
    public static int u8(ByteBuffer from) {
        if (!from.hasRemaining()) throw new MalformedPacketException(Reason.TRUNCATED, from.position());
        return from.get() & 0xFF;
    }

    /** Reads four bytes. */
    public static int i32(ByteBuffer from) {
        require(from, 4);
        return from.getInt();
    }

    /** Reads eight bytes. */
    public static long i64(ByteBuffer from) {
        require(from, 8);
        return from.getLong();
    }

    /** Throws unless {@code bytes} more can be read. */
    public static void require(ByteBuffer from, long bytes) {
        if (from.remaining() < bytes) throw new MalformedPacketException(Reason.TRUNCATED, from.limit());
    }

    /** Returns the bytes that {@link #putString} writes. */
    public static int stringSize(String text) {
        int bytes = utf8Size(text);
        return varintSize(bytes) + bytes;
    }

    /**
     * Returns the UTF-8 length of {@code text}. An unpaired surrogate counts as one byte, its replacement {@code ?}.
     */
    public static int utf8Size(String text) {
        int bytes = 0;
        for (int i = 0, n = text.length(); i < n; i++) {
            char c = text.charAt(i);
            if (c < 0x80) bytes++;
            else if (c < 0x800) bytes += 2;
            else if (Character.isHighSurrogate(c) && i + 1 < n && Character.isLowSurrogate(text.charAt(i + 1))) {
                bytes += 4;
                i++;
            } else bytes += Character.isSurrogate(c) ? 1 : 3;
        }
        return bytes;
    }

    /** Returns whether the string has no unpaired surrogates and can thus be encoded as UTF-8. */
    public static boolean isValidUnicode(String text) {
        for (int i = 0, n = text.length(); i < n; i++) {
            char c = text.charAt(i);
            if (!Character.isSurrogate(c)) continue;
            if (Character.isLowSurrogate(c) || i + 1 == n || !Character.isLowSurrogate(text.charAt(++i))) return false;
        }
        return true;
    }

    /** Writes the length in bytes as a varint, then UTF-8. */
    public static void putString(ByteBuffer to, String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        putVarint(to, bytes.length);
        to.put(bytes);
    }

    /** Reads a string written by {@link #putString}, of at most {@code maxBytes} bytes. */
    public static String string(ByteBuffer from, int maxBytes) {
        int length = (int) varint(from, maxBytes);
        require(from, length);
        int start = from.position();
        from.position(start + length);
        if (from.hasArray()) {
            String text = new String(from.array(), from.arrayOffset() + start, length, StandardCharsets.UTF_8);
            if (text.indexOf('\uFFFD') < 0) return text; // U+FFFD may have replaced malformed bytes
        }
        try {
            CharsetDecoder strict = StandardCharsets.UTF_8.newDecoder();
            return strict.decode(from.slice(start, length)).toString();
        } catch (CharacterCodingException e) {
            throw new MalformedPacketException(Reason.BAD_UTF8, start);
        }
    }

    /** Returns the bytes that {@link #putAddress} writes: 7 for IPv4, 19 for IPv6. */
    public static int addressSize(Address address) {
        return address.v6() ? 19 : 7;
    }

    /** Writes 4 or 6 (the IP version), the address's 4 or 16 bytes, and the port in two bytes. */
    public static void putAddress(ByteBuffer to, Address address) {
        if (address.v6()) to.put((byte) 6).putLong(address.high()).putLong(address.low());
        else to.put((byte) 4).putInt((int) address.low());
        to.putShort((short) address.port());
    }

    /** Reads an address that {@link #putAddress} wrote. */
    public static Address address(ByteBuffer from) {
        int start = from.position();
        try {
            return switch (u8(from)) {
                case 4 -> Address.ipv4(from.getInt(), from.getShort() & 0xFFFF);
                case 6 -> new Address(from.getLong(), from.getLong(), from.getShort() & 0xFFFF, true);
                default -> throw new MalformedPacketException(Reason.BAD_VALUE, start);
            };
        } catch (BufferUnderflowException e) {
            throw new MalformedPacketException(Reason.TRUNCATED, from.limit());
        }
    }

    /**
     * Throws {@link IllegalArgumentException} unless the text is 1 to {@code maxBytes} bytes of UTF-8.
     *
     * @param what such as {@code topic name}, for the error message
     */
    public static void checkName(String what, String text, int maxBytes) {
        if (text == null) throw new NullPointerException(what + " must not be null");
        int bytes = utf8Size(text);
        if (bytes < 1 || bytes > maxBytes)
            throw new IllegalArgumentException(what + " must be 1 to " + maxBytes + " bytes of UTF-8: " + bytes);
        // Encoding would replace it, and the other members would see another name.
        if (!isValidUnicode(text)) throw new IllegalArgumentException(what + " contains an unpaired surrogate");
    }
}
