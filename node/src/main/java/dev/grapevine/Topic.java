package dev.grapevine;

import dev.grapevine.core.Event;
import dev.grapevine.core.Guarantee;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.runtime.Driver;
import dev.grapevine.runtime.Spans;
import dev.grapevine.topic.PublisherId;
import dev.grapevine.topic.TopicCommand;
import dev.grapevine.topic.TopicEvent;
import dev.grapevine.tracing.Operation;
import dev.grapevine.wire.Headers;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A pub/sub topic. Messages travel over a spanning tree to the members that subscribe, about once to each. Created by
 * {@link Grapevine#topic}; immutable and thread-safe.
 * <pre>{@code
 * Topic<String> deploy = node.topic("deploy", Codec.STRING);
 * deploy.onMessage(message -> System.out.println(message.origin() + ": " + message.value()));
 * deploy.publish("version 7");
 * }</pre>
 *
 * @param <T> the type of the messages
 */
public final class Topic<T> {
    /**
     * A delivered message, from a peer or from this node. It refers to its batch of up to 64 KiB, so to keep a few
     * messages for long, keep their {@link #value}.
     */
    public static final class Message<T> {
        private final TopicEvent.Delivered batch;
        private final long sequence;
        private final int offset;
        private final int length;
        private final Instant at;
        private final @Nullable T value; // null for bytes, which are copied only on demand

        private Message(
                TopicEvent.Delivered batch, long sequence, int offset, int length, Instant at, @Nullable T value) {
            this.batch = batch;
            this.sequence = sequence;
            this.offset = offset;
            this.length = length;
            this.at = at;
            this.value = value;
        }

        /** Returns the name of the publisher. */
        public String origin() {
            return batch.publisher().origin();
        }

        /** Returns the publisher's {@link Publication#sequence}. */
        public long sequence() {
            return sequence;
        }

        /** Returns when this node received it. */
        public Instant at() {
            return at;
        }

        /**
         * Returns what was published. Each listener gets its own decoded copy, also on the node that published it. With
         * {@link Codec#BYTES}, each call makes a new one.
         */
        @SuppressWarnings("unchecked") // T is byte[]
        public T value() {
            return value != null
                    ? value
                    : (T) Arrays.copyOfRange(batch.messages().bytes(), offset, offset + length);
        }

        /** Returns the headers of the message, with those of its trace, as an immutable map. Each call decodes them. */
        public Map<String, String> headers() {
            return Headers.decode(encodedHeaders());
        }

        private byte[] encodedHeaders() {
            return batch.messages().headers((int) (sequence - batch.firstSequence()));
        }

        /** Returns a read-only view of the encoded value, from position 0, without copying it. */
        public ByteBuffer asByteBuffer() {
            return ByteBuffer.wrap(batch.messages().bytes())
                    .slice(offset, length)
                    .asReadOnlyBuffer();
        }

        @Override
        public String toString() {
            return "message " + sequence + " of " + origin() + ", " + length + " bytes";
        }
    }

    /**
     * The delivery status of a message.
     *
     * @param received number of live members known to have received it
     * @param members number of live members
     */
    public record Delivery(int received, int members) {}

    /** Messages that a subscriber will never get; see {@link #onLost}. */
    public sealed interface Loss {
        /** The messages of the publisher {@code origin} with the sequence numbers {@code first..last}. */
        record Range(String origin, long first, long last) implements Loss {}

        /**
         * Any messages of any publisher, or none. Nobody knows which after an outage of about a day, or if no member remembers
         * the topics of a lost batch.
         */
        record Unknown() implements Loss {}
    }

    /** A message that this node has published. */
    public static final class Publication {
        private static final long MIN_POLL_NANOS = 4_000_000;
        private static final long MAX_POLL_NANOS = 1_000_000_000;

        private final TopicId topic;
        private final long sequence;
        private final CompletableFuture<TopicCommand.Published> batch;
        private final Driver driver;
        private final FailingOperations operations;

        Publication(
                TopicId topic,
                long sequence,
                CompletableFuture<TopicCommand.Published> batch,
                Driver driver,
                FailingOperations operations) {
            this.operations = operations;
            this.topic = topic;
            this.batch = batch;
            this.sequence = sequence;
            this.driver = driver;
        }

        /**
         * Returns the message's sequence number, per publisher and topic, starting at 1. Beyond its first 1,024 topics, a node
         * forgets idle ones: opened again, such a topic starts at 1 again. Keep the {@link Topic} to avoid that.
         */
        public long sequence() {
            return sequence;
        }

        /**
         * Returns how many live members have acknowledged this message so far. The first call requests the
         * acknowledgements. A member acknowledges once the message is queued for its subscribers; one that lost it never
         * does. Fails with {@link RejectedException} after the retention window. {@link Guarantee#BEST_EFFORT} messages
         * are not acknowledged.
         */
        public CompletableFuture<Delivery> delivery() {
            return count().thenApply(
                            now -> new Delivery(now.members() - now.missing().size(), now.members()));
        }

        private CompletableFuture<TopicCommand.Delivery> count() {
            return batch.thenComposeAsync(
                    sent -> driver.command(
                            new TopicCommand.CountDeliveries(
                                    sent.publisher(), sent.end().number()),
                            TopicCommand.Delivery.class::cast),
                    driver.executor());
        }

        /** Like {@link #deliveredToAll(Duration)}, with a timeout of 30 seconds. */
        public CompletableFuture<Delivery> deliveredToAll() {
            return deliveredToAll(Waits.DEFAULT_TIMEOUT);
        }

        /**
         * Returns a future that completes when every member that this node considers live has acknowledged this message.
         * A node with seeds must first contact another member.
         *
         * @param timeout after which it fails with a {@link ClusterTimeoutException} that names the missing members, as
         *     it does if the message expires meanwhile. Otherwise it fails like {@link #delivery}
         */
        public CompletableFuture<Delivery> deliveredToAll(Duration timeout) {
            long timeoutNanos = Waits.toNanos(timeout);
            if (topic.options().guarantee() == Guarantee.BEST_EFFORT)
                return driver.failed(new RejectedException(
                        RejectionReason.UNSUPPORTED,
                        "BEST_EFFORT messages are not acknowledged; use RELIABLE or FIFO"));
            long startNanos = driver.nowNanos();
            return count().thenCompose(now -> poll(now, startNanos, timeoutNanos))
                    .whenComplete((delivery, error) ->
                            operations.onDelivery(topic.name(), error, driver.nowNanos() - startNanos));
        }

        private CompletableFuture<Delivery> poll(TopicCommand.Delivery last, long startNanos, long timeoutNanos) {
            if (last.missing().isEmpty() && !last.isJoining())
                return CompletableFuture.completedFuture(new Delivery(last.members(), last.members()));
            long waitedNanos = driver.nowNanos() - startNanos;
            if (waitedNanos >= timeoutNanos) throw notDelivered("within " + timeoutNanos / 1_000_000 + " ms", last);
            long delayNanos =
                    Math.min(Math.clamp(waitedNanos, MIN_POLL_NANOS, MAX_POLL_NANOS), timeoutNanos - waitedNanos);
            return driver.<Void>promise()
                    .completeOnTimeout(null, delayNanos, TimeUnit.NANOSECONDS)
                    .thenComposeAsync(ignored -> count(), driver.executor())
                    .exceptionallyCompose(error -> CompletableFuture.failedFuture(
                            error.getCause() instanceof RejectedException rejected
                                            && rejected.reason() == RejectionReason.EXPIRED
                                    ? notDelivered("(" + rejected.getMessage() + ")", last)
                                    : error))
                    .thenCompose(now -> poll(now, startNanos, timeoutNanos));
        }

        private ClusterTimeoutException notDelivered(String when, TopicCommand.Delivery last) {
            return new ClusterTimeoutException(
                    "message " + sequence + " on topic " + topic.name() + " was not acknowledged by all members " + when
                            + (last.isJoining() ? ": no seed has responded yet" : ""),
                    last.missing());
        }
    }

    /** Messages that a subscriber does not get. */
    record Skipped(PublisherId publisher, String topic, long first, long last)
            implements ListenerRegistry.InternalEvent {}

    private final Driver driver;
    private final ListenerRegistry listeners;
    private final Meters meters;
    private final Spans spans;
    private final boolean isTraced;
    private final PublishBuffer buffer;
    private final TopicId id; // keeps the topic open, see OpenTopics
    private final CheckedCodec<T> codec;
    private volatile @Nullable TopicOutbox outbox; // saves a lookup per message

    Topic(
            Driver driver,
            ListenerRegistry listeners,
            Meters meters,
            Spans spans,
            PublishBuffer buffer,
            TopicId id,
            CheckedCodec<T> codec) {
        this.driver = driver;
        this.listeners = listeners;
        this.meters = meters;
        this.spans = spans;
        this.isTraced = spans.traces(id.name());
        this.buffer = buffer;
        this.id = id;
        this.codec = codec;
    }

    /** Returns the topic's name. */
    public String name() {
        return id.name();
    }

    /** Returns the options that the topic was opened with. */
    public TopicOptions options() {
        return id.options();
    }

    /**
     * Publishes a message of up to 1 MiB to all subscribers, including those on this node.
     *
     * <p>Messages that are published while the node is busy sending share a batch, also across topics with equal options.
     * None waits for a batch to fill.
     *
     * @return completes once the message is accepted for sending, usually before this method returns. This is the
     *     backpressure: it is delayed while a member or a subscriber is too far behind, for up to 10 seconds each, and
     *     while the network is slower than the publisher. Fails with {@link RejectedException} if a {@linkplain
     *     Grapevine.Builder#heapBytes buffer} of messages is waiting already, or with {@link RejectionReason#TOO_LARGE}
     * @throws IllegalArgumentException if the codec cannot encode the value
     */
    public CompletableFuture<Publication> publish(T value) {
        return isTraced ? publish(value, Map.of()) : send(codec.encode(null, value), Headers.NONE);
    }

    /**
     * Like {@link #publish(Object)}, with {@linkplain Message#headers headers}.
     *
     * @param headers 8 KiB together, in UTF-8 and with up to 4 more bytes each. Names are case-sensitive and not empty
     * @throws IllegalArgumentException also if the headers are invalid or too large
     */
    public CompletableFuture<Publication> publish(T value, Map<String, String> headers) {
        byte[] bytes = codec.encode(null, value);
        return isTraced
                ? spans.send(Operation.Kind.TOPIC_PUBLISH, name(), Map.of(), headers, all -> send(bytes, all))
                : send(bytes, Headers.encode(headers));
    }

    private CompletableFuture<Publication> send(byte[] bytes, byte[] headers) {
        TopicOutbox current = outbox;
        if (current == null) outbox = current = buffer.outbox(id);
        return buffer.publish(current, bytes, headers);
    }

    /**
     * Adds a listener for all future messages on this topic, each delivered once. Messages wait for it in its own
     * queue; see {@link Grapevine.Builder#heapBytes}. When that is half full, the topic's {@link Guarantee#RELIABLE} and
     * {@link Guarantee#FIFO} publishers on all members wait for it. If it has not caught up after 10 seconds they go on,
     * and messages that do not fit are dropped and reported to {@link #onLost}. A message that cannot be decoded is
     * skipped, and reported to {@link Grapevine#onDecodingFailure}.
     *
     * <p>To get the retained messages too, add the listener in {@link Grapevine.Builder#start(Consumer)}.
     */
    public Subscription onMessage(Consumer<? super Message<T>> listener) {
        Objects.requireNonNull(listener, "listener must not be null");
        Consumer<? super Message<T>> consumer = isTraced ? traced(listener) : listener;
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
            consumer.accept(new Message<>(batch, sequence, offset, length, at, value));
        };
        Subscription subscription = listeners.addSubscriber(id, receiver, driver);
        buffer.flush(name()); // or a later message could join a batch that is ahead of the subscription
        return subscription;
    }

    private Consumer<Message<T>> traced(Consumer<? super Message<T>> listener) {
        return message -> spans.run(
                Operation.Kind.TOPIC_PROCESS,
                name(),
                Map.of(Spans.PEER, message.origin()),
                message.encodedHeaders(),
                () -> listener.accept(message));
    }

    /**
     * Adds a listener for messages that a subscriber on this node will never get: no member retains them any longer, or
     * that subscriber's queue was full. If this listener itself falls more than 1,024 reports behind, the further
     * ranges of each publisher are joined into one, which may include messages that were delivered.
     */
    public Subscription onLost(Consumer<? super Loss> listener) {
        Objects.requireNonNull(listener, "listener must not be null");
        return listeners.addLossListener(
                id,
                new Coalescing<>(Event.class, Topic::publisherOf, Topic::joinRanges),
                event -> listener.accept(
                        rangeOf(event) instanceof Skipped range
                                ? new Loss.Range(range.publisher().origin(), range.first(), range.last())
                                : new Loss.Unknown()));
    }

    private static @Nullable Skipped rangeOf(Event event) {
        if (event instanceof TopicEvent.Lost(PublisherId publisher, String topic, long first, long last))
            return new Skipped(publisher, topic, first, last);
        return event instanceof Skipped range ? range : null;
    }

    private static Object publisherOf(Event loss) {
        return rangeOf(loss) instanceof Skipped range ? range.publisher() : "";
    }

    private static Event joinRanges(Event older, Event newer) {
        return rangeOf(older) instanceof Skipped a && rangeOf(newer) instanceof Skipped b
                ? new Skipped(a.publisher(), a.topic(), Math.min(a.first(), b.first()), Math.max(a.last(), b.last()))
                : newer;
    }

    @Override
    public String toString() {
        return "topic " + name();
    }
}
