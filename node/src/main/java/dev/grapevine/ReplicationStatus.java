package dev.grapevine;

import dev.grapevine.core.Convergence;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.StateEvent;
import java.util.Objects;
import java.util.function.Consumer;

/** Reports on state replication at this node. */
public final class ReplicationStatus {
    private final Replica replica;

    ReplicationStatus(Replica replica) {
        this.replica = replica;
    }

    /**
     * Returns how many members are known to have all of this node's writes. Each call enables tracking for the next
     * minute. The first result covers only writes that a caller waited for; after a few gossip rounds it covers all
     * writes.
     */
    public Convergence convergence() {
        startTracking();
        return replica.driver().read(replica.machine()::convergence);
    }

    /** Adds a listener for changes of {@link #convergence}. */
    public Subscription onConvergence(Consumer<? super Convergence> listener) {
        Objects.requireNonNull(listener, "listener must not be null");
        Subscription subscription = replica.listeners()
                .addCoalescing(
                        Coalescing.newest(StateEvent.class, StateEvent::getClass),
                        event -> event instanceof StateEvent.Changed || event instanceof StateEvent.ConvergenceChanged,
                        event -> {
                            if (event instanceof StateEvent.Changed) startTracking(); // tracking stops after a minute
                            if (event instanceof StateEvent.ConvergenceChanged(Convergence now)) listener.accept(now);
                        });
        startTracking();
        return subscription;
    }

    private void startTracking() {
        replica.driver().command(new StateCommand.TrackConvergence());
    }

    /** Returns a hash of the visible state. It is equal on nodes that have converged. */
    public long digest() {
        return replica.driver().read(replica.store()::valuesHash);
    }

    /** Returns the number of keys with a value. */
    public int size() {
        return replica.size();
    }

    /** Returns about how much memory all collections and node state take, without services and other control data. */
    public long usedBytes() {
        return replica.machine().quotas().usedBytes();
    }

    /**
     * Returns about how much memory the collections with this name take: for each value its size, the length of its key and 128
     * bytes, and 160 more if it expires. A write counts once it is applied, shortly after its future completes.
     */
    public long usedBytes(String collection) {
        return replica.machine().quotas().usedBytes(collection);
    }

    /**
     * Returns the limit of {@link #usedBytes()}: a quarter of the smallest heap among the members, between 16 and 256 MiB. A
     * member with a smaller heap than this node counts once a sixteenth of its limit is used.
     */
    public long limitBytes() {
        return replica.machine().quotas().limitBytes();
    }

    /** Returns the number of tombstones kept because some member may not have seen them yet. */
    public int tombstones() {
        return replica.driver().read(replica.store()::tombstones);
    }

    /** Returns the total bytes sent for state replication. */
    public long sentBytes() {
        return replica.driver().read(replica.machine()::sentBytes);
    }
}
