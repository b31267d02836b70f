package dev.grapevine.sim;

/** Why a datagram did not arrive. */
public enum DropReason {
    /** The link lost the datagram. */
    LOSS,
    /** A partition or another cut stopped the datagram. */
    PARTITION,
    /** The datagram was larger than the link carries. */
    TOO_LARGE,
    /** No host has the address. */
    NO_SUCH_HOST,
    /** The host exists but runs no machine. */
    NO_LISTENER,
    /** The sender's queue was full: it sent more than its bandwidth carries. */
    SENDER_QUEUE_FULL,
    /** The receiver was paused or slow for so long that its buffer was full. */
    RECEIVE_BUFFER_FULL
}
