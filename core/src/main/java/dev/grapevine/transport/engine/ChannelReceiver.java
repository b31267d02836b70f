package dev.grapevine.transport.engine;

import dev.grapevine.transport.engine.TransportMessage.Segment;
import dev.grapevine.transport.engine.TransportMessage.SegmentAck;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The receiving end of a reliable channel: puts segments in order and splits their bytes into frames. */
final class ChannelReceiver {
    private final int id;
    private final FrameDecoder frames = new FrameDecoder(FrameDecoder.MAX_PACKET_BYTES);
    private final Map<Long, byte[]> early = new HashMap<>(); // by sequence; never iterated
    private final ArrayDeque<ByteBuffer> ordered = new ArrayDeque<>(); // not yet split
    private int earlyBytes;
    private long next;
    private long selective;
    private long activeNanos;

    private @Nullable TlsPeer sender; // according to TLS; null once the segments disagree

    ChannelReceiver(int id) {
        this.id = id;
    }

    /** Notes who has sent the next segment, and returns whether that TLS peer has sent all so far. */
    boolean isOnlyFrom(@Nullable TlsPeer peer) {

        boolean isFirst = next == 0 && selective == 0;
        sender = isFirst || peer != null && sender != null && peer.isSameHolder(sender) ? peer : null;
        return sender != null;
    }

    long activeNanos() {
        return activeNanos;
    }

    int bufferedBytes() {
        return frames.bufferedBytes() + earlyBytes;
    }

    /** Takes a segment, unless it is a duplicate or beyond the window, and returns the ack. */
    SegmentAck add(Segment segment, long nowNanos) {
        activeNanos = nowNanos;
        long offset = segment.sequence() - next;
        if (offset >= 0 && offset < ChannelSender.WINDOW && (selective >>> offset & 1) == 0) {
            early.put(segment.sequence(), segment.bytes());
            earlyBytes += segment.bytes().length;
            selective |= 1L << offset;
        }
        for (byte[] bytes; (bytes = early.remove(next)) != null; next++, selective >>>= 1) {
            earlyBytes -= bytes.length;
            ordered.add(ByteBuffer.wrap(bytes));
        }
        return new SegmentAck(id, next, selective);
    }

    /** See {@link FrameDecoder#next}. Call it after each {@link #add} until it returns null. */
    @Nullable
    ByteBuffer nextFrame() {
        for (; !ordered.isEmpty(); ordered.remove()) {
            ByteBuffer frame = frames.next(ordered.element());
            if (frame != null) return frame;
        }
        frames.trim();
        return null;
    }
}
