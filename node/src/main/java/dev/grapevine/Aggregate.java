package dev.grapevine;

import dev.grapevine.aggregate.AggregateCommand;
import dev.grapevine.aggregate.AggregateCompleted;
import dev.grapevine.aggregate.Aggregator;
import dev.grapevine.core.AggregateResult;
import dev.grapevine.runtime.Driver;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Cluster-wide statistics over one number per node: sum, mean, min, max and quantiles. Computed by gossip-based
 * averaging, without a coordinator: each node averages with one random peer every 500 ms, and every node gets a new
 * result every 15 seconds.
 * <pre>{@code
 * node.aggregate("load").contribute(0.7);
 * node.aggregate("load").onResult(load -> System.out.println(load.mean() + " of " + load.count()));
 * }</pre>
 */
public final class Aggregate {
    private final String name;
    private final Driver driver;
    private final ListenerRegistry listeners;

    Aggregate(String name, Driver driver, ListenerRegistry listeners) {
        Aggregator.checkName(name);
        this.name = name;
        this.driver = driver;
        this.listeners = listeners;
    }

    /** Returns the name of this aggregate. */
    public String name() {
        return name;
    }

    /**
     * Sets this node's value. It is reflected in the second result from now at the latest.
     *
     * @param value finite, and at most 1e300 in magnitude
     */
    public CompletableFuture<Void> contribute(double value) {
        Aggregator.checkValue(value);
        return driver.command(new AggregateCommand.Contribute(name, value)).thenAccept(result -> {});
    }

    /** Removes this node's value. */
    public CompletableFuture<Void> withdraw() {
        return driver.command(new AggregateCommand.Withdraw(name)).thenAccept(result -> {});
    }

    /**
     * Returns the latest result. Until the first epoch completes, this is an intermediate result with {@code epoch} 1
     * and few {@code cycles}. Fails with {@link RejectedException} if this node knows of no contribution.
     */
    public CompletableFuture<AggregateResult> read() {
        return driver.command(new AggregateCommand.Read(name), AggregateResult.class::cast);
    }

    /** Adds a listener for the results, one per epoch. If it falls far behind, it skips to the latest. */
    public Subscription onResult(Consumer<? super AggregateResult> listener) {
        Objects.requireNonNull(listener, "listener must not be null");
        return listeners.addCoalescing(
                Coalescing.newest(AggregateCompleted.class, completed -> name),
                completed -> completed.result().name().equals(name),
                completed -> listener.accept(completed.result()));
    }
}
