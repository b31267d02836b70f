package dev.grapevine.topic;

/**
 * Settings of {@link TopicProtocol}.
 *
 * @param roundTripNanos a usual round trip between members, nanoseconds, {@code 1..10^10}; all timeouts are multiples
 *     of it
 * @param maxKeptBytes most bytes of messages kept for other members, {@code >= 2 MiB}; the oldest go first, so the
 *     window shrinks under heavy load
 * @param rememberNanos how long a source is remembered after the last copy of its messages is gone. Until then, nodes can
 *     still learn what they missed, and old messages are not mistaken for new ones
 * @param partial whether this node knows a few neighbours instead of the whole cluster; it is then linked to all of
 *     them
 */
public record TopicSettings(long roundTripNanos, long maxKeptBytes, long rememberNanos, boolean partial) {
    public TopicSettings {
        if (roundTripNanos < 1 || roundTripNanos > 10_000_000_000L)
            throw new IllegalArgumentException("a round trip of " + roundTripNanos + " ns");
        if (maxKeptBytes < 2 << 20)
            throw new IllegalArgumentException("maxKeptBytes must be 2 MiB or more, not " + maxKeptBytes);
    }

    /**
     * How long nodes still compare a source after the last copy of its messages is gone. Clocks differ, and nobody should
     * ask for a source that others have forgotten already.
     */
    long compareNanos() {
        return rememberNanos - rememberNanos / 8;
    }

    /** Shortest time between two packets for one peer, unless they are full. */
    long packetNanos() {
        return roundTripNanos / 2;
    }

    /** How long confirmations are collected. */
    long ackNanos() {
        return 5 * roundTripNanos;
    }

    /** How long a request may go without an answer, which comes at once; doubles after some requests. */
    long requestNanos() {
        return 10 * roundTripNanos;
    }

    /** How long a pushed message may go without a confirmation before this node asks for it; doubles each time. */
    long retryNanos() {
        return 25 * roundTripNanos;
    }

    /** How long announcements are collected. */
    long lazyNanos() {
        return 50 * roundTripNanos;
    }

    /** How long the tree has to bring an announced message. In this time a link can repair its own losses. */
    long graftNanos() {
        return 200 * roundTripNanos;
    }

    /**
     * Age from which messages count in comparisons, and the shortest time between two. Younger messages are on their
     * way, not missing.
     */
    long settleNanos() {
        return 400 * roundTripNanos;
    }
}
