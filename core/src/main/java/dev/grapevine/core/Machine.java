package dev.grapevine.core;

/**
 * A protocol as a state machine: inputs go in and effects come out. A machine has no socket, thread, clock, logger or
 * random source of its own. So the same code runs on real sockets, in simulated time, and in the replay of a recording.
 *
 * <p>A driver calls {@link #handle} from one thread at a time and then performs the effects in order. It must send an
 * {@link Input.Tick} once {@link #nextDeadlineNanos()} has passed. The first deadline of a new machine is {@code 0}, so
 * the first tick starts it.
 */
public interface Machine {
    /**
     * Handles one input and appends the resulting effects. Never blocks, and leaves the machine consistent. Malformed
     * input from a peer neither changes state nor throws.
     *
     * @param nowNanos monotonic time since this machine was started, {@code >= 0}
     * @throws IllegalArgumentException if a command's arguments exceed their documented limits
     */
    void handle(Input input, long nowNanos, Effects effects);

    /** Returns when the driver must send the next {@link Input.Tick}; {@link Long#MAX_VALUE} if nothing is pending. */
    long nextDeadlineNanos();
}
