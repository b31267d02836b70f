package dev.grapevine.cassandra.wire;

import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.MalformedPacketException.Reason;
import dev.grapevine.wire.Wire;
import java.nio.ByteBuffer;

/**
 * The response to an {@link Initiate}: two four-byte integers and their CRC32.
 *
 * @param max the highest messaging version that the responder supports
 * @param use the version to use on this connection
 */
public record Accept(int max, int use) {
    public static final int BYTES = 12;

    /** Returns the response to a node that supports versions up to {@code peerMax}. */
    public static Accept to(int peerMax) {
        int use = Math.max(Initiate.MIN_VERSION, Math.min(Initiate.MAX_VERSION, peerMax));
        return new Accept(Initiate.MAX_VERSION, use);
    }

    /** Reads {@link #BYTES} bytes. */
    public static Accept decode(ByteBuffer in) {
        Wire.require(in, BYTES);
        int start = in.position();
        Accept accept = new Accept(in.getInt(), in.getInt());
        if (in.getInt() != Checksums.crc32(in, start, 8))
            throw new MalformedPacketException(Reason.BAD_CHECKSUM, start);
        return accept;
    }

    public ByteBuffer encode() {
        ByteBuffer bytes = ByteBuffer.allocate(BYTES).putInt(max).putInt(use);
        return bytes.putInt(Checksums.crc32(bytes, 0, 8)).flip();
    }

    /** Returns whether the negotiated version is supported. */
    public boolean isUsable() {
        return use >= Initiate.MIN_VERSION && use <= Initiate.MAX_VERSION;
    }
}
