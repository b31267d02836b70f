package dev.grapevine.topic;

import dev.grapevine.core.Command;
import dev.grapevine.core.Guarantee;
import dev.grapevine.transfer.Content;
import org.jspecify.annotations.Nullable;

/** The application's commands about topics. */
public sealed interface TopicCommand extends Command {
    /**
     * Publishes a message. Answered with {@link Published} once the message is on its way, perhaps after earlier ones;
     * refused if too many wait.
     *
     * @param retentionMillis how long members keep it for others; ignored for best effort
     * @param large the same bytes with their hashes, above {@link TopicMessage#MAX_BYTES}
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
     * Asks how many members have a message of this node. Answered at once with a {@link Delivery}, and the members are
     * asked to report, so that a later answer counts them. Refused if this node no longer stores the message.
     */
    record CountDeliveries(PublisherId publisher, long sequence) implements TopicCommand {}

    /**
     * How many members have a message.
     *
     * @param received members that have reported it, and this node
     * @param members present number of members
     */
    record Delivery(long sequence, int received, int members) {}
}
