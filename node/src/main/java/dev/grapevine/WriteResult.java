package dev.grapevine;

import dev.grapevine.runtime.Driver;
import dev.grapevine.state.ReplicationProgress;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.StateKey;
import java.util.concurrent.CompletableFuture;

/** A write that was applied to the local replica. It replicates asynchronously; use this object to wait for that. */
public final class WriteResult {
    private final dev.grapevine.state.LocalWrite update;
    private final Driver driver;

    WriteResult(dev.grapevine.state.LocalWrite update, Driver driver) {
        this.update = update;
        this.driver = driver;
    }

    /**
     * Returns a future that completes when every live member has this write or one that supersedes it. Members that
     * join meanwhile are included, and those that leave or fail are not; see {@link ReplicationResult#viewChanged}. A member counts
     * only once it also has all of this node's earlier writes of the same kind (shared collections, or node state),
     * including large values.
     */
    public CompletableFuture<ReplicationResult> replicatedToAll() {
        return whenReplicated(-1);
    }

    /**
     * Returns a future that completes when a majority of all known members, including failed ones, has this write. A
     * node with seeds must first contact another member. Reaped members do not count; see {@link
     * Grapevine.Builder#reapFailedAfter}.
     */
    public CompletableFuture<ReplicationResult> replicatedToQuorum() {
        return whenReplicated(0);
    }

    /**
     * Returns a future that completes when {@code members} live members have this write.
     *
     * @param members including this node, {@code >= 1}; the future fails if the cluster has fewer
     */
    public CompletableFuture<ReplicationResult> replicatedTo(int members) {
        if (members < 1) throw new IllegalArgumentException("members must be at least 1: " + members);
        return whenReplicated(members);
    }

    private CompletableFuture<ReplicationResult> whenReplicated(int members) {
        return driver.command(new StateCommand.AwaitReplication(update, members), result -> {
            ReplicationProgress status = (ReplicationProgress) result;
            return new ReplicationResult(status.members(), status.replicas(), status.viewChanged());
        });
    }

    /** Returns the key and version of the write. */
    @Override
    public String toString() {
        StateKey key = update.key();
        String collection = key.isShared() ? key.namespace().substring(1) : key.owner(); // without the type prefix
        return collection + "/" + key.name() + ":" + update.version();
    }
}
