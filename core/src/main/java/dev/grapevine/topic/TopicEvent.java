package dev.grapevine.topic;

import dev.grapevine.core.Address;
import dev.grapevine.core.Event;

/** Events on topics. */
public sealed interface TopicEvent extends Event {
    /**
     * A batch of messages arrived. Each is delivered once, including this node's own.
     *
     * @param firstSequence of the first message, within the publisher's messages
     * @param from the member that sent it; this node's own address for a local batch
     * @param hops how often it was forwarded; 0 at its publisher
     * @param atNanos delivery time on this node's monotonic clock
     */
    record Delivered(PublisherId publisher, long firstSequence, Messages messages, Address from, int hops, long atNanos)
            implements TopicEvent {
        /** Returns the sequence number of the last message. */
        public long lastSequence() {
            return firstSequence + messages.count() - 1;
        }
    }

    /** A member has held a publisher back for too long. Until it catches up, it may lose messages. */
    record CutOff(PublisherId publisher, Address member) implements TopicEvent {}

    /** Messages {@code first..last} will not arrive, because no member retains them any more. */
    record Lost(PublisherId publisher, long first, long last) implements TopicEvent {}

    /**
     * This node was unreachable for so long that its peers no longer know which messages it missed.
     *
     * @param outageNanos the approximate length of the outage
     */
    record Missed(long outageNanos) implements TopicEvent {}
}
