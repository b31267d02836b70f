package dev.grapevine;

import dev.grapevine.state.Namespaces;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.StateEvent.Changed;
import dev.grapevine.state.StateKey;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;

/**
 * A replicated counter that any node may increment or decrement (a PN-counter CRDT). Each change counts exactly once.
 * <pre>{@code
 * node.state().counter("requests").add(1);
 * }</pre>
 */
public final class PNCounter {
    private final Replica replica;
    private final String name;
    private final StateKey key; // by which increments are coalesced

    PNCounter(Replica replica, String name) {
        this.replica = replica;
        this.key = StateKey.shared(Namespaces.counter(name), "");
        this.name = name;
    }

    /** Returns the sum of all changes on the local replica. One that arrives during the call counts once or not at all. */
    public long value() {
        return replica.counterValue(name, key);
    }

    /**
     * Adds to the counter.
     *
     * @param delta positive or negative, at most 2^40 in magnitude
     */
    public CompletableFuture<WriteResult> add(long delta) {
        return replica.update(key, new StateCommand.Increment(name, delta));
    }

    /**
     * Adds a change that {@linkplain ReplicatedState expires}. It shares the deadline of the counter's earlier changes if that is within
     * {@code timeToLive}. So a counter that is always changed this way counts in fixed windows, and takes no space after the last.
     * Changes without a time to live stay.
     *
     * @param delta positive or negative, at most 2^40 in magnitude
     * @throws IllegalArgumentException if {@code timeToLive} is not positive, or more than 1000 years
     */
    public CompletableFuture<WriteResult> add(long delta, Duration timeToLive) {
        return replica.update(key, new StateCommand.Increment(name, delta, Replica.toMillis(timeToLive)));
    }

    /**
     * Deletes the counter, which is then 0 and takes no space. The changes on the local replica never count again. Those that a member
     * makes after it has the delete count. A concurrent one may be deleted too.
     */
    public CompletableFuture<WriteResult> delete() {
        return replica.update(key, new StateCommand.DeleteCounter(name));
    }

    /** Adds a listener for the value. Rapid changes may be coalesced. */
    public Subscription onChange(LongConsumer listener) {
        Objects.requireNonNull(listener, "listener must not be null");
        AtomicLong last = new AtomicLong(value());
        String namespace = Namespaces.counter(name);
        Coalescing<Changed> all = Coalescing.newest(Changed.class, change -> namespace);
        return replica.listeners()
                .addCoalescing(all, change -> change.key().namespace().equals(namespace), change -> {
                    long now = value();
                    if (last.getAndSet(now) != now) listener.accept(now);
                });
    }
}
