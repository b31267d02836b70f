package dev.grapevine.cassandra.wire;

import dev.grapevine.core.Address;
import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.MalformedPacketException.Reason;
import dev.grapevine.wire.Wire;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;

/** Reads and writes the primitive types of Cassandra's messages, all big-endian. */
final class Fields {
    private Fields() {}

    /**
     * Reads an unsigned vint: the leading one bits of the first byte give the number of extra bytes, and its remaining
     * bits start the value.
     */
    static long vint(ByteBuffer in) {
        int first = Wire.u8(in);
        int extraBytes = Integer.numberOfLeadingZeros(~(first << 24));
        Wire.require(in, extraBytes);
        long value = extraBytes >= 7 ? 0 : first & 0xFF >>> (extraBytes + 1);
        for (int i = 0; i < extraBytes; i++) value = value << 8 | in.get() & 0xFF;
        return value;
    }

    /** Reads a vint that must lie within {@code 0..max}. */
    static int vint(ByteBuffer in, int max) {
        int start = in.position();
        long value = vint(in);
        if (value < 0 || value > max) throw new MalformedPacketException(Reason.TOO_LARGE, start);
        return (int) value;
    }

    static void putVint(ByteBuffer out, long value) {
        int size = vintSize(value);
        if (size == 9) {
            out.put((byte) 0xFF).putLong(value);
            return;
        }
        int lengthBits = 0xFF00 >>> (size - 1) & 0xFF;
        out.put((byte) (lengthBits | value >>> 8 * (size - 1)));
        for (int i = size - 2; i >= 0; i--) out.put((byte) (value >>> 8 * i));
    }

    /** Returns the number of bytes that {@link #putVint} writes, 1 to 9. */
    static int vintSize(long value) {
        return Math.min(9, (70 - Long.numberOfLeadingZeros(value | 1)) / 7);
    }

    /** Reads a string in the format of {@link java.io.DataInput#readUTF}. */
    static String utf(ByteBuffer in) {
        int start = in.position();
        Wire.require(in, 2);
        int size = 2 + (in.getShort(start) & 0xFFFF);
        Wire.require(in, size);
        try {
            byte[] bytes = new byte[size];
            in.get(bytes);
            return new DataInputStream(new ByteArrayInputStream(bytes)).readUTF();
        } catch (IOException e) {
            throw new MalformedPacketException(Reason.BAD_UTF8, start);
        }
    }

    /** Reads an element count: at most {@code max}, and no more than the input can hold at {@code minBytes} each. */
    static int count(ByteBuffer in, int minBytes, int max) {
        int start = in.position();
        int count = Wire.i32(in);
        if (count < 0 || count > Math.min(max, in.remaining() / minBytes))
            throw new MalformedPacketException(Reason.TOO_LARGE, start);
        return count;
    }

    static Address address(ByteBuffer in) {
        int start = in.position();
        int size = Wire.u8(in);
        if (size != 6 && size != 18) throw new MalformedPacketException(Reason.BAD_VALUE, start);
        Wire.require(in, size);
        byte[] ip = new byte[size - 2];
        in.get(ip);
        return Address.of(ip, in.getShort() & 0xFFFF);
    }

    static byte[] bytes(Address address) {
        byte[] ip = address.ip();
        return ByteBuffer.allocate(ip.length + 3)
                .put((byte) (ip.length + 2))
                .put(ip)
                .putShort((short) address.port())
                .array();
    }
}
