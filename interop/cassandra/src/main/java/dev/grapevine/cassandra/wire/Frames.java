package dev.grapevine.cassandra.wire;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * Writes frames with {@link Framing#CRC}: three bytes with the size of the payload (bits 0 to 16) and whether the frame
 * holds whole messages (bit 17), their CRC24, the payload, and its CRC32. All but the payload is little endian.
 */
final class Frames {
    /** The largest payload of one frame. */
    static final int MAX_PAYLOAD = (1 << 17) - 1;

    static final int HEADER = 6;
    static final int TRAILER = 4;
    static final int SELF_CONTAINED = 1 << 17;

    private Frames() {}

    /** One message, in as many frames as it needs. */
    static ByteBuffer of(ByteBuffer message) {
        int size = message.remaining();
        int frames = Math.max(1, (size + MAX_PAYLOAD - 1) / MAX_PAYLOAD);
        ByteBuffer bytes =
                ByteBuffer.allocate(size + frames * (HEADER + TRAILER)).order(ByteOrder.LITTLE_ENDIAN);
        for (int at = 0; at < size; at += MAX_PAYLOAD) {
            int payload = Math.min(MAX_PAYLOAD, size - at);
            int header = payload | (frames == 1 ? SELF_CONTAINED : 0);
            int crc = Checksums.crc24(header, 3);
            bytes.putInt(header | crc << 24).putShort((short) (crc >>> 8));
            bytes.put(message.slice(at, payload)).putInt(Checksums.crc32(message, at, payload));
        }
        return bytes.flip().order(ByteOrder.BIG_ENDIAN);
    }
}
