package dev.grapevine;

import dev.grapevine.core.AggregateResult;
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
public interface Aggregate {
    /** Returns the name of this aggregate. */
    String name();

    /**
     * Sets this node's value. It is reflected in this node's second result from now at the latest. Another node may get
     * one more result before that one, since an epoch does not end on all nodes at the same moment.
     *
     * @param value finite, and at most 1e300 in magnitude
     */
    CompletableFuture<Void> contribute(double value);

    /** Removes this node's value. */
    CompletableFuture<Void> withdraw();

    /**
     * Returns the latest result. Until there is one, this is an intermediate result of the present epoch, with few
     * {@code cycles}. Fails with {@link RejectedException} if this node knows of no contribution.
     */
    CompletableFuture<AggregateResult> read();

    /** Adds a listener for the results, one per epoch. If it falls far behind, it skips to the latest. */
    Subscription onResult(Consumer<? super AggregateResult> listener);
}
