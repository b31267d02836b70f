package dev.grapevine.topic;

import dev.grapevine.transfer.ContentId;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import org.jspecify.annotations.Nullable;

/**
 * Consecutive messages of one publisher: the unit that is stored, forwarded, announced, acked, repaired and delivered.
 *
 * @param end where it ends
 * @param messages one empty message if {@code content} is set
 * @param content the id of a large message, whose bytes are fetched separately
 */
public record Batch(
        Position end, Messages messages, @Nullable ContentId content) implements Encodable {
    /** Estimated memory of a retained batch besides its bytes. */
    static final int OVERHEAD_BYTES = 256;

    private static final Messages EMPTY = Messages.of(new byte[0]);

    /** Returns the batch that follows {@code start}. */
    static Batch after(Position start, Messages messages, @Nullable ContentId content) {
        long offset = start.offset() + OVERHEAD_BYTES + messages.bytes().length;
        Position end = new Position(start.number() + 1, start.sequence() + messages.count(), offset);
        return new Batch(end, content == null ? messages : EMPTY, content);
    }

    /** Returns its number, from 1. */
    public long number() {
        return end.number();
    }

    /** Returns where the previous batch ends. */
    Position start() {
        return new Position(end.number() - 1, end.sequence() - messages.count(), Math.max(0, end.offset() - weight()));
    }

    /** Returns the bytes that are pushed and retained, which exclude those of a large message. */
    int inlineBytes() {
        return messages.bytes().length;
    }

    /** Returns how much of the flow-control window it takes. */
    long weight() {
        return (long) OVERHEAD_BYTES + (content == null ? inlineBytes() : content.sizeBytes());
    }

    @Override
    public Batch visitFields(Fields f) {
        Position visitedEnd = end.visitFields(f);
        ContentId large = f.flag(content != null) ? (content == null ? ContentId.NONE : content).visitFields(f) : null;
        Messages inline = large == null ? messages.visitFields(f) : EMPTY;
        f.check(visitedEnd.sequence() - inline.count() >= visitedEnd.number() - 1);
        return f.isReading() ? new Batch(visitedEnd, inline, large) : this;
    }
}
