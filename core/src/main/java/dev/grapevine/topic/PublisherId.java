package dev.grapevine.topic;

import dev.grapevine.core.Guarantee;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.Hash;
import dev.grapevine.wire.Wire;
import java.util.List;

/**
 * Identifies one process's sequence of batches with one guarantee and retention, on any topics.
 *
 * @param origin the publisher's name, 1 to {@value #MAX_ORIGIN_BYTES} bytes of UTF-8
 * @param generation of that publisher, {@code >= 0}; greater in each new process
 * @param retentionMillis how long every node retains a message for repair, {@code 0..MAX_RETENTION_MILLIS}
 * @param isContinued whether topics may continue the numbering of an earlier generation, rather than start at 1
 */
public record PublisherId(
        String origin, long generation, Guarantee guarantee, int retentionMillis, boolean isContinued) {

    /** Maximum size in bytes of a publisher's name. */
    public static final int MAX_ORIGIN_BYTES = 128;

    /** Longest retention: a day. */
    public static final int MAX_RETENTION_MILLIS = 86_400_000;

    private static final List<Guarantee> GUARANTEES = List.of(Guarantee.values());
    // A choice: it outlasts the requests for a missing batch on a LAN, and costs only memory.
    private static final long BEST_EFFORT_NANOS = 30_000_000_000L;

    public PublisherId {
        int bytes = Wire.utf8Size(origin);
        if (bytes < 1 || bytes > MAX_ORIGIN_BYTES)
            throw new IllegalArgumentException(
                    "publisher name must be 1 to " + MAX_ORIGIN_BYTES + " bytes of UTF-8: " + bytes);
        if (generation < 0) throw new IllegalArgumentException("generation must not be negative: " + generation);
        if (retentionMillis < 0 || retentionMillis > MAX_RETENTION_MILLIS)
            throw new IllegalArgumentException(
                    "retention must be in 0.." + MAX_RETENTION_MILLIS + " ms: " + retentionMillis);
    }

    /** Creates an id whose messages are numbered from 1. */
    public PublisherId(String origin, long generation, Guarantee guarantee, int retentionMillis) {
        this(origin, generation, guarantee, retentionMillis, false);
    }

    /** Returns how long members retain a message after its publication. */
    long windowNanos() {
        return guarantee.isReliable() ? Math.max(retentionMillis, 1_000) * 1_000_000L : BEST_EFFORT_NANOS;
    }

    /** Returns a copy with a different generation. */
    PublisherId withGeneration(long generation, boolean isContinued) {
        return new PublisherId(origin, generation, guarantee, retentionMillis, isContinued);
    }

    PublisherId visitFields(Fields f) {

        String visitedOrigin = f.string(origin, 1, MAX_ORIGIN_BYTES);
        long visitedGeneration = f.varint(generation, 0, TopicMessage.MAX_NUMBER);
        Guarantee visitedGuarantee = f.enumValue(guarantee, GUARANTEES);
        int visitedRetention = f.varint(retentionMillis, 0, MAX_RETENTION_MILLIS);
        boolean visitedContinued = f.flag(isContinued);
        return f.isReading()
                ? new PublisherId(
                        visitedOrigin, visitedGeneration, visitedGuarantee, visitedRetention, visitedContinued)
                : this;
    }

    /** Returns the 64-bit hash that identifies this publisher on the wire. */
    public long key() {
        long publisher = Hash.join(Hash.of(origin), generation);
        return Hash.join(publisher, 4L * retentionMillis + guarantee.ordinal());
    }
}
