package dev.grapevine.runtime;

/** Handles a selection key or a timer. Called on the event loop. */
interface Ready {
    /** The channel is ready for the {@link java.nio.channels.SelectionKey} operations in {@code operations}. */
    void ready(int operations);

    /** The deadline has passed. */
    void due(long nowNanos);
}
