package dev.grapevine;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Eventually consistent state that is fully replicated to every member: CRDTs that any node may write, and per-node
 * state that only its owner writes. Reads and writes are local and stay available during a partition; replicas converge
 * by anti-entropy. A collection exists as soon as it is named.
 *
 * <pre>{@code
 * node.state().lwwMap("config").put("mode", "blue").join().replicatedToAll().join();
 * }</pre>
 */
public final class ReplicatedState {
    private final Replica replica;
    private final @Nullable NodeStore store;

    ReplicatedState(Replica replica, @Nullable NodeStore store) {
        this.replica = replica;
        this.store = store;
    }

    /** Returns the per-node state. Each node writes only its own. */
    public NodeState nodeState() {
        return new NodeState(replica);
    }

    /** Returns the last-writer-wins map with this name. */
    public LwwMap lwwMap(String name) {
        return new LwwMap(replica, name);
    }

    /** Returns the map with this name that keeps concurrent writes as siblings. */
    public MultiValueMap multiValueMap(String name) {
        return new MultiValueMap(replica, name);
    }

    /** Returns the PN-counter with this name. */
    public PNCounter counter(String name) {
        return new PNCounter(replica, name);
    }

    /** Returns the observed-remove set with this name. */
    public ORSet set(String name) {
        return new ORSet(replica, name);
    }

    /** Returns the convergence and size of this node's replica. */
    public ReplicationStatus status() {
        return new ReplicationStatus(replica);
    }

    /**
     * Fsyncs all writes whose futures have completed to the {@link Grapevine.Builder#dataDirectory data directory}.
     *
     * @return fails on a disk error, or with {@link IllegalStateException} if the node has no data directory
     */
    public CompletableFuture<Void> flush() {
        if (store == null)
            return CompletableFuture.failedFuture(
                    new IllegalStateException("cannot flush: " + replica.owner() + " has no dataDirectory"));
        return replica.driver().adopt(store.flush());
    }
}
