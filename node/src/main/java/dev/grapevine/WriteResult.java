package dev.grapevine;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** A write that this node has accepted. It replicates asynchronously; use this object to wait for that. */
public interface WriteResult {
    /** Like {@link #replicatedToAll(Duration)}, with a timeout of 30 s. */
    default CompletableFuture<ReplicationResult> replicatedToAll() {
        return replicatedToAll(Duration.ofSeconds(30));
    }

    /**
     * Returns a future that completes when every live member has this write or one that supersedes it. Members that
     * join meanwhile are included, and those that leave or fail are not; see {@link ReplicationResult#viewChanged}. A
     * member counts only once it also has all of this node's earlier writes of the same kind (shared collections, or node
     * state).
     *
     * <p>It does not complete while half of the members or more have failed together (within 20 s of each other) and no others have taken their places,
     * because this node may then be in a minority partition. A node that has just started counts only the members that it
     * has met since; {@link #replicatedToQuorum(Duration)} also counts those in its data directory.
     *
     * @param timeout after which the future fails with a {@link ClusterTimeoutException}; the write keeps replicating
     */
    CompletableFuture<ReplicationResult> replicatedToAll(Duration timeout);

    /** Like {@link #replicatedToQuorum(Duration)}, with a timeout of 30 s. */
    default CompletableFuture<ReplicationResult> replicatedToQuorum() {
        return replicatedToQuorum(Duration.ofSeconds(30));
    }

    /**
     * Returns a future that completes when a majority of all known members, including failed ones, has this write. A
     * node with seeds must first contact another member. A failed member stops counting when another member takes its
     * address, or when it is reaped; see {@link Grapevine.Builder#reapFailedAfter} and {@link Grapevine#forceLeave}. After a
     * restart with a data directory, the earlier peers count too, until a majority without them has lasted for a minute.
     *
     * @param timeout after which the future fails with a {@link ClusterTimeoutException}; the write keeps replicating
     */
    CompletableFuture<ReplicationResult> replicatedToQuorum(Duration timeout);

    /** Like {@link #replicatedTo(int, Duration)}, with a timeout of 30 s. */
    default CompletableFuture<ReplicationResult> replicatedTo(int members) {
        return replicatedTo(members, Duration.ofSeconds(30));
    }

    /**
     * Returns a future that completes when {@code members} live members have this write.
     *
     * @param members including this node, {@code >= 1}; the future fails at once if fewer are live
     * @param timeout after which the future fails with a {@link ClusterTimeoutException}; the write keeps replicating
     */
    CompletableFuture<ReplicationResult> replicatedTo(int members, Duration timeout);

    /** Returns the collection and the key of the write. */
    @Override
    String toString();
}
