package dev.grapevine.membership;

/** The result of a probe. */
public enum ProbeResult {
    /** The member answered. */
    ACK,
    /** No answer arrived in time. */
    TIMEOUT,
    /** A relay reports that the member has not answered it either. The relay works, and so does our path to it. */
    NACK,
    /** The host is up, but nothing listens on that port. */
    REFUSED,
    /** The network reports that there is no route. */
    UNREACHABLE,
    /** The connection broke before the answer. */
    RESET,
    /** The host accepted the connection, but the process did not answer in time. So it is busy or stopped, not gone. */
    BUSY
}
