package dev.grapevine.topic;

import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;

/**
 * A point between two batches of one publisher. The protocol counts batches, applications count messages, and flow
 * control counts bytes.
 *
 * @param number of the batch that ends here; the first is 1
 * @param sequence the number of messages before this point, on all topics
 * @param offset the sum of {@link Batch#weight} up to this point
 * @param topics a {@link TopicSummary} with at least the topics before this point, so that a later batch tells which topics
 *     a gap may concern
 */
public record Position(long number, long sequence, long offset, long topics) implements Encodable {
    /** Largest offset; no publisher reaches it. */
    static final long MAX_OFFSET = 1L << 60;

    @Override
    public Position visitFields(Fields f) {
        long visitedNumber = f.varint(number, 1, TopicMessage.MAX_NUMBER);
        long visitedSequence = visitedNumber + f.varint(sequence - number, 0, TopicMessage.MAX_NUMBER);
        long visitedOffset = f.varint(offset, 0, MAX_OFFSET);
        long visitedTopics = f.i64(topics);
        return f.isReading() ? new Position(visitedNumber, visitedSequence, visitedOffset, visitedTopics) : this;
    }
}
