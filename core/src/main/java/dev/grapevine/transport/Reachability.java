package dev.grapevine.transport;

/** What is known about UDP or TCP between this node and a peer. */
public enum Reachability {
    /** Not tested recently, or not used by this node. */
    UNKNOWN,
    /** The peer has answered over it. */
    WORKS,
    /** Repeated attempts got no answer. */
    BLOCKED
}
