package dev.grapevine.topic;

import dev.grapevine.core.Address;
import dev.grapevine.core.Event;

/** Events on topics. */
public sealed interface TopicEvent extends Event {
    /**
     * A message arrived. Each is delivered once, including this node's own.
     *
     * @param sequence number among the publisher's messages, from 1
     * @param bytes do not change them
     * @param from the member that sent it; this node's own address if it published the message
     * @param hops members that passed it on, 0 at its publisher
     * @param atNanos when it was delivered, nanoseconds since this node started
     */
    record Delivered(PublisherId publisher, long sequence, byte[] bytes, Address from, int hops, long atNanos)
            implements TopicEvent {}

    /** Messages {@code first..last} will not arrive, since no member stores them any more. */
    record Lost(PublisherId publisher, long first, long last) implements TopicEvent {}

    /**
     * This node was away for so long that the others no longer know which messages it missed.
     *
     * @param outageNanos for how long, approximately
     */
    record Missed(long outageNanos) implements TopicEvent {}
}
