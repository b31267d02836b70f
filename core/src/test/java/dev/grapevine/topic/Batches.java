package dev.grapevine.topic;

import java.util.List;

/** Builds the batches of a publisher that has sent one message of three bytes in each. */
final class Batches {
    private static final int HEADER_BYTES = 5;

    private Batches() {}

    static Position end(long number) {
        long offset = Math.min(number, 1L << 50) * (Batch.OVERHEAD_BYTES + HEADER_BYTES + 3);
        return new Position(number, number, offset, TopicSummary.of(TopicFilter.bucket("t")));
    }

    static Batch single(long number, byte[] message) {
        return after(end(number - 1), Messages.of(message));
    }

    static Batch after(Position start, Messages messages) {
        return Batch.after(start, Runs.of(List.of(new Run("t", start.sequence() + 1, messages))));
    }

    static TopicMessage.Gone gone(PublisherId publisher, Position last, int ageMillis, int suspendedMillis) {
        var end = new TopicMessage.TopicEnd("t", last.sequence(), last.number());
        return new TopicMessage.Gone(publisher, last, ageMillis, suspendedMillis, List.of(end));
    }
}
