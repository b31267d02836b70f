package dev.grapevine.runtime;

/** Handles a selection key or a timer. Called on the event loop. */
interface LoopHandler {
    /** The channel is ready for the {@link java.nio.channels.SelectionKey} operations in {@code operations}. */
    void onReady(int operations);

    /** The deadline has passed. */
    void onDeadline(long nowNanos);
}
