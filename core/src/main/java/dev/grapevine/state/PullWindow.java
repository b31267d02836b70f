package dev.grapevine.state;

/**
 * How many bytes to ask a peer for at once: what it delivers in a target time, at the best rate so far. So a long link is
 * used well, and on a slow link or at a slow receiver, probes do not wait behind a reply. As in BBR (Cardwell et al.,
 * 2016) the best rate counts and not the last, because a retransmission delays a reply whatever its size.
 */
final class PullWindow {
    static final int MIN_BYTES = 8 << 10;

    /** Leaves room for other protocols in the backlog that the transport accepts for a peer. */
    static final int MAX_BYTES = 1 << 20;

    private final long queueNanos;
    private int bytes = MIN_BYTES;
    private long fastestNanos = Long.MAX_VALUE;
    private double bytesPerNano;

    /** @param queueNanos how long a reply may occupy the link beyond a round trip, unless those take much longer */
    PullWindow(long queueNanos) {
        this.queueNanos = queueNanos;
    }

    int bytes() {
        return bytes;
    }

    /** Adapts to a peer that took this long for this many bytes. */
    void onReply(long replyBytes, long elapsedNanos) {
        // The smallest window builds no queue, so a later reply then means a longer path, as in BBR's ProbeRTT.
        fastestNanos = bytes == MIN_BYTES ? elapsedNanos : Math.min(fastestNanos, elapsedNanos);
        double targetNanos = fastestNanos + Math.max(queueNanos, 0.5 * fastestNanos);
        if (elapsedNanos > targetNanos) bytesPerNano *= targetNanos / elapsedNanos;
        bytesPerNano = Math.max(bytesPerNano, replyBytes / (elapsedNanos + 1.0));
        bytes = (int) Math.clamp(bytesPerNano * targetNanos, MIN_BYTES, Math.min(MAX_BYTES, 4 * bytes));
    }
}
