package dev.grapevine.transport;

/** The IP protocols that a node uses. Members with different modes can share a cluster. */
public enum TransportMode {
    /** UDP for small messages and TCP for large ones; either replaces the other where that is blocked. */
    AUTO,
    /** TCP only. The node opens no UDP socket. */
    TCP
}
