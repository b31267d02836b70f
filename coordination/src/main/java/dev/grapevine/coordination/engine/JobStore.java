package dev.grapevine.coordination.engine;

import java.util.Set;
import java.util.function.Consumer;

/**
 * The durable copies of the jobs' registers: in the arbiter's store, or without one in replicated state. They outlast a full
 * stop, and inform members that have joined since the last write. A callback runs at once or in a later input.
 */
public interface JobStore {
    /** Returns whether this node may rely on what it reads. */
    boolean isReady();

    /** Returns whether {@link #get} follows the writes of others without a {@link #read}, also on a node outside the group. */
    boolean isReplicated();

    /** Returns the version that this node has last seen in the store, or {@link Register#absent}. */
    Register get(String key);

    /** Returns the keys that begin with this prefix, if the store can list them. */
    Set<String> keys(String prefix);

    /** Brings {@link #get} up to date. */
    void read(String key, Runnable onDone, Consumer<Failure> onFailure);

    /**
     * Writes a version. After a failure, that may still happen.
     *
     * @param previous the version that the store probably has
     */
    void write(Register previous, Register next, Runnable onDone, Consumer<Failure> onFailure);
}
