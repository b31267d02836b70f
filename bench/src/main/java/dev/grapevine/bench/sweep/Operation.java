package dev.grapevine.bench.sweep;

import java.util.Locale;

/** What the first member does, and when it counts. */
enum Operation {
    /** Puts without waiting for each; they count once a later write has reached all. */
    PUT,
    /** Puts, and waits for a quorum. */
    QUORUM,
    /** Increments and waits locally; counted as puts are. Each key is a counter. */
    COUNTER,
    /** Publishes to FIFO topics; a message counts once all subscribers have it. */
    PUBLISH,
    /** Waits for an echo from another member. */
    RPC;

    /** Returns whether a data directory stores what it does. */
    boolean isPersisted() {
        return this == PUT || this == QUORUM || this == COUNTER;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
