package dev.grapevine.node.topic;

import dev.grapevine.Metric;
import dev.grapevine.Subscription;
import dev.grapevine.Topic;
import dev.grapevine.TopicOptions;
import dev.grapevine.core.Event;
import dev.grapevine.node.codec.CheckedCodec;
import dev.grapevine.node.listeners.Coalescing;
import dev.grapevine.node.listeners.SkippedMessages;
import dev.grapevine.node.listeners.SubscriberQueue;
import dev.grapevine.node.metrics.LocalMeters;
import dev.grapevine.runtime.Spans;
import dev.grapevine.topic.TopicEvent;
import dev.grapevine.tracing.Operation;
import dev.grapevine.wire.Headers;
import java.lang.ref.Reference;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Encodes and traces the messages of one topic. */
final class LocalTopic<T> implements Topic<T> {

    private final Topics topics;
    private final boolean isTraced;
    private final PublishBuffer buffer;
    private final TopicId id; // keeps the topic open, see OpenTopics
    private final CheckedCodec<T> codec;
    private volatile @Nullable TopicOutbox outbox; // saves a lookup per message

    LocalTopic(Topics topics, TopicId id, CheckedCodec<T> codec) {
        this.topics = topics;
        this.isTraced = topics.spans.traces(id.name());
        this.buffer = topics.buffer;
        this.id = id;
        this.codec = codec;
    }

    @Override
    public String name() {
        return id.name();
    }

    @Override
    public TopicOptions options() {
        return id.options();
    }

    @Override
    public CompletableFuture<Publication> publish(T value) {
        return isTraced ? publish(value, Map.of()) : send(codec.encode(null, value), Headers.NONE);
    }

    @Override
    public CompletableFuture<Publication> publish(T value, Map<String, String> headers) {
        byte[] bytes = codec.encode(null, value);
        return isTraced
                ? topics.spans.send(Operation.Kind.TOPIC_PUBLISH, name(), Map.of(), headers, all -> send(bytes, all))
                : send(bytes, Headers.encode(headers));
    }

    private CompletableFuture<Publication> send(byte[] bytes, byte[] headers) {
        TopicOutbox current = outbox;
        if (current == null) outbox = current = buffer.outbox(id);
        return buffer.publish(current, bytes, headers);
    }

    @Override
    public Subscription onMessage(Consumer<? super Message<T>> listener) {
        Objects.requireNonNull(listener, "listener must not be null");
        Consumer<? super BatchedMessage<T>> consumer = isTraced ? traced(listener) : listener;
        LocalMeters meters = topics.meters;
        SubscriberQueue.Receiver receiver = (batch, sequence, offset, length, at) -> {
            if (sequence == batch.firstSequence() && meters.isObserved()) {
                meters.stop(Metric.TOPIC_LISTENER_WAIT, batch.atNanos(), name());
                meters.record(Metric.TOPIC_LISTENER_MESSAGES, batch.messages().count(), name());
            }
            T value = null;
            if (!codec.isBytes()) {
                value = codec.decodeMessage(
                        batch.messages().bytes(),
                        offset,
                        length,
                        sequence,
                        batch.publisher().origin());
                if (value == null) return;
            }
            consumer.accept(new BatchedMessage<>(batch, sequence, offset, length, at, value));
        };
        Subscription subscription = topics.listeners.addSubscriber(name(), receiver, topics.driver);
        buffer.flush(name()); // or a later message could join a batch that is ahead of the subscription
        return subscription;
    }

    private Consumer<BatchedMessage<T>> traced(Consumer<? super Message<T>> listener) {
        return message -> topics.spans.run(
                Operation.Kind.TOPIC_PROCESS,
                name(),
                Map.of(Spans.PEER, message.origin()),
                message.encodedHeaders(),
                () -> listener.accept(message));
    }

    @Override
    public Subscription onLost(Consumer<? super Loss> listener) {
        Objects.requireNonNull(listener, "listener must not be null");
        return topics.listeners.addLossListener(
                name(), new Coalescing<>(Event.class, LocalTopic::publisherOf, LocalTopic::joinRanges), event -> {
                    Reference.reachabilityFence(id); // a listener keeps the topic open
                    listener.accept(
                            rangeOf(event) instanceof SkippedMessages range
                                    ? new Loss.Range(range.publisher().origin(), range.first(), range.last())
                                    : new Loss.Unknown());
                });
    }

    private static @Nullable SkippedMessages rangeOf(Event event) {
        if (event instanceof TopicEvent.Lost lost)
            return new SkippedMessages(lost.publisher(), lost.topic(), lost.first(), lost.last());
        return event instanceof SkippedMessages range ? range : null;
    }

    private static Object publisherOf(Event loss) {
        return rangeOf(loss) instanceof SkippedMessages range ? range.publisher() : "";
    }

    private static Event joinRanges(Event older, Event newer) {
        return rangeOf(older) instanceof SkippedMessages a && rangeOf(newer) instanceof SkippedMessages b
                ? new SkippedMessages(
                        a.publisher(), a.topic(), Math.min(a.first(), b.first()), Math.max(a.last(), b.last()))
                : newer;
    }

    @Override
    public String toString() {
        return "topic " + name();
    }
}
