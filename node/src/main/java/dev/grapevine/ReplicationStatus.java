package dev.grapevine;

import dev.grapevine.core.Convergence;
import java.time.Duration;
import java.util.function.Consumer;

/** Reports on state replication at this node. */
public interface ReplicationStatus {
    /**
     * Returns how many members are known to have all of this node's writes. Each call enables tracking for the next
     * minute. The first result covers only writes that a caller waited for; after a few gossip rounds it covers all
     * writes.
     */
    Convergence convergence();

    /** Adds a listener for changes of {@link #convergence}. */
    Subscription onConvergence(Consumer<? super Convergence> listener);

    /** Returns a hash of the visible state. It is equal on nodes that have converged. */
    long digest();

    /** Returns the number of keys with a value. */
    int size();

    /** Returns about how much memory all collections and node state take, without services and other control data. */
    long usedBytes();

    /**
     * Returns about how much memory the collections with this name take: for each value its size, the length of its key and 128
     * bytes, and 32 more if it expires. A write counts once it is applied, shortly after its future completes.
     */
    long usedBytes(String collection);

    /**
     * Returns the limit of {@link #usedBytes()}: a quarter of the smallest heap among the members, between 16 and 256 MiB. A
     * member with a smaller heap than this node counts once a sixteenth of its limit is used.
     */
    long limitBytes();

    /** Returns the number of tombstones kept because some member may not have seen them yet. */
    int tombstones();

    /**
     * Returns for how long a member that returns now can have been apart, and still merge: the setting {@link
     * Grapevine.Builder#maxSeparation}, or less if memory has been too short to remember as much.
     */
    Duration maxSeparation();

    /** Returns the total bytes sent for state replication. */
    long sentBytes();
}
