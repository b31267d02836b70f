package dev.grapevine.node.topic;

import dev.grapevine.Topic;
import dev.grapevine.topic.TopicEvent;
import dev.grapevine.wire.Headers;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Arrays;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A range of the bytes of a delivered batch. */
final class BatchedMessage<T> implements Topic.Message<T> {
    private final TopicEvent.Delivered batch;
    private final long sequence;
    private final int offset;
    private final int length;
    private final Instant at;
    private final @Nullable T value; // null for bytes, which are copied only on demand

    BatchedMessage(TopicEvent.Delivered batch, long sequence, int offset, int length, Instant at, @Nullable T value) {
        this.batch = batch;
        this.sequence = sequence;
        this.offset = offset;
        this.length = length;
        this.at = at;
        this.value = value;
    }

    @Override
    public String origin() {
        return batch.publisher().origin();
    }

    @Override
    public long sequence() {
        return sequence;
    }

    @Override
    public Instant at() {
        return at;
    }

    @Override
    @SuppressWarnings("unchecked") // T is byte[]
    public T value() {
        return value != null ? value : (T) Arrays.copyOfRange(batch.messages().bytes(), offset, offset + length);
    }

    @Override
    public Map<String, String> headers() {
        return Headers.decode(encodedHeaders());
    }

    byte[] encodedHeaders() {
        return batch.messages().headers((int) (sequence - batch.firstSequence()));
    }

    @Override
    public ByteBuffer asByteBuffer() {
        return ByteBuffer.wrap(batch.messages().bytes()).slice(offset, length).asReadOnlyBuffer();
    }

    @Override
    public String toString() {
        return "message " + sequence + " of " + origin() + ", " + length + " bytes";
    }
}
