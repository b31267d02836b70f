package dev.grapevine;

import dev.grapevine.core.Guarantee;
import dev.grapevine.core.RejectedException;
import dev.grapevine.runtime.Driver;
import dev.grapevine.topic.PublisherId;
import dev.grapevine.topic.TopicCommand;
import dev.grapevine.topic.TopicEvent;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Sends messages to all members over a spanning tree, with about one copy per member. Created by {@link
 * Grapevine#topic}; immutable and thread-safe.
 *
 * <pre>{@code
 * Topic deploy = node.topic("deploy");
 * deploy.subscribe(message -> System.out.println(message.origin() + ": " + message.text()));
 * deploy.publish("version 7");
 * }</pre>
 */
public final class Topic {
    /**
     * A message from this or another node.
     *
     * @param origin the name of the node that published it
     * @param sequence number among that node's messages on the topic, from 1
     * @param bytes a copy for the subscriber
     * @param at when it arrived here
     */
    @SuppressWarnings("ArrayRecordComponent") // passed on, never compared
    public record Message(String origin, long sequence, byte[] bytes, Instant at) {
        /** The bytes as UTF-8. */
        public String text() {
            return new String(bytes, StandardCharsets.UTF_8);
        }

        @Override
        public String toString() {
            return "message " + sequence + " of " + origin + ", " + bytes.length + " bytes";
        }
    }

    /**
     * How many members have a message.
     *
     * @param have members that are known to have it
     * @param members all live members
     */
    public record Delivery(int have, int members) {}

    /**
     * Messages {@code first..last} of a node that no member stores any more. If this node was away for nearly a day or
     * longer, the others have forgotten what it missed. Then the origin is empty, and both numbers are 0.
     */
    public record Loss(String origin, long first, long last) {}

    /** A message that this node has published. */
    public static final class Publication {
        private static final long FIRST_LOOK_MILLIS = 4;

        private final PublisherId source;
        private final long sequence;
        private final Driver driver;

        private Publication(PublisherId source, long sequence, Driver driver) {
            this.source = source;
            this.sequence = sequence;
            this.driver = driver;
        }

        /** The number among this node's messages on the topic, from 1. */
        public long sequence() {
            return sequence;
        }

        /**
         * How many members have reported this message so far. The first call asks them to report. Fails with {@link
         * RejectedException} after the retention window. Members do not report {@link Guarantee#BEST_EFFORT} messages.
         */
        public CompletableFuture<Delivery> delivery() {
            return driver.command(new TopicCommand.CountDeliveries(source, sequence), answer -> {
                TopicCommand.Delivery now = (TopicCommand.Delivery) answer;
                return new Delivery(now.received(), now.members());
            });
        }

        /**
         * Completes when all live members have reported this message, usually within 0.1 s. Fails like {@link
         * #delivery}.
         */
        public CompletableFuture<Delivery> awaitDelivered() {
            if (source.guarantee() == Guarantee.BEST_EFFORT)
                return CompletableFuture.failedFuture(
                        new RejectedException("members do not report best-effort messages: choose another guarantee"));
            return awaitDelivered(FIRST_LOOK_MILLIS);
        }

        private CompletableFuture<Delivery> awaitDelivered(long pauseMillis) {
            return delivery()
                    .thenCompose(now -> now.have() >= now.members()
                            ? CompletableFuture.completedFuture(now)
                            : driver.<Void>promise()
                                    .completeOnTimeout(null, pauseMillis, TimeUnit.MILLISECONDS)
                                    .thenComposeAsync(
                                            nothing -> awaitDelivered(Math.min(2 * pauseMillis, 1_000)),
                                            driver.work()));
        }
    }

    private final Listeners listeners;
    private final Driver driver;
    private final String name;
    private final Guarantee guarantee;
    private final int retentionMillis;

    Topic(Listeners listeners, Driver driver, String name) {
        this(listeners, driver, name, Guarantee.RELIABLE, 60_000);
    }

    private Topic(Listeners listeners, Driver driver, String name, Guarantee guarantee, int retentionMillis) {
        new PublisherId(name, "x", 0, guarantee, retentionMillis); // checks the limits
        this.listeners = listeners;
        this.driver = driver;
        this.name = name;
        this.guarantee = guarantee;
        this.retentionMillis = retentionMillis;
    }

    /** The topic's name. */
    public String name() {
        return name;
    }

    /** The guarantee for messages published with this object. */
    public Guarantee guarantee() {
        return guarantee;
    }

    /** The same topic with another guarantee for published messages; the default is {@link Guarantee#RELIABLE}. */
    public Topic withGuarantee(Guarantee guarantee) {
        return new Topic(listeners, driver, name, guarantee, retentionMillis);
    }

    /**
     * The same topic with another retention window. Members keep a message for that time, if their memory allows, for
     * members that lack it.
     *
     * @param retention up to a day; the default is a minute
     */
    public Topic withRetention(Duration retention) {
        if (retention.isNegative() || retention.toMillis() > PublisherId.MAX_RETENTION_MILLIS)
            throw new IllegalArgumentException("a retention of " + retention + " is not between nothing and a day");
        return new Topic(listeners, driver, name, guarantee, (int) retention.toMillis());
    }

    /** Publishes a text; see {@link #publish(byte[])}. */
    public CompletableFuture<Publication> publish(String text) {
        return publish(text.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Publishes up to 64 MiB to all members, this node included. Small messages travel along the tree; members fetch
     * large ones from each other in checked chunks.
     *
     * @return completes once the message is on its way. This takes longer while the members next to this node have too
     *     many unconfirmed messages. Fails with {@link RejectedException} if too many messages wait
     * @throws IllegalArgumentException above 64 MiB
     */
    public CompletableFuture<Publication> publish(byte[] bytes) {
        TopicCommand command = new TopicCommand.Publish(name, guarantee, retentionMillis, bytes.clone());
        return driver.command(command, answer -> {
            TopicCommand.Published published = (TopicCommand.Published) answer;
            return new Publication(published.publisher(), published.sequence(), driver);
        });
    }

    /**
     * Adds a listener for all messages on the topic from now on, from any node. It receives each once. If a listener is
     * 16,384 events behind, it misses the next ones, and the log gives their number.
     */
    public Subscription subscribe(Consumer<? super Message> listener) {
        return listeners.add(event -> {
            if (event instanceof TopicEvent.Delivered arrived
                    && arrived.publisher().topic().equals(name))
                listener.accept(new Message(
                        arrived.publisher().origin(),
                        arrived.sequence(),
                        arrived.bytes().clone(),
                        driver.instant(arrived.atNanos())));
        });
    }

    /**
     * Adds a listener for messages on the topic that this node will never receive, because it was away for longer than
     * the retention window.
     */
    public Subscription onLost(Consumer<? super Loss> listener) {
        return listeners.add(event -> {
            if (event instanceof TopicEvent.Lost(PublisherId source, long first, long last)
                    && source.topic().equals(name)) listener.accept(new Loss(source.origin(), first, last));
            if (event instanceof TopicEvent.Missed) listener.accept(new Loss("", 0, 0));
        });
    }

    @Override
    public String toString() {
        return "topic " + name;
    }
}
