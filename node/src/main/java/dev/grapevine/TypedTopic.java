package dev.grapevine;

import dev.grapevine.core.Guarantee;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * A {@link Topic} with a {@link Codec}. Each subscriber gets its own decoded copy of a message, also on the node that
 * published it. Immutable and thread-safe.
 *
 * @param <T> the type of the messages
 */
public final class TypedTopic<T> {
    /**
     * A delivered message.
     *
     * @param origin the name of the publisher
     * @param sequence per publisher and topic, starting at 1
     * @param at when this node received it
     */
    public record Message<T>(T value, String origin, long sequence, Instant at) {}

    private final Topic topic;
    private final CheckedCodec<T> codec;

    TypedTopic(Topic topic, CheckedCodec<T> codec) {
        this.topic = topic;
        this.codec = codec;
    }

    /** See {@link Topic#withGuarantee}. */
    public TypedTopic<T> withGuarantee(Guarantee guarantee) {
        return new TypedTopic<>(topic.withGuarantee(guarantee), codec);
    }

    /** See {@link Topic#withRetention}. */
    public TypedTopic<T> withRetention(Duration retention) {
        return new TypedTopic<>(topic.withRetention(retention), codec);
    }

    /**
     * See {@link Topic#publish(byte[])}.
     *
     * @throws IllegalArgumentException if the codec cannot encode the value
     */
    public CompletableFuture<Topic.Publication> publish(T value) {
        return topic.publish(codec.encode("", value));
    }

    /**
     * Like {@link Topic#subscribe}. A value that cannot be
     * decoded is skipped, and reported to {@link Grapevine#onDecodingFailure}.
     */
    public Subscription subscribe(Consumer<? super Message<T>> listener) {
        return topic.subscribe(message -> CheckedCodec.skippingFailure(
                        () -> codec.decode(message.bytes(), Long.toString(message.sequence()), message::origin))
                .ifPresent(value ->
                        listener.accept(new Message<>(value, message.origin(), message.sequence(), message.at()))));
    }

    /** See {@link Topic#onLost}. */
    public Subscription onLost(Consumer<? super Topic.Loss> listener) {
        return topic.onLost(listener);
    }

    @Override
    public String toString() {
        return topic.toString();
    }
}
