package dev.grapevine.state;

import dev.grapevine.core.Convergence;
import dev.grapevine.core.Event;
import java.util.List;

/** A change of replicated state as this node sees it. */
public sealed interface StateEvent extends Event {
    /**
     * A key has other values than before. Each change is published once. The changes of one owner's facts come in the
     * order of their versions, but a value above 1 KiB comes when its bytes are here.
     *
     * @param before {@link Entry#hasValue} shows whether there was a value
     * @param after {@link Entry#hasValue} shows whether there is a value
     */
    record Changed(StateKey key, Entry before, Entry after) implements StateEvent {}

    /**
     * The facts of a node's earlier process are gone, since the node left or restarted; {@code keys} still had a value.
     */
    record NodeStateExpired(String node, long generation, int keys) implements StateEvent {}

    /**
     * Changes to store on disk: shared entries and this node's own facts. Published only if there is a disk ({@link
     * StateReplica#enablePersistence}), and before the answer to the write that caused it. The disk must store each event completely
     * or not at all, and in order. Then {@link StateCommand.Restore} accepts whatever is left after a crash.
     */
    record Persist(List<StorageRecord> items) implements StateEvent {}

    /**
     * A large value is lost: its author's process has ended, and no member has the bytes although all are live. This
     * node removes the value for everybody.
     *
     * @param delete this node's update
     */
    record ValueLost(LocalWrite delete) implements StateEvent {}

    /** How many members have this node's writes; see {@link Convergence}. */
    record ConvergenceChanged(Convergence convergence) implements StateEvent {}

    /** This node ignores a peer's updates because it has reached its limit. */
    record CapacityExceeded(long bytes, long limit) implements StateEvent {}
}
