package dev.grapevine.cassandra.wire;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * Writes {@link Framing#CRC} frames: a three-byte header with the payload size (bits 0 to 16) and the self-contained
 * flag (bit 17), its CRC24, the payload, and its CRC32. Everything but the payload is little-endian.
 */
final class FrameWriter {
    /** The largest payload of one frame. */
    static final int MAX_PAYLOAD = (1 << 17) - 1;

    static final int HEADER = 6;
    static final int TRAILER = 4;
    static final int SELF_CONTAINED = 1 << 17;

    private FrameWriter() {}

    /** Encodes one message in as many frames as it needs. */
    static ByteBuffer of(ByteBuffer message) {
        int size = message.remaining();
        int frames = Math.max(1, (size + MAX_PAYLOAD - 1) / MAX_PAYLOAD);
        ByteBuffer bytes =
                ByteBuffer.allocate(size + frames * (HEADER + TRAILER)).order(ByteOrder.LITTLE_ENDIAN);
        for (int offset = 0; offset < size; offset += MAX_PAYLOAD) {
            int payload = Math.min(MAX_PAYLOAD, size - offset);
            int header = payload | (frames == 1 ? SELF_CONTAINED : 0);
            int crc = Checksums.crc24(header, 3);
            bytes.putInt(header | crc << 24).putShort((short) (crc >>> 8));
            bytes.put(message.slice(offset, payload)).putInt(Checksums.crc32(message, offset, payload));
        }
        return bytes.flip().order(ByteOrder.BIG_ENDIAN);
    }
}
