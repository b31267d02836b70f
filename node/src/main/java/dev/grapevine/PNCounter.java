package dev.grapevine;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;

/**
 * A replicated counter that any node may increment or decrement (a PN-counter CRDT). Each change counts exactly once.
 * <pre>{@code
 * node.state().counter("requests").add(1);
 * }</pre>
 *
 * <p>In the {@linkplain ReplicatedState costs} below, w is the number of processes that have changed this counter. Those that have
 * ended, and changes that were deleted or have expired, count until they are cleaned up in the background.
 */
public interface PNCounter {
    /**
     * Returns the sum of all changes on the local replica. One that arrives during the call counts once or not at all.
     * Cost: O(w).
     */
    long value();

    /**
     * Adds to the counter. Cost: O(w).
     *
     * @param delta positive or negative, at most 2^40 in magnitude
     */
    CompletableFuture<WriteResult> add(long delta);

    /**
     * Adds a change that {@linkplain ReplicatedState expires}. It shares the deadline of the counter's earlier changes if
     * that is within {@code timeToLive}. So a counter that is always changed this way counts in fixed windows, and takes no
     * space after the last. Changes without a time to live stay. Cost: O(w).
     *
     * @param delta positive or negative, at most 2^40 in magnitude
     * @throws IllegalArgumentException if {@code timeToLive} is not positive, or more than 1000 years
     */
    CompletableFuture<WriteResult> add(long delta, Duration timeToLive);

    /**
     * Deletes the counter, which is then 0 and takes no space. The changes on the local replica never count again. Those
     * that a member makes after it has the delete count. A concurrent one may be deleted too. Cost: O(w).
     */
    CompletableFuture<WriteResult> delete();

    /** Adds a listener for the value. Rapid changes may be coalesced. Cost: O(w). */
    Subscription onChange(LongConsumer listener);
}
