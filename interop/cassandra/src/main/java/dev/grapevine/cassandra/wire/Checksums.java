package dev.grapevine.cassandra.wire;

import java.nio.ByteBuffer;
import java.util.zip.CRC32;

/** The checksums of Cassandra's handshake and frames ({@code net/Crc.java}). */
final class Checksums {
    private static final byte[] LEAD = {(byte) 0xFA, 0x2D, 0x55, (byte) 0xCA};

    private Checksums() {}

    /** The CRC24 of a frame's header: of the lowest {@code count} bytes of {@code header}, lowest first. */
    static int crc24(long header, int count) {
        int crc = 0x87_5060;
        for (int i = 0; i < count; i++) {
            crc ^= (int) (header >>> 8 * i & 0xFF) << 16;
            for (int bit = 0; bit < 8; bit++) {
                crc <<= 1;
                if ((crc & 0x100_0000) != 0) crc ^= 0x197_4F0B;
            }
        }
        return crc;
    }

    /** The CRC32 of {@code count} bytes from {@code at}, after four fixed ones. The buffer's position stays. */
    static int crc32(ByteBuffer bytes, int at, int count) {
        CRC32 crc = new CRC32();
        crc.update(LEAD);
        crc.update(bytes.slice(at, count));
        return (int) crc.getValue();
    }
}
