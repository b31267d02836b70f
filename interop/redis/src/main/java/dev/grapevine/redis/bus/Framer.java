package dev.grapevine.redis.bus;

import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Cuts the bytes of one stream into messages. It keeps no more than what has arrived of one message, and refuses a
 * message that would be too long as soon as its length is there.
 */
public final class Framer {
    private static final long MOST_EVER = 1L << 30; // Redis takes values of half as much

    private byte[] kept = new byte[0];
    private int size;
    private int start;
    private long skipped; // bytes of a message that still have to come, and that nobody wants

    /** Adds bytes that have arrived. */
    public void feed(ByteBuffer bytes) {
        int unwanted = (int) Math.min(skipped, bytes.remaining());
        skipped -= unwanted;
        bytes.position(bytes.position() + unwanted);
        int more = bytes.remaining();
        if (start > 0) {
            System.arraycopy(kept, start, kept, 0, size - start);
            size -= start;
            start = 0;
        }
        if (size + more > kept.length) kept = Arrays.copyOf(kept, Math.max(size + more, 2 * size));
        bytes.get(kept, size, more);
        size += more;
    }

    /**
     * The next whole message; null if it has not arrived. It is valid until the next call of {@link #feed}.
     *
     * @param mostBytes the longest message of the kinds that nodes exchange about themselves
     * @param mostPayloadBytes the longest one with content of users; longer ones are skipped
     * @throws BadMessageException if the stream makes no sense from here on, and must be closed
     */
    public @Nullable ByteBuffer next(int mostBytes, int mostPayloadBytes) throws BadMessageException {
        int available = size - start;
        if (available == 0) {
            kept = new byte[0]; // most links are idle
            size = 0;
            start = 0;
        }
        if (available < 8) return null;
        ByteBuffer all = ByteBuffer.wrap(kept);
        if (all.getInt(start) != BusCodec.SIGNATURE) throw new BadMessageException("a wrong signature");
        long length = all.getInt(start + 4) & 0xFFFF_FFFFL;
        if (length > MOST_EVER) throw new BadMessageException(length + " bytes");
        if (available < BusCodec.LIGHT_BYTES) {
            if (length < BusCodec.LIGHT_BYTES) throw new BadMessageException(length + " bytes");
            return null;
        }
        int type = BusCodec.u16(all, start + 12);
        if (length < ((type & BusCodec.LIGHT) != 0 ? BusCodec.LIGHT_BYTES : BusCodec.HEADER_BYTES))
            throw new BadMessageException(length + " bytes are too few");
        boolean hasPayload = switch (type & ~BusCodec.LIGHT) {
            case BusCodec.PUBLISH, BusCodec.PUBLISH_SHARDED, BusCodec.MODULE -> true;
            default -> false;
        };
        if (length > mostBytes && !hasPayload) throw new BadMessageException(length + " bytes");
        if (length > mostPayloadBytes && hasPayload) {
            int here = (int) Math.min(length, available);
            start += here;
            skipped = length - here;
            return next(mostBytes, mostPayloadBytes);
        }
        if (available < length) return null;
        ByteBuffer frame = ByteBuffer.wrap(kept, start, (int) length).slice();
        start += (int) length;
        return frame;
    }

    /** Whether a message has arrived in part. */
    public boolean isWaiting() {
        return size > start || skipped > 0;
    }
}
