package dev.grapevine;

import dev.grapevine.core.Convergence;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.StateEvent;
import dev.grapevine.state.StateStore;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The state of replication at this node. */
public final class State {
    private final Replica replica;
    private final Supplier<CompletableFuture<Void>> stored;

    State(Replica replica, Supplier<CompletableFuture<Void>> stored) {
        this.replica = replica;
        this.stored = stored;
    }

    /**
     * How many members are known to have all writes of this node. A call makes the node track this for the next minute.
     * The first result only covers updates that somebody waited for; after a few exchanges the results cover all.
     */
    public Convergence convergence() {
        follow();
        return replica.driver().read(() -> replica.machine().get().convergence());
    }

    /** Adds a listener for changes of {@link #convergence}. */
    public Subscription onConvergence(Consumer<? super Convergence> listener) {
        Subscription subscription = replica.listeners().add(event -> {
            if (event instanceof StateEvent.Changed) follow(); // tracking stops after a minute
            if (event instanceof StateEvent.ConvergenceChanged(Convergence now)) listener.accept(now);
        });
        follow();
        return subscription;
    }

    private void follow() {
        replica.driver().command(new StateCommand.TrackConvergence());
    }

    /** Equal on nodes that show the same facts and shared entries. */
    public long digest() {
        return replica.read(StateStore::contentHash);
    }

    /** Number of keys with a value. */
    public int size() {
        return replica.read(StateStore::size);
    }

    /** Number of removals that this node remembers because a member may not have seen them. */
    public int tombstones() {
        return replica.read(StateStore::tombstones);
    }

    /** Bytes sent for replicated state. */
    public long sentBytes() {
        return replica.driver().read(() -> replica.machine().get().sentBytes());
    }

    /**
     * Completes when all changes with an earlier answer are on disk, in the node's {@link Builder#directory directory}.
     * Fails if the disk fails, or with an {@link IllegalStateException} if the node has no directory.
     */
    public CompletableFuture<Void> stored() {
        return stored.get();
    }
}
