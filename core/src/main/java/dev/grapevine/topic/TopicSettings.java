package dev.grapevine.topic;

import dev.grapevine.core.Limits;

/**
 * Settings of {@link TopicProtocol}. The multiples of the RTT are choices; what matters is their order, which gives
 * each kind of repair time before a costlier one starts.
 *
 * @param roundTripNanos a typical RTT between members, {@code 1..10^10}; all timeouts are multiples of it
 * @param bufferBytes memory for retained messages, {@code >= 2 MiB}; the oldest are evicted first, so the window
 *     shrinks under heavy load
 * @param queueBytes the size of a subscriber's queue
 * @param historyNanos how long a publisher's log is kept after its last message expires. Until then, nodes can detect
 *     what they missed and deduplicate old messages
 * @param partialView whether membership reports only a few neighbors; the node then links to all of them
 */
public record TopicSettings(
        long roundTripNanos, long bufferBytes, long queueBytes, long historyNanos, boolean partialView, Limits limits) {
    public TopicSettings {
        if (roundTripNanos < 1 || roundTripNanos > 10_000_000_000L)
            throw new IllegalArgumentException("roundTripNanos must be in 1..10^10: " + roundTripNanos);
        if (bufferBytes < 2 << 20)
            throw new IllegalArgumentException("bufferBytes must be at least 2 MiB: " + bufferBytes);
    }

    /** Creates settings with the default limits. */
    public TopicSettings(
            long roundTripNanos, long bufferBytes, long queueBytes, long historyNanos, boolean partialView) {
        this(roundTripNanos, bufferBytes, queueBytes, historyNanos, partialView, Limits.DEFAULT);
    }

    /**
     * Returns how long a publisher stays in anti-entropy after its last message expires. This is shorter than the
     * history, so that despite clock skew no node asks for a log that others have dropped.
     */
    long antiEntropyWindowNanos() {
        return historyNanos - historyNanos / 8;
    }

    /**
     * Returns the flow-control window that all publishers share. It fits into the retention, and into the half of its
     * queue that a subscriber has left when it pauses.
     */
    long windowBytes() {
        return Math.min(bufferBytes / 2, queueBytes / 4);
    }

    /** Returns how long acks are delayed for batching. */
    long ackDelayNanos() {
        return 5 * roundTripNanos;
    }

    /** Returns the request timeout, which backs off after several attempts. */
    long requestTimeoutNanos() {
        return 10 * roundTripNanos;
    }

    /** Returns the ack timeout of a pushed message, which backs off after several attempts. */
    long ackTimeoutNanos() {
        return 25 * roundTripNanos;
    }

    /** Returns how long announcements are batched. */
    long announceIntervalNanos() {
        return 50 * roundTripNanos;
    }

    /** Returns how long the tree has to deliver an announced message. A link can repair its own losses in this time. */
    long graftTimeoutNanos() {
        return 200 * roundTripNanos;
    }

    /**
     * Returns the minimum age of messages in anti-entropy, and its minimum interval. Younger messages may still be in
     * flight.
     */
    long settleNanos() {
        return 400 * roundTripNanos;
    }

    /** Returns the time in which two members that reach each other again learn what has happened meanwhile. */
    long catchUpNanos() {
        return 8 * settleNanos();
    }
}
