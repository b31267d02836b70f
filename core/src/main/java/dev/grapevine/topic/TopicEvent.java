package dev.grapevine.topic;

import dev.grapevine.core.Address;
import dev.grapevine.core.Event;
import java.util.List;

/** Events on topics. */
public sealed interface TopicEvent extends Event {
    /**
     * Messages arrived on a subscribed topic. Each is delivered once, including this node's own.
     *
     * @param firstSequence of the first message, per publisher and topic
     * @param from the member that sent it; this node's own address for a local batch
     * @param hops how often it was forwarded; 0 at its publisher
     * @param atNanos delivery time on this node's monotonic clock
     */
    record Delivered(
            PublisherId publisher,
            String topic,
            long firstSequence,
            Messages messages,
            Address from,
            int hops,
            long atNanos)
            implements TopicEvent {
        /** Returns the sequence number of the last message. */
        public long lastSequence() {
            return firstSequence + messages.count() - 1;
        }
    }

    /**
     * A batch arrived with topics that this node does not subscribe to. For tracing, like {@link Delivered}.
     *
     * @param headers see {@link Runs}
     */
    record Filtered(PublisherId publisher, byte[] headers, Address from, int hops, long atNanos) implements TopicEvent {
        /** Returns whether the batch has this message. */
        public boolean contains(String topic, long sequence) {
            for (Runs.Cursor run = Runs.cursor(headers); run.next(); )
                if (run.firstSequence() <= sequence
                        && sequence <= run.lastSequence()
                        && run.topic().equals(topic)) return true;
            return false;
        }
    }

    /** A member has held a publisher back for too long. Until it catches up, it may lose messages. */
    record CutOff(PublisherId publisher, Address member) implements TopicEvent {}

    /**
     * Messages {@code first..last} will not arrive, because no member retains them any more.
     *
     * @param publishedNanos when they had been published at the latest, on this node's monotonic clock
     */
    record Lost(PublisherId publisher, String topic, long first, long last, long publishedNanos)
            implements TopicEvent {}

    /**
     * So many messages will not arrive, and nobody has told this node their topics.
     *
     * @param publishedNanos as in {@link Lost}
     * @param topics a {@link TopicSummary} of those that the publisher had used by then
     * @param accounted topics whose later sequence numbers show that none of these messages is theirs
     */
    record LostOnUnknownTopics(
            PublisherId publisher, long count, long publishedNanos, long topics, List<String> accounted)
            implements TopicEvent {
        /** Returns whether some of the messages may belong to this topic. */
        public boolean mayConcern(String topic) {
            return TopicSummary.mayContain(topics, TopicFilter.bucket(topic)) && !accounted.contains(topic);
        }
    }

    /**
     * This node was unreachable for so long that its peers no longer know which messages it missed. Or there are so many
     * publishers that nodes forget them before they have compared their messages.
     *
     * @param outageNanos the approximate length of the outage
     */
    record Missed(long outageNanos) implements TopicEvent {}
}
