package dev.grapevine.node.aggregate;

import dev.grapevine.Aggregate;
import dev.grapevine.Subscription;
import dev.grapevine.aggregate.AggregateCommand;
import dev.grapevine.aggregate.AggregateCompleted;
import dev.grapevine.aggregate.Aggregator;
import dev.grapevine.core.AggregateResult;
import dev.grapevine.node.listeners.Coalescing;
import dev.grapevine.node.listeners.ListenerRegistry;
import dev.grapevine.runtime.Driver;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Turns the calls of an aggregate into commands. */
public record LocalAggregate(String name, Driver driver, ListenerRegistry listeners) implements Aggregate {
    public LocalAggregate {
        Aggregator.checkName(name);
    }

    @Override
    public CompletableFuture<Void> contribute(double value) {
        Aggregator.checkValue(value);
        return driver.perform(new AggregateCommand.Contribute(name, value));
    }

    @Override
    public CompletableFuture<Void> withdraw() {
        return driver.perform(new AggregateCommand.Withdraw(name));
    }

    @Override
    public CompletableFuture<AggregateResult> read() {
        return driver.command(new AggregateCommand.Read(name), AggregateResult.class::cast);
    }

    @Override
    public Subscription onResult(Consumer<? super AggregateResult> listener) {
        Objects.requireNonNull(listener, "listener must not be null");
        return listeners.addCoalescing(
                Coalescing.newest(AggregateCompleted.class, completed -> name),
                completed -> completed.result().name().equals(name),
                completed -> listener.accept(completed.result()));
    }
}
