package dev.grapevine.cassandra.wire;

import java.nio.ByteBuffer;
import java.util.zip.CRC32;

/** The checksums of Cassandra's handshake and frames ({@code net/Crc.java}). */
final class Checksums {
    private static final byte[] INITIAL_BYTES = {(byte) 0xFA, 0x2D, 0x55, (byte) 0xCA};

    private Checksums() {}

    /** Returns the CRC24 of the lowest {@code count} bytes of a frame header, least significant first. */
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

    /**
     * Returns the CRC32 of four fixed bytes followed by {@code count} bytes at {@code offset}. The position is
     * unchanged.
     */
    static int crc32(ByteBuffer bytes, int offset, int count) {
        CRC32 crc = new CRC32();
        crc.update(INITIAL_BYTES);
        crc.update(bytes.slice(offset, count));
        return (int) crc.getValue();
    }
}
