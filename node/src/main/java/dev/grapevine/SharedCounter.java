package dev.grapevine;

import dev.grapevine.state.CounterState;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.StateCommand;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;

/**
 * A counter that any node may change in both directions. Each change counts exactly once (a PN-counter).
 *
 * <pre>{@code
 * node.counter("requests").add(1);
 * }</pre>
 */
public final class SharedCounter {
    private final Replica replica;
    private final String name;

    SharedCounter(Replica replica, String name) {
        this.replica = replica;
        this.name = name;
    }

    /** The sum of all changes that this node knows. */
    public long value() {
        return replica.read(store -> CounterState.value(store, name));
    }

    /**
     * Changes the counter.
     *
     * @param by at most 2^40 in either direction
     */
    public CompletableFuture<Update> add(long by) {
        return replica.update(new StateCommand.Increment(name, by));
    }

    /** Adds a listener for the value. Changes in quick succession may arrive as one. */
    public Subscription listen(LongConsumer listener) {
        AtomicLong last = new AtomicLong(value());
        return replica.listen(Namespaces.counter(name), key -> true, change -> {
            long now = value();
            if (last.getAndSet(now) != now) listener.accept(now);
        });
    }
}
