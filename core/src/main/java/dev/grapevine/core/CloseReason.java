package dev.grapevine.core;

/** Why a stream closed. */
public enum CloseReason {
    /** This node closed it. */
    LOCAL,
    /** The peer closed it normally. */
    REMOTE,
    /** Nothing listens on the peer's port (TCP RST to our SYN). */
    REFUSED,
    /** The network reports that there is no route to the peer. */
    UNREACHABLE,
    /** The connect timeout or the driver's idle timeout expired. */
    TIMED_OUT,
    /** The connection was reset. */
    RESET,
    /** The driver reached its limit of streams or buffered bytes. */
    OVERLOADED
}
