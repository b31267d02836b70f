package dev.grapevine.node.state;

import dev.grapevine.ReplicationResult;
import dev.grapevine.WriteResult;
import dev.grapevine.node.tasks.Waits;
import dev.grapevine.runtime.Driver;
import dev.grapevine.state.LocalWrite;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.ReplicationProgress;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.StateKey;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;

/** Asks the machine to wait for the replication of one write. */
final class LocalWriteResult implements WriteResult {
    private final StateKey key;
    private final CompletableFuture<List<LocalWrite>> applied; // writes whose replication implies that of this one
    private final Driver driver;

    LocalWriteResult(StateKey key, CompletableFuture<List<LocalWrite>> applied, Driver driver) {
        this.key = key;
        this.applied = applied;
        this.driver = driver;
    }

    @Override
    public CompletableFuture<ReplicationResult> replicatedToAll(Duration timeout) {
        return whenReplicated(-1, timeout);
    }

    @Override
    public CompletableFuture<ReplicationResult> replicatedToQuorum(Duration timeout) {
        return whenReplicated(0, timeout);
    }

    @Override
    public CompletableFuture<ReplicationResult> replicatedTo(int members, Duration timeout) {
        if (members < 1) throw new IllegalArgumentException("members must be at least 1: " + members);
        return whenReplicated(members, timeout);
    }

    private CompletableFuture<ReplicationResult> whenReplicated(int members, Duration timeout) {
        long timeoutNanos = Waits.toNanos(timeout);
        var wait =
                new StateCommand.AwaitReplication(key, 0, 0, members, timeoutNanos); // it follows the write's command
        if (applied.state() == Future.State.SUCCESS)
            for (LocalWrite write : applied.resultNow())
                if (write.key().isShared() == key.isShared())
                    wait = new StateCommand.AwaitReplication(write, members, timeoutNanos);
        return driver.command(wait, result -> {
            Waits.throwIfTimedOut(result, "the replication of " + this, timeout);
            ReplicationProgress status = (ReplicationProgress) result;
            return new ReplicationResult(status.members(), status.replicas(), status.viewChanged());
        });
    }

    @Override
    public String toString() {
        String collection = Namespaces.collectionOf(key);
        return Namespaces.isCounter(key.namespace()) ? collection : collection + "/" + key.name();
    }
}
