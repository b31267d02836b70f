package dev.grapevine.topic;

import dev.grapevine.core.Command;
import dev.grapevine.core.Guarantee;
import dev.grapevine.transfer.Content;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The application's commands about topics. */
public sealed interface TopicCommand extends Command {
    /**
     * Publishes a message. Completes with {@link Published} once flow control has admitted it; rejected if the publish
     * queue is full.
     *
     * @param retentionMillis how long members retain it for repair; ignored for best effort
     * @param large the same bytes with their chunk hashes, above {@link TopicMessage#MAX_BYTES}
     */
    record Publish(
            String topic,
            Guarantee guarantee,
            int retentionMillis,
            byte[] bytes,
            @Nullable Content large) implements TopicCommand {
        /** Hashes the bytes of a large message, on the caller's thread. */
        public Publish(String topic, Guarantee guarantee, int retentionMillis, byte[] bytes) {
            this(
                    topic,
                    guarantee,
                    retentionMillis,
                    bytes,
                    bytes.length > TopicMessage.MAX_BYTES ? Content.of(bytes) : null);
        }
    }

    /** Identifies a published message on every node. */
    record Published(PublisherId publisher, long sequence) {}

    /**
     * Counts the members that have one of this node's messages. Completes immediately with a {@link Delivery} and asks
     * the members for reports, which a later call includes. Rejected if the message is no longer retained.
     */
    record CountDeliveries(PublisherId publisher, long sequence) implements TopicCommand {}

    /**
     * How many members have a message.
     *
     * @param members current number of live members, including this node
     * @param missing the names of those that have not reported it
     * @param isJoining whether this node has yet to learn of the other members
     */
    record Delivery(long sequence, int members, List<String> missing, boolean isJoining) {}
}
