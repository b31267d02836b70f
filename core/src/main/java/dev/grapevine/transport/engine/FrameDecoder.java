package dev.grapevine.transport.engine;

import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.MalformedPacketException.Reason;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Splits a TCP stream into length-prefixed packets. */
public final class FrameDecoder {
    /** Size of the length prefix. */
    public static final int HEADER_BYTES = 4;

    /** The largest packet of a stream: a payload of 16 MiB and its envelope. */
    public static final int MAX_PACKET_BYTES = 17 << 20;

    private static final byte[] EMPTY = new byte[0];

    private int maxBytes;
    private byte[] buffer = EMPTY; // the start of a frame that did not end in its chunk
    private int size;

    /** Creates a decoder that rejects packets larger than {@code maxBytes}. */
    public FrameDecoder(int maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Changes the maximum packet size. */
    void setMaxBytes(int maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Returns whether a frame has begun and not ended. */
    boolean hasPartialFrame() {
        return size > 0;
    }

    /** Frees the internal buffer, unless it holds a part of a frame. Otherwise it is kept for the next one. */
    void trim() {
        if (size == 0) buffer = EMPTY;
    }

    /** Returns the size of the frame that this chunk begins or continues, as far as its header has arrived. */
    long declaredBytes(ByteBuffer chunk) {
        ByteBuffer start = size == 0 ? chunk : ByteBuffer.wrap(buffer, 0, size);
        return HEADER_BYTES
                + (start.remaining() < HEADER_BYTES ? 0 : Integer.toUnsignedLong(start.getInt(start.position())));
    }

    /** Returns the size of the internal buffer. */
    int bufferedBytes() {
        return buffer.length;
    }

    /**
     * Consumes received bytes up to the end of the next packet. A packet that lies within the chunk is not copied. Memory
     * grows with the bytes received, never with a declared length.
     *
     * @return the packet, valid until the next call or change of the chunk; null if the chunk has ended first
     * @throws MalformedPacketException if a length is out of range; the stream must then be closed
     */
    public @Nullable ByteBuffer next(ByteBuffer chunk) {
        int start = chunk.position();
        if (size == 0 && chunk.remaining() >= HEADER_BYTES) {
            int length = checked(chunk.getInt(start));
            if (length <= chunk.remaining() - HEADER_BYTES)
                return chunk.position(start + HEADER_BYTES + length).slice(start + HEADER_BYTES, length);
        }
        if (!fill(chunk, HEADER_BYTES)) return null;
        int length = checked(ByteBuffer.wrap(buffer).getInt());
        if (!fill(chunk, HEADER_BYTES + length)) return null;
        size = 0;
        return ByteBuffer.wrap(buffer).slice(HEADER_BYTES, length);
    }

    private int checked(int length) {
        if (length <= 0 || length > maxBytes) throw new MalformedPacketException(Reason.TOO_LARGE, 0);
        return length;
    }

    /** Moves bytes to the buffer until it has {@code wanted}. Returns whether it has. */
    private boolean fill(ByteBuffer chunk, int wanted) {
        int count = Math.clamp(wanted - size, 0, chunk.remaining());
        if (buffer.length < size + count) buffer = Arrays.copyOf(buffer, (int) Math.min(wanted, 2L * (size + count)));
        chunk.get(buffer, size, count);
        size += count;
        return size >= wanted;
    }
}
