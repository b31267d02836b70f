package dev.grapevine.topic;

import dev.grapevine.core.Guarantee;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.Hash;
import dev.grapevine.wire.Wire;
import java.util.List;

/**
 * One publisher's messages on one topic, from one process. They are counted from 1.
 *
 * @param topic 1 to {@value #MAX_TOPIC_BYTES} bytes of UTF-8
 * @param origin the publisher's name, 1 to {@value #MAX_ORIGIN_BYTES} bytes of UTF-8
 * @param generation of that publisher, {@code >= 0}; larger in each new process
 * @param retentionMillis how long every node keeps a message for members that lack it, milliseconds, {@code
 *     0..MAX_RETENTION_MILLIS}
 */
public record PublisherId(String topic, String origin, long generation, Guarantee guarantee, int retentionMillis) {
    /** Most bytes of a topic's name. */
    public static final int MAX_TOPIC_BYTES = 128;

    /** Most bytes of a publisher's name. */
    public static final int MAX_ORIGIN_BYTES = 128;

    /** Longest retention: a day. */
    public static final int MAX_RETENTION_MILLIS = 86_400_000;

    private static final List<Guarantee> GUARANTEES = List.of(Guarantee.values());
    private static final long BEST_EFFORT_NANOS = 30_000_000_000L;

    public PublisherId {
        int bytes = Wire.utf8Size(topic);
        if (bytes < 1 || bytes > MAX_TOPIC_BYTES)
            throw new IllegalArgumentException(
                    "a topic's name has 1 to " + MAX_TOPIC_BYTES + " bytes of UTF-8, not " + bytes);
        bytes = Wire.utf8Size(origin);
        if (bytes < 1 || bytes > MAX_ORIGIN_BYTES)
            throw new IllegalArgumentException(
                    "a publisher's name has 1 to " + MAX_ORIGIN_BYTES + " bytes of UTF-8, not " + bytes);
        if (generation < 0) throw new IllegalArgumentException("generation " + generation + " is negative");
        if (retentionMillis < 0 || retentionMillis > MAX_RETENTION_MILLIS)
            throw new IllegalArgumentException(
                    "a retention of " + retentionMillis + " ms is not in 0.." + MAX_RETENTION_MILLIS);
    }

    /** How long members keep a message, counted from its publication. */
    long windowNanos() {
        return guarantee.isReliable() ? Math.max(retentionMillis, 1_000) * 1_000_000L : BEST_EFFORT_NANOS;
    }

    /** The same source with another generation of the publisher. */
    PublisherId inLife(long generation) {
        return new PublisherId(topic, origin, generation, guarantee, retentionMillis);
    }

    PublisherId pass(Fields f) {
        String passedTopic = f.string(topic, 1, MAX_TOPIC_BYTES);
        String passedOrigin = f.string(origin, 1, MAX_ORIGIN_BYTES);
        long passedGeneration = f.varint(generation, 0, TopicMessage.MAX_SEQUENCE);
        Guarantee passedGuarantee = f.enumValue(guarantee, GUARANTEES);
        int passedRetention = f.varint(retentionMillis, 0, MAX_RETENTION_MILLIS);
        return f.isReading()
                ? new PublisherId(passedTopic, passedOrigin, passedGeneration, passedGuarantee, passedRetention)
                : this;
    }

    /** A 64-bit hash that stands for this source in announcements, equal on every node. */
    public long key() {
        long publisher = Hash.join(Hash.of(topic), Hash.join(Hash.of(origin), generation));
        return Hash.join(publisher, 4L * retentionMillis + guarantee.ordinal());
    }
}
