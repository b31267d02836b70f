package dev.grapevine.cassandra.wire;

import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.MalformedPacketException.Reason;
import dev.grapevine.wire.Wire;
import java.nio.ByteBuffer;

/**
 * The answer to an {@link Initiate}: both numbers in four bytes each, and their CRC32.
 *
 * @param max the highest messaging version that the node which was called supports
 * @param use the version of this link
 */
public record Accept(int max, int use) {
    public static final int BYTES = 12;

    /** Our answer to a node that speaks versions up to {@code theirMax}. */
    public static Accept to(int theirMax) {
        int use = Math.max(Initiate.MIN_VERSION, Math.min(Initiate.MAX_VERSION, theirMax));
        return new Accept(Initiate.MAX_VERSION, use);
    }

    /** Reads {@link #BYTES} bytes. */
    public static Accept decode(ByteBuffer from) {
        Wire.require(from, BYTES);
        int start = from.position();
        Accept accept = new Accept(from.getInt(), from.getInt());
        if (from.getInt() != Checksums.crc32(from, start, 8))
            throw new MalformedPacketException(Reason.BAD_CHECKSUM, start);
        return accept;
    }

    /** The bytes of this message. */
    public ByteBuffer encode() {
        ByteBuffer bytes = ByteBuffer.allocate(BYTES).putInt(max).putInt(use);
        return bytes.putInt(Checksums.crc32(bytes, 0, 8)).flip();
    }

    /** Whether we can speak the version of this link. */
    public boolean isUsable() {
        return use >= Initiate.MIN_VERSION && use <= Initiate.MAX_VERSION;
    }
}
