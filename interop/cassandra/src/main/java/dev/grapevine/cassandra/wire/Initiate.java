package dev.grapevine.cassandra.wire;

import dev.grapevine.core.Address;
import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.MalformedPacketException.Reason;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The first message on a link ({@code net/HandshakeProtocol.java}): four bytes of magic, four of flags, the sender's
 * address, and the CRC32 of all that.
 *
 * @param from who sends on this link; all its messages are from this node
 * @param requested a messaging version for peers older than 4.0, at least {@link #MIN_VERSION}
 * @param min the lowest messaging version that the sender accepts
 * @param max the highest one
 */
public record Initiate(Address from, LinkKind kind, Framing framing, int requested, int min, int max) {
    /** The messaging version of Cassandra 4.0. */
    public static final int MIN_VERSION = 12;
    /**
     * The messaging version of Cassandra 5.0. Nodes hold back features for a cluster in which somebody names a lower
     * one, so every {@link Initiate} must name it.
     */
    public static final int MAX_VERSION = 13;
    /** Bytes of an Initiate with an IPv6 address. */
    public static final int MAX_BYTES = 31;

    private static final int MAGIC = 0xCA55_2DFA;

    /** Opens a link for messages from {@code self}. */
    public static Initiate of(Address self, LinkKind kind) {
        return new Initiate(self, kind, Framing.CRC, MIN_VERSION, MIN_VERSION, MAX_VERSION);
    }

    /**
     * Reads an Initiate.
     *
     * @return null if bytes are missing; nothing was read then
     * @throws MalformedPacketException as soon as the bytes cannot become one
     */
    public static @Nullable Initiate decode(ByteBuffer from) {
        int start = from.position();
        for (int i = 0; i < Math.min(4, from.remaining()); i++)
            if (from.get(start + i) != (byte) (MAGIC >>> 24 - 8 * i))
                throw new MalformedPacketException(Reason.BAD_VALUE, start);
        if (from.remaining() < 9) return null;
        int size = 13 + from.get(start + 8);
        if (size != 19 && size != MAX_BYTES) throw new MalformedPacketException(Reason.BAD_VALUE, start + 8);
        if (from.remaining() < size) return null;
        int flags = from.getInt(start + 4);
        from.position(start + 8);
        Address sender = Fields.address(from);
        if (from.getInt() != Checksums.crc32(from, start, size - 4))
            throw new MalformedPacketException(Reason.BAD_CHECKSUM, start);
        int framing = flags >>> 2 & 1 | flags >>> 3 & 2;
        int kind = (flags & 8) != 0 ? 0 : flags & 3;
        if (framing == 3) throw new MalformedPacketException(Reason.BAD_VALUE, start + 4);
        return new Initiate(
                sender,
                LinkKind.values()[kind],
                Framing.values()[framing],
                flags >>> 8 & 0xFF,
                flags >>> 16 & 0xFF,
                flags >>> 24);
    }

    /** The bytes of this message. */
    public ByteBuffer encode() {
        int flags = kind == LinkKind.STREAMING ? 8 : kind.ordinal();
        flags |= (framing.ordinal() & 1) << 2 | (framing.ordinal() & 2) << 3;
        flags |= requested << 8 | min << 16 | max << 24;
        byte[] sender = Fields.bytes(from);
        ByteBuffer bytes = ByteBuffer.allocate(12 + sender.length)
                .putInt(MAGIC)
                .putInt(flags)
                .put(sender);
        return bytes.putInt(Checksums.crc32(bytes, 0, bytes.position())).flip();
    }
}
