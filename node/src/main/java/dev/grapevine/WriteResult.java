package dev.grapevine;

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
import org.jspecify.annotations.Nullable;

/** A write that this node has accepted. It replicates asynchronously; use this object to wait for that. */
public final class WriteResult {
    private final @Nullable StateKey key; // null after a putAll of no keys
    private final CompletableFuture<List<LocalWrite>> applied; // writes whose replication implies that of this one
    private final Driver driver;

    WriteResult(@Nullable StateKey key, CompletableFuture<List<LocalWrite>> applied, Driver driver) {
        this.key = key;
        this.applied = applied;
        this.driver = driver;
    }

    /** Like {@link #replicatedToAll(Duration)}, with a timeout of 30 s. */
    public CompletableFuture<ReplicationResult> replicatedToAll() {
        return replicatedToAll(Waits.DEFAULT_TIMEOUT);
    }

    /**
     * Returns a future that completes when every live member has this write or one that supersedes it. Members that
     * join meanwhile are included, and those that leave or fail are not; see {@link ReplicationResult#viewChanged}. A
     * member counts only once it also has all of this node's earlier writes of the same kind (shared collections, or node
     * state).
     *
     * <p>It does not complete while half of the members or more have failed together (within 20 s of each other) and no others have taken their places,
     * because this node may then be in a minority partition.
     *
     * @param timeout after which the future fails with a {@link ClusterTimeoutException}; the write keeps replicating
     */
    public CompletableFuture<ReplicationResult> replicatedToAll(Duration timeout) {
        return whenReplicated(-1, timeout);
    }

    /** Like {@link #replicatedToQuorum(Duration)}, with a timeout of 30 s. */
    public CompletableFuture<ReplicationResult> replicatedToQuorum() {
        return replicatedToQuorum(Waits.DEFAULT_TIMEOUT);
    }

    /**
     * Returns a future that completes when a majority of all known members, including failed ones, has this write. A
     * node with seeds must first contact another member. A failed member stops counting when another member takes its
     * address, or when it is reaped; see {@link Grapevine.Builder#reapFailedAfter} and {@link Grapevine#forceLeave}.
     *
     * @param timeout after which the future fails with a {@link ClusterTimeoutException}; the write keeps replicating
     */
    public CompletableFuture<ReplicationResult> replicatedToQuorum(Duration timeout) {
        return whenReplicated(0, timeout);
    }

    /** Like {@link #replicatedTo(int, Duration)}, with a timeout of 30 s. */
    public CompletableFuture<ReplicationResult> replicatedTo(int members) {
        return replicatedTo(members, Waits.DEFAULT_TIMEOUT);
    }

    /**
     * Returns a future that completes when {@code members} live members have this write.
     *
     * @param members including this node, {@code >= 1}; the future fails at once if fewer are live
     * @param timeout after which the future fails with a {@link ClusterTimeoutException}; the write keeps replicating
     */
    public CompletableFuture<ReplicationResult> replicatedTo(int members, Duration timeout) {
        if (members < 1) throw new IllegalArgumentException("members must be at least 1: " + members);
        return whenReplicated(members, timeout);
    }

    private CompletableFuture<ReplicationResult> whenReplicated(int members, Duration timeout) {
        long timeoutNanos = Waits.toNanos(timeout);
        if (key == null) return CompletableFuture.completedFuture(new ReplicationResult(List.of(), 0, false));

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

    /** Returns the collection and the key of the write. */
    @Override
    public String toString() {
        if (key == null) return "no write";

        String collection = Namespaces.collectionOf(key);
        return Namespaces.isCounter(key.namespace()) ? collection : collection + "/" + key.name();
    }
}
