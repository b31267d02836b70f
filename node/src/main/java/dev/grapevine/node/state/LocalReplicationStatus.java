package dev.grapevine.node.state;

import dev.grapevine.ReplicationStatus;
import dev.grapevine.Subscription;
import dev.grapevine.core.Convergence;
import dev.grapevine.node.listeners.Coalescing;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.StateEvent;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Consumer;

/** Reads the size and the convergence of the {@link Replica}. */
record LocalReplicationStatus(Replica replica) implements ReplicationStatus {
    @Override
    public Convergence convergence() {
        startTracking();
        return replica.driver().read(replica.machine()::convergence);
    }

    @Override
    public Subscription onConvergence(Consumer<? super Convergence> listener) {
        Objects.requireNonNull(listener, "listener must not be null");
        Subscription subscription = replica.listeners()
                .addCoalescing(
                        Coalescing.newest(StateEvent.class, StateEvent::getClass),
                        event -> event instanceof StateEvent.Changed || event instanceof StateEvent.ConvergenceChanged,
                        event -> {
                            startTracking(); // tracking stops after a minute
                            if (event instanceof StateEvent.ConvergenceChanged(Convergence now)) listener.accept(now);
                        });
        startTracking();
        return subscription;
    }

    private void startTracking() {
        replica.driver().command(new StateCommand.TrackConvergence());
    }

    @Override
    public long digest() {
        return replica.driver().read(replica.store()::valuesHash);
    }

    @Override
    public int size() {
        return replica.size();
    }

    @Override
    public long usedBytes() {
        return replica.machine().quotas().usedBytes();
    }

    @Override
    public long usedBytes(String collection) {
        return replica.machine().quotas().usedBytes(collection);
    }

    @Override
    public long limitBytes() {
        return replica.machine().quotas().limitBytes();
    }

    @Override
    public int tombstones() {
        return replica.driver().read(replica.store()::tombstones);
    }

    @Override
    public Duration maxSeparation() {
        return Duration.ofMillis(
                replica.machine().maxSeparationMillis(replica.driver().epochMillis()));
    }

    @Override
    public long sentBytes() {
        return replica.driver().read(replica.machine()::sentBytes);
    }
}
