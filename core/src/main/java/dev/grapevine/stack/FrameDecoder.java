package dev.grapevine.stack;

import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.MalformedPacketException.Reason;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Splits a stream into packets. Each has its length in four bytes before it. */
public final class FrameDecoder {
    /** Bytes before each packet. */
    static final int HEADER_BYTES = 4;

    private static final byte[] EMPTY = new byte[0];

    private int maxBytes;
    private byte[] held = EMPTY;
    private int start;
    private int end;

    /** Larger packets are malformed. */
    public FrameDecoder(int maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Sets the largest valid packet from now on. */
    void allow(int maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Adds a piece of the stream. Memory grows with the received bytes, never with an announced length. */
    public void add(ByteBuffer piece) {
        int more = piece.remaining();
        if (held.length - end < more) {
            int size = end - start;
            byte[] room = held;
            // Moving is cheap here: either little is left, or much was read since the last move.
            if (held.length < size + more)
                room = new byte[Math.max(size + more, Math.min(2 * size, HEADER_BYTES + maxBytes))];
            System.arraycopy(held, start, room, 0, size);
            held = room;
            start = 0;
            end = size;
        }
        piece.get(held, end, more);
        end += more;
    }

    /** Bytes of memory in use. */
    int heldBytes() {
        return held.length;
    }

    /**
     * The next whole packet, valid until the next call of {@link #add}; null if more bytes must come first.
     *
     * @throws MalformedPacketException if a length is out of range; the stream is then useless
     */
    public @Nullable ByteBuffer next() {
        int size = end - start;
        if (size == 0) {
            held = EMPTY; // an idle stream takes no memory
            start = 0;
            end = 0;
        }
        if (size < HEADER_BYTES) return null;
        int length = ByteBuffer.wrap(held).getInt(start);
        if (length <= 0 || length > maxBytes) throw new MalformedPacketException(Reason.TOO_LARGE, 0);
        if (size < HEADER_BYTES + length) return null;
        ByteBuffer packet = ByteBuffer.wrap(held, start + HEADER_BYTES, length).slice();
        start += HEADER_BYTES + length;
        return packet;
    }
}
