package dev.grapevine.runtime;

/** Handles a selection key, a timer or both. Called on the event loop. */
interface LoopHandler {
    /** The channel is ready for the {@link java.nio.channels.SelectionKey} operations in {@code operations}. */
    default void onReady(int operations) {}

    /** The deadline has passed. */
    default void onDeadline(long nowNanos) {}
}
