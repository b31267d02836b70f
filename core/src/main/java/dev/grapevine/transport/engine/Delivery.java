package dev.grapevine.transport.engine;

/** The service that a message needs. The transport decides how it travels. */
public enum Delivery {
    /**
     * For failure detection, whose replies are their own acks: never relayed or repeated, so that silence is evidence.
     * A reply takes the way of its request.
     */
    DIRECT,
    /** May be lost, duplicated or reordered, but takes a path that is known or being checked to work. */
    BEST_EFFORT,
    /** Arrives once and in order, unless {@link TransportHost#onSendFailed} follows. */
    RELIABLE
}
