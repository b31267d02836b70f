package dev.grapevine.transport.engine;

import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.MalformedPacketException.Reason;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Splits a TCP stream into length-prefixed packets. */
public final class FrameDecoder {
    /** Size of the length prefix. */
    public static final int HEADER_BYTES = 4;

    /** The largest packet of a stream: a payload of 16 MiB and its envelope. */
    public static final int MAX_PACKET_BYTES = 17 << 20;

    private static final byte[] EMPTY = new byte[0];

    private int maxBytes;
    private byte[] buffer = EMPTY;
    private int start;
    private int end;

    /** Creates a decoder that rejects packets larger than {@code maxBytes}. */
    public FrameDecoder(int maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Changes the maximum packet size. */
    void setMaxBytes(int maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Appends received bytes. Memory grows with the bytes received, never with a declared length. */
    public void add(ByteBuffer chunk) {
        int length = chunk.remaining();
        if (buffer.length - end < length) {
            int size = end - start;
            byte[] target = buffer;
            // Compaction is amortized: either little is left, or much was consumed since the last one.
            if (buffer.length < size + length)
                target = new byte[Math.max(size + length, Math.min(2 * size, HEADER_BYTES + maxBytes))];
            System.arraycopy(buffer, start, target, 0, size);
            buffer = target;
            start = 0;
            end = size;
        }
        chunk.get(buffer, end, length);
        end += length;
    }

    /** Returns the size of the internal buffer. */
    int bufferedBytes() {
        return buffer.length;
    }

    /**
     * Returns the next complete packet, valid until the next {@link #add}; null if more bytes are needed.
     *
     * @throws MalformedPacketException if a length is out of range; the stream must then be closed
     */
    public @Nullable ByteBuffer next() {
        int size = end - start;
        if (size == 0) {
            buffer = EMPTY; // an idle stream takes no memory
            start = 0;
            end = 0;
        }
        if (size < HEADER_BYTES) return null;
        int length = ByteBuffer.wrap(buffer).getInt(start);
        if (length <= 0 || length > maxBytes) throw new MalformedPacketException(Reason.TOO_LARGE, 0);
        if (size < HEADER_BYTES + length) return null;
        ByteBuffer packet =
                ByteBuffer.wrap(buffer, start + HEADER_BYTES, length).slice();
        start += HEADER_BYTES + length;
        return packet;
    }
}
