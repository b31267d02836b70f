package dev.grapevine.membership;

/** The result of a probe. */
public enum ProbeResult {
    /** The member acked. */
    ACK,
    /** No ack arrived in time. */
    TIMEOUT,
    /** A relay got no ack either. The relay itself is reachable. */
    NACK,
    /** The host is up, but nothing listens on that port. */
    REFUSED,
    /** The network reports that there is no route. */
    UNREACHABLE,
    /** The connection was reset before the ack. */
    RESET,
    /** The host accepted the connection, but the process did not ack in time. It is overloaded or stopped, not gone. */
    BUSY
}
