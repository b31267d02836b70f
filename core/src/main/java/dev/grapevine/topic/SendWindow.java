package dev.grapevine.topic;

/**
 * How many bytes may be unacked on one link: what it delivers in half a second and two round trips. A fixed size would
 * queue many seconds of batches in a slow connection, where they delay RPCs and cannot be taken back (bufferbloat).
 *
 * <p>The delivery rate is sampled as in BBR (Cardwell et al., 2016), and the window grows no faster than in TCP's slow start.
 */
final class SendWindow {
    static final int MIN_BYTES = Messages.MAX_BATCH_BYTES;

    /** So many unacked bytes are a flow and no trickle: the peer acks them soon, whatever their guarantee. */
    static final int FLOW_BYTES = MIN_BYTES / 2;

    /** The transport's backlog limit is twice as much. */
    static final int MAX_BYTES = 2 << 20;

    /** A choice: above TCP's least retransmission timeout on Linux, so that one lost segment does not shrink the window. */
    static final long QUEUE_NANOS = 500_000_000L;

    private int bytes = MIN_BYTES;
    private long congestedUntilNanos = Long.MIN_VALUE;

    int bytes() {
        return bytes;
    }

    /** Returns whether batches have lately waited for the link. If not, a small window only shows that little was sent. */
    boolean isCongested(long nowNanos) {
        return nowNanos < congestedUntilNanos;
    }

    /** Adapts to the ack of a batch. Since it was sent, the peer has acked {@code deliveredBytes}. */
    void onAck(long deliveredBytes, long sentNanos, long roundTripNanos, long nowNanos) {
        long targetNanos = QUEUE_NANOS + 2 * roundTripNanos;
        double load = (nowNanos - sentNanos) / (double) targetNanos;
        int fitting = Math.clamp((long) (deliveredBytes / Math.max(0.5, load)), MIN_BYTES, MAX_BYTES);
        bytes = load > 1 ? fitting : Math.max(bytes, fitting);
        if (load > 0.5) congestedUntilNanos = nowNanos + TopicProtocol.CUT_OFF_NANOS;
    }
}
