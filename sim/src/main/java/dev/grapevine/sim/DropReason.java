package dev.grapevine.sim;

/** The reason why a datagram was dropped. */
public enum DropReason {
    /** Random packet loss. */
    LOSS,
    /** A partition blocked the datagram. */
    PARTITION,
    /** The datagram exceeded the link's MTU. */
    TOO_LARGE,
    /** No host has the address. */
    NO_SUCH_HOST,
    /** The host exists but runs no machine. */
    NO_LISTENER,
    /** The sender exceeded its bandwidth and its queue overflowed. */
    SENDER_QUEUE_FULL,
    /** The receiver was paused or slow, and its socket buffer overflowed. */
    RECEIVE_BUFFER_FULL,
    /** The sender has no address of the destination's family. */
    NO_ROUTE,
    /** The datagram was sent to a translated port, and the NAT has no flow for its sender. */
    NO_NAT_FLOW
}
