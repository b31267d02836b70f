package dev.grapevine.state;

import dev.grapevine.core.Convergence;
import dev.grapevine.core.Event;
import java.util.List;
import java.util.Map;

/** A change of replicated state as this node sees it. */
public sealed interface StateEvent extends Event {
    /**
     * A key's values changed. Each change is published once. Changes to one node's state arrive in version order.
     *
     * @param before {@link Entry#hasValue} shows whether there was a value
     * @param after {@link Entry#hasValue} shows whether there is a value
     */
    record Changed(StateKey key, Entry before, Entry after) implements StateEvent {}

    /**
     * The node state of an ended process expired, because the node left or restarted; {@code keys} still had a value.
     */
    record NodeStateExpired(String node, long generation, int keys) implements StateEvent {}

    /**
     * Changes to persist: shared entries and this node's own node state. Published only after {@link
     * StateReplica#enablePersistence}, and before the write that caused them completes. The storage must apply events
     * atomically and in order; {@link StateCommand.Restore} then accepts whatever survives a crash.
     */
    record Persist(List<StorageRecord> items) implements StateEvent {}

    /** The concurrent values of a key in a multi-value map exceeded the limit, and this node dropped the largest. */
    record SiblingsDropped(StateKey key, int count, int limitBytes) implements StateEvent {}

    /** How many members have this node's writes; see {@link Convergence}. */
    record ConvergenceChanged(Convergence convergence) implements StateEvent {}

    /** This node is ignoring peers' updates because its size limit is exceeded. */
    record CapacityExceeded(long bytes, long limit) implements StateEvent {}

    /**
     * This node has dropped shared entries that it must not merge with the cluster's. Precedes the {@link Persist} event that
     * deletes them, and may come any number of times.
     *
     * @param entries as they were before they were dropped
     * @param reason a clause for people, such as "this node was apart for longer than maxSeparation"
     * @param atNanos on the machine's clock
     */
    record SetAside(Map<StateKey, Entry> entries, String reason, long atNanos) implements StateEvent {}

    /** This node has stopped waiting for some updates of an ended process; see {@link Checkpoint}. */
    record GapClosed() implements StateEvent {}

    /**
     * This node's values differed from those of replicas that have completed the same updates; see {@link Auditor}.
     *
     * @param repaired the keys that now have the values of the others
     * @param unresolved those on which the replicas could not agree
     */
    record Diverged(List<StateKey> repaired, List<StateKey> unresolved) implements StateEvent {}
}
