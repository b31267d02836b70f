package dev.grapevine.topic;

import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import java.util.ArrayList;
import java.util.List;

/**
 * Consecutive messages of one publisher, on any topics: the unit that is stored, forwarded, announced, acked and repaired.
 *
 * @param end where it ends
 */
public record Batch(Position end, Runs runs) implements Encodable {
    /** Estimated memory of a retained batch besides its bytes. */
    static final int OVERHEAD_BYTES = 256;

    /** Returns the batch that follows {@code start}. */
    static Batch after(Position start, Runs runs) {
        long offset = start.offset() + OVERHEAD_BYTES + runs.fullBytes();
        long topics = TopicSummary.with(start.topics(), runs);
        return new Batch(new Position(start.number() + 1, start.sequence() + runs.count(), offset, topics), runs);
    }

    /** Returns its number, from 1. */
    public long number() {
        return end.number();
    }

    /** Returns where the previous batch ends. */
    Position start() {
        return new Position(
                end.number() - 1, end.sequence() - runs.count(), Math.max(0, end.offset() - weight()), end.topics());
    }

    /**
     * Returns how much it takes of the flow-control window and of the retention. Omitted bodies count, so that headers do not
     * outlast them.
     */
    long weight() {
        return (long) OVERHEAD_BYTES + runs.fullBytes();
    }

    /** Returns where its topics end, as far as a {@link TopicMessage.Gone} can tell. */
    List<TopicMessage.TopicEnd> topicEnds() {
        List<TopicMessage.TopicEnd> ends = new ArrayList<>();
        for (Runs.Cursor run = runs.cursor(); ends.size() < TopicSequences.MAX_IDLE && run.next(); )
            ends.add(new TopicMessage.TopicEnd(run.topic(), run.lastSequence(), number()));
        return ends;
    }

    @Override
    public Batch visitFields(Fields f) {
        Position visitedEnd = end.visitFields(f);
        Runs visited = runs.visitFields(f);
        f.check(visitedEnd.sequence() - visited.count() >= visitedEnd.number() - 1);
        return f.isReading() ? new Batch(visitedEnd, visited) : this;
    }
}
