package dev.grapevine;

import dev.grapevine.aggregate.AggregateCommand;
import dev.grapevine.aggregate.AggregateCompleted;
import dev.grapevine.core.AggregateResult;
import dev.grapevine.core.RejectedException;
import dev.grapevine.runtime.Driver;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Statistics over a number that each node may have: sum, mean, extremes and quantiles. No node collects the values.
 * Each node averages with one random peer every half second, so that all nodes know the result every fifteen seconds.
 *
 * <pre>{@code
 * node.aggregate("load").contribute(0.7);
 * node.aggregate("load").onResult(load -> System.out.println(load.mean() + " of " + load.count()));
 * }</pre>
 */
public final class Aggregate {
    private final String name;
    private final Driver driver;
    private final Listeners listeners;

    Aggregate(String name, Driver driver, Listeners listeners) {
        this.name = name;
        this.driver = driver;
        this.listeners = listeners;
    }

    /** The name of this aggregate. */
    public String name() {
        return name;
    }

    /**
     * Sets this node's value. A new value appears within two results, a changed one in the second.
     *
     * @param value finite
     */
    public CompletableFuture<Void> contribute(double value) {
        return driver.command(new AggregateCommand.Contribute(name, value)).thenAccept(done -> {});
    }

    /** Removes this node's value. */
    public CompletableFuture<Void> withdraw() {
        return driver.command(new AggregateCommand.Withdraw(name)).thenAccept(done -> {});
    }

    /**
     * The last result. Before the first one is complete, an intermediate result with {@code epoch} 1 and few {@code
     * cycles}. Fails with {@link RejectedException} if this node knows of no value.
     */
    public CompletableFuture<AggregateResult> read() {
        return driver.command(new AggregateCommand.Read(name), AggregateResult.class::cast);
    }

    /** Adds a listener for the results, one per epoch. */
    public Subscription onResult(Consumer<? super AggregateResult> listener) {
        return listeners.add(event -> {
            if (event instanceof AggregateCompleted(AggregateResult result)
                    && result.name().equals(name)) listener.accept(result);
        });
    }
}
