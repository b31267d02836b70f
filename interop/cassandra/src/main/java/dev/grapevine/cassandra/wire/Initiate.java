package dev.grapevine.cassandra.wire;

import dev.grapevine.core.Address;
import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.MalformedPacketException.Reason;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The first message on a connection ({@code net/HandshakeProtocol.java}): four bytes of magic, four of flags, the
 * sender's address, and a CRC32.
 *
 * @param from the sender of all messages on this connection
 * @param requested the messaging version for peers older than 4.0, at least {@link #MIN_VERSION}
 * @param min the lowest messaging version that the sender accepts
 * @param max the highest one
 */
public record Initiate(Address from, ConnectionType kind, Framing framing, int requested, int min, int max) {
    /** The messaging version of Cassandra 4.0. */
    public static final int MIN_VERSION = 12;
    /**
     * The messaging version of Cassandra 5.0. Nodes disable features if any peer advertises a lower one, so every
     * {@link Initiate} must advertise it.
     */
    public static final int MAX_VERSION = 13;
    /** The size of an Initiate with an IPv6 address. */
    public static final int MAX_BYTES = 31;

    private static final int MAGIC = 0xCA55_2DFA;

    /** Returns the Initiate for a connection from {@code self}. */
    public static Initiate of(Address self, ConnectionType kind) {
        return new Initiate(self, kind, Framing.CRC, MIN_VERSION, MIN_VERSION, MAX_VERSION);
    }

    /**
     * Reads an Initiate.
     *
     * @return null if the input is incomplete, in which case nothing is consumed
     * @throws MalformedPacketException as soon as the input cannot be a valid Initiate
     */
    public static @Nullable Initiate decode(ByteBuffer in) {
        int start = in.position();
        for (int i = 0; i < Math.min(4, in.remaining()); i++)
            if (in.get(start + i) != (byte) (MAGIC >>> 24 - 8 * i))
                throw new MalformedPacketException(Reason.BAD_VALUE, start);
        if (in.remaining() < 9) return null;
        int size = 13 + in.get(start + 8);
        if (size != 19 && size != MAX_BYTES) throw new MalformedPacketException(Reason.BAD_VALUE, start + 8);
        if (in.remaining() < size) return null;
        int flags = in.getInt(start + 4);
        in.position(start + 8);
        Address sender = Fields.address(in);
        if (in.getInt() != Checksums.crc32(in, start, size - 4))
            throw new MalformedPacketException(Reason.BAD_CHECKSUM, start);
        int framing = flags >>> 2 & 1 | flags >>> 3 & 2;
        int kind = (flags & 8) != 0 ? 0 : flags & 3;
        if (framing == 3) throw new MalformedPacketException(Reason.BAD_VALUE, start + 4);
        return new Initiate(
                sender,
                ConnectionType.values()[kind],
                Framing.values()[framing],
                flags >>> 8 & 0xFF,
                flags >>> 16 & 0xFF,
                flags >>> 24);
    }

    public ByteBuffer encode() {
        int flags = kind == ConnectionType.STREAMING ? 8 : kind.ordinal();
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
