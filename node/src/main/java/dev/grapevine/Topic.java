package dev.grapevine;

import dev.grapevine.core.Guarantee;
import dev.grapevine.core.RejectionReason;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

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
public interface Topic<T> {
    /**
     * A delivered message, from a peer or from this node. It refers to its batch of up to 64 KiB, so to keep a few
     * messages for long, keep their {@link #value}.
     */
    interface Message<T> {
        /** Returns the name of the publisher. */
        String origin();

        /** Returns the publisher's {@link Publication#sequence}. */
        long sequence();

        /** Returns when this node received it. */
        Instant at();

        /**
         * Returns what was published. Each listener gets its own decoded copy, also on the node that published it. With
         * {@link Codec#BYTES}, each call makes a new one.
         */
        T value();

        /** Returns the headers of the message, with those of its trace, as an immutable map. Each call decodes them. */
        Map<String, String> headers();

        /** Returns a read-only view of the encoded value, from position 0, without copying it. */
        ByteBuffer asByteBuffer();
    }

    /**
     * The delivery status of a message.
     *
     * @param received number of live members known to have received it
     * @param members number of live members
     */
    record Delivery(int received, int members) {}

    /** Messages that a subscriber will never get; see {@link #onLost}. */
    sealed interface Loss {
        /** The messages of the publisher {@code origin} with the sequence numbers {@code first..last}. */
        record Range(String origin, long first, long last) implements Loss {}

        /**
         * Any messages of any publisher, or none. Nobody knows which after an outage of about a day, if {@code topicBufferBytes} is
         * too small to keep track of all publishers, or if no member remembers the topics of a lost batch.
         */
        record Unknown() implements Loss {}
    }

    /** A message that this node has published. */
    interface Publication {
        /**
         * Returns the message's sequence number, per publisher and topic, starting at 1. Beyond its first 1,024 topics, a node
         * forgets idle ones: opened again, such a topic starts at 1 again. Keep the {@link Topic} to avoid that.
         */
        long sequence();

        /**
         * Returns how many live members have acknowledged this message so far. The first call requests the
         * acknowledgements. A member acknowledges once it has received the message, and never if it gave it up. That does not
         * mean that a listener has run: one whose queue overflows gets {@link Topic#onLost} instead. Fails with {@link RejectedException} after the retention window. {@link Guarantee#BEST_EFFORT} messages
         * are not acknowledged.
         */
        CompletableFuture<Delivery> delivery();

        /** Like {@link #deliveredToAll(Duration)}, with a timeout of 30 seconds. */
        default CompletableFuture<Delivery> deliveredToAll() {
            return deliveredToAll(Duration.ofSeconds(30));
        }

        /**
         * Returns a future that completes when every member that this node considers live has acknowledged this message.
         * A node with seeds must first contact another member.
         *
         * @param timeout after which it fails with a {@link ClusterTimeoutException} that names the missing members, as
         *     it does if the message expires meanwhile. Otherwise it fails like {@link #delivery}
         */
        CompletableFuture<Delivery> deliveredToAll(Duration timeout);
    }

    /** Returns the topic's name. */
    String name();

    /** Returns the options that the topic was opened with. */
    TopicOptions options();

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
    CompletableFuture<Publication> publish(T value);

    /**
     * Like {@link #publish(Object)}, with {@linkplain Message#headers headers}.
     *
     * @param headers 8 KiB together, in UTF-8 and with up to 4 more bytes each. Names are case-sensitive and not empty
     * @throws IllegalArgumentException also if the headers are invalid or too large
     */
    CompletableFuture<Publication> publish(T value, Map<String, String> headers);

    /**
     * Adds a listener for all future messages on this topic, each delivered once. Messages wait for it in its own
     * queue; see {@link Grapevine.Builder#heapBytes}. When that is half full, the topic's {@link Guarantee#RELIABLE} and
     * {@link Guarantee#FIFO} publishers on all members wait for it. If it has not caught up after 10 seconds they go on,
     * and messages that do not fit are dropped and reported to {@link #onLost}. A message that cannot be decoded is
     * skipped, and reported to {@link Grapevine#onDecodingFailure}.
     *
     * <p>To get the retained messages too, add the listener in {@link Grapevine.Builder#start(Consumer)}.
     */
    Subscription onMessage(Consumer<? super Message<T>> listener);

    /**
     * Adds a listener for messages that a subscriber on this node will never get: no member retains them any longer, or
     * that subscriber's queue was full. If this listener itself falls more than 1,024 reports behind, the further
     * ranges of each publisher are joined into one, which may include messages that were delivered.
     */
    Subscription onLost(Consumer<? super Loss> listener);
}
