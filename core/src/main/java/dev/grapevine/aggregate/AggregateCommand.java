package dev.grapevine.aggregate;

import dev.grapevine.core.Command;

/** The application's commands about aggregates. */
public sealed interface AggregateCommand extends Command {
    /**
     * Sets this node's value from the next epoch on; a new aggregate starts at once. Completes with {@code true}.
     *
     * @param name 1 to 64 bytes of UTF-8
     * @param value a finite number
     */
    record Contribute(String name, double value) implements AggregateCommand {}

    /** Removes this node's value from the next epoch on. Completes with {@code true}. */
    record Withdraw(String name) implements AggregateCommand {}

    /**
     * Completes with the {@link dev.grapevine.core.AggregateResult} of the last epoch, or of the current one if there is
     * none; rejected if no node has a value of that name.
     */
    record Read(String name) implements AggregateCommand {}
}
