package dev.grapevine.cassandra.wire;

import dev.grapevine.core.Address;
import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.MalformedPacketException.Reason;
import dev.grapevine.wire.Wire;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;

/** The values that Cassandra's messages consist of. All are big endian. */
final class Fields {
    private Fields() {}

    /**
     * Reads an unsigned vint: the leading one bits of the first byte count the bytes that follow, and its other bits
     * begin the value.
     */
    static long vint(ByteBuffer from) {
        int first = Wire.u8(from);
        int more = Integer.numberOfLeadingZeros(~(first << 24));
        Wire.require(from, more);
        long value = more >= 7 ? 0 : first & 0xFF >>> (more + 1);
        for (int i = 0; i < more; i++) value = value << 8 | from.get() & 0xFF;
        return value;
    }

    /** Reads a vint that must lie within {@code 0..max}. */
    static int vint(ByteBuffer from, int max) {
        int start = from.position();
        long value = vint(from);
        if (value < 0 || value > max) throw new MalformedPacketException(Reason.TOO_LARGE, start);
        return (int) value;
    }

    static void putVint(ByteBuffer to, long value) {
        int size = vintSize(value);
        if (size == 9) {
            to.put((byte) 0xFF).putLong(value);
            return;
        }
        int lengthBits = 0xFF00 >>> (size - 1) & 0xFF;
        to.put((byte) (lengthBits | value >>> 8 * (size - 1)));
        for (int i = size - 2; i >= 0; i--) to.put((byte) (value >>> 8 * i));
    }

    /** Bytes that {@link #putVint} writes, 1 to 9. */
    static int vintSize(long value) {
        return Math.min(9, (70 - Long.numberOfLeadingZeros(value | 1)) / 7);
    }

    /** Reads a text in the format of {@link java.io.DataInput#readUTF}. */
    static String utf(ByteBuffer from) {
        int start = from.position();
        Wire.require(from, 2);
        int size = 2 + (from.getShort(start) & 0xFFFF);
        Wire.require(from, size);
        try {
            byte[] bytes = new byte[size];
            from.get(bytes);
            return new DataInputStream(new ByteArrayInputStream(bytes)).readUTF();
        } catch (IOException malformed) {
            throw new MalformedPacketException(Reason.BAD_UTF8, start);
        }
    }

    /** Reads how many elements follow: at most {@code most}, each of at least {@code leastBytes}. */
    static int count(ByteBuffer from, int leastBytes, int most) {
        int start = from.position();
        int count = Wire.i32(from);
        if (count < 0 || count > Math.min(most, from.remaining() / leastBytes))
            throw new MalformedPacketException(Reason.TOO_LARGE, start);
        return count;
    }

    static Address address(ByteBuffer from) {
        int start = from.position();
        int size = Wire.u8(from);
        if (size != 6 && size != 18) throw new MalformedPacketException(Reason.BAD_VALUE, start);
        Wire.require(from, size);
        byte[] ip = new byte[size - 2];
        from.get(ip);
        return Address.of(ip, from.getShort() & 0xFFFF);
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
