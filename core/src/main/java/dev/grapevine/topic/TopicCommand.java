package dev.grapevine.topic;

import dev.grapevine.core.Command;
import dev.grapevine.core.Guarantee;
import dev.grapevine.transfer.Content;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The application's commands about topics. */
public sealed interface TopicCommand extends Command {
    /**
     * Publishes a batch. Completes with {@link Published} once flow control has admitted it; the caller limits how many
     * wait.
     *
     * @param retentionMillis how long members retain it for repair; ignored for best effort
     * @param firstSequence 0 for the next one. Otherwise the caller has numbered and accepted the messages on {@link
     *     Published#creditBytes credit}, so they are sent at once and never rejected
     * @param large a single message above {@link TopicMessage#MAX_BYTES} with its chunk hashes
     */
    record Publish(
            String topic,
            Guarantee guarantee,
            int retentionMillis,
            long firstSequence,
            Messages messages,
            @Nullable Content large)
            implements TopicCommand {
        /** Publishes one message. Hashes a large one, on the caller's thread. */
        public Publish(String topic, Guarantee guarantee, int retentionMillis, byte[] bytes) {
            this(
                    topic,
                    guarantee,
                    retentionMillis,
                    0,
                    Messages.of(bytes),
                    bytes.length > TopicMessage.MAX_BYTES ? Content.of(bytes) : null);
        }

        /** Returns whether the caller has already accepted the messages. */
        public boolean isOnCredit() {
            return firstSequence != 0;
        }
    }

    /**
     * Identifies a published batch on every node.
     *
     * @param creditBytes how much more the caller may accept on this topic without asking, {@code >= 0}
     */
    record Published(PublisherId publisher, Position end, long creditBytes) {}

    /**
     * Makes the reliable publishers of a topic wait, because a subscriber's queue is filling. Ends with {@link Resume},
     * or after {@link TopicProtocol#CUT_OFF_NANOS}.
     *
     * @param subscriber unique in this process
     */
    record Pause(long subscriber, String topic) implements TopicCommand {}

    /** Ends a subscriber's {@link Pause}. */
    record Resume(long subscriber) implements TopicCommand {}

    /**
     * Counts the members that have one of this node's batches. Completes immediately with a {@link Delivery} and asks
     * the members for reports, which a later call includes. Rejected if the batch is no longer retained.
     */
    record CountDeliveries(PublisherId publisher, long number) implements TopicCommand {}

    /**
     * How many members have a batch.
     *
     * @param members current number of live members, including this node
     * @param missing the names of those that have not reported it
     * @param isJoining whether this node has yet to learn of the other members
     */
    record Delivery(int members, List<String> missing, boolean isJoining) {}
}
