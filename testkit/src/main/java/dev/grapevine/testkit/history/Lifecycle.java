package dev.grapevine.testkit.history;

import dev.grapevine.Grapevine;
import java.util.List;

/** The facts about a process that whoever runs it records. */
public sealed interface Lifecycle {
    /** A call of {@link Grapevine#initialSync}. */
    record InitialSync(double timeout) implements Lifecycle, Call.Timed {}

    /**
     * The initial sync has completed.
     *
     * @param peers the other members that it lists as live
     */
    record Ready(List<String> peers) implements Lifecycle {}

    /** A call of {@link Grapevine#leave}. */
    record Leave(double timeout) implements Lifecycle, Call.Timed {}

    /** That call has returned what it could not hand over. */
    record Left(List<String> unconfirmed) implements Lifecycle {}

    /** The process has exited, or was killed. */
    record Ended() implements Lifecycle {}

    /** The process is paused or suspended. */
    record Frozen() implements Lifecycle {}

    /** The process runs again. */
    record Resumed() implements Lifecycle {}

    /** Its wall clock has jumped, between these epoch milliseconds. */
    record ClockJumped(long fromMillis, long toMillis) implements Lifecycle {}

    /** An operator has called {@link Grapevine#forceLeave} for members that have ended, since its sync waited for them. */
    record Unblocked(List<String> members) implements Lifecycle {}

    /**
     * What it takes after a night without load: the heap of its protocols, and the bytes that it sends per second.
     *
     * @param defectivePaths how many members its health names for faults of the network
     * @param hasWrongClock whether its wall clock has jumped and was not corrected
     */
    record Idle(boolean isLastNight, long heapBytes, long bytesPerSecond, int defectivePaths, boolean hasWrongClock)
            implements Lifecycle {}
}
