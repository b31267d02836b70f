package dev.grapevine.redis.bus;

import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Splits a byte stream into messages. It only buffers bytes that have arrived, and rejects an oversized message as soon
 * as its length is known.
 */
public final class Framer {
    private static final long MAX_LENGTH = 1L << 30; // twice Redis' maximum value size

    private byte[] buffer = new byte[0];
    private int size;
    private int start;
    private long bytesToSkip; // bytes of an oversized message still to be discarded

    /** Appends received bytes. */
    public void feed(ByteBuffer bytes) {
        int discarded = (int) Math.min(bytesToSkip, bytes.remaining());
        bytesToSkip -= discarded;
        bytes.position(bytes.position() + discarded);
        int count = bytes.remaining();
        if (start > 0) {
            System.arraycopy(buffer, start, buffer, 0, size - start);
            size -= start;
            start = 0;
        }
        if (size + count > buffer.length) buffer = Arrays.copyOf(buffer, Math.max(size + count, 2 * size));
        bytes.get(buffer, size, count);
        size += count;
    }

    /**
     * Returns the next complete message, or null. The buffer is valid until the next {@link #feed}.
     *
     * @param maxBytes the maximum size of a control message
     * @param maxPayloadBytes the maximum size of a publish or module message; larger ones are skipped
     * @throws BadMessageException if framing is lost and the connection must be closed
     */
    public @Nullable ByteBuffer next(int maxBytes, int maxPayloadBytes) throws BadMessageException {
        int available = size - start;
        if (available == 0) {
            buffer = new byte[0]; // most links are idle
            size = 0;
            start = 0;
        }
        if (available < 8) return null;
        ByteBuffer view = ByteBuffer.wrap(buffer);
        if (view.getInt(start) != BusCodec.SIGNATURE) throw new BadMessageException("invalid signature");
        long length = view.getInt(start + 4) & 0xFFFF_FFFFL;
        if (length > MAX_LENGTH) throw new BadMessageException("invalid message length " + length);
        if (available < BusCodec.LIGHT_BYTES) {
            if (length < BusCodec.LIGHT_BYTES) throw new BadMessageException("invalid message length " + length);
            return null;
        }
        int type = BusCodec.u16(view, start + 12);
        if (length < ((type & BusCodec.LIGHT) != 0 ? BusCodec.LIGHT_BYTES : BusCodec.HEADER_BYTES))
            throw new BadMessageException("message too short: " + length);
        boolean hasPayload = switch (type & ~BusCodec.LIGHT) {
            case BusCodec.PUBLISH, BusCodec.PUBLISH_SHARDED, BusCodec.MODULE -> true;
            default -> false;
        };
        if (length > maxBytes && !hasPayload) throw new BadMessageException("invalid message length " + length);
        if (length > maxPayloadBytes && hasPayload) {
            int buffered = (int) Math.min(length, available);
            start += buffered;
            bytesToSkip = length - buffered;
            return next(maxBytes, maxPayloadBytes);
        }
        if (available < length) return null;
        ByteBuffer frame = ByteBuffer.wrap(buffer, start, (int) length).slice();
        start += (int) length;
        return frame;
    }

    /** Returns whether part of a message has been received. */
    public boolean hasPartialMessage() {
        return size > start || bytesToSkip > 0;
    }
}
