package dev.grapevine.topic;

import dev.grapevine.core.Command;
import dev.grapevine.core.Guarantee;
import java.util.List;

/** The application's commands about topics. */
public sealed interface TopicCommand extends Command {
    /**
     * Publishes a batch. Completes with {@link Published} once flow control has admitted it; the caller limits how many
     * wait.
     *
     * @param retentionMillis how long members retain it for repair; ignored for best effort
     * @param runs one, or on credit as many as fit {@link Messages#MAX_BATCH_BYTES}
     * @param isOnCredit whether the caller has accepted the messages on {@link Published#creditBytes credit}, so that they are
     *     sent at once and never rejected
     */
    record Publish(Guarantee guarantee, int retentionMillis, List<Run> runs, boolean isOnCredit)
            implements TopicCommand {
        /** Publishes one message, with the topic's next sequence number. */
        public Publish(String topic, Guarantee guarantee, int retentionMillis, byte[] bytes) {
            this(guarantee, retentionMillis, List.of(new Run(topic, 0, Messages.of(bytes))), false);
        }
    }

    /** Replaces the topics that this node gets {@link TopicEvent}s for. At first it gets all. */
    record Subscribe(TopicFilter topics) implements TopicCommand {}

    /**
     * Identifies a published batch on every node.
     *
     * @param creditBytes how much more the caller may accept with these options without asking, {@code >= 0}
     * @param paused the hash of each topic that the credit is not valid for
     */
    record Published(PublisherId publisher, Position end, long creditBytes, List<Long> paused) {}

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
     * the members for reports, which a later call includes. Rejected if the batch has expired.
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
