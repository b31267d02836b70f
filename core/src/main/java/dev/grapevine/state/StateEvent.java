package dev.grapevine.state;

import dev.grapevine.core.Convergence;
import dev.grapevine.core.Event;
import java.util.List;

/** A change of replicated state as this node sees it. */
public sealed interface StateEvent extends Event {
    /**
     * A key's values changed. Each change is published once. Changes to one node's state arrive in version order,
     * except that a value above 1 KiB is published when its bytes have arrived.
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

    /**
     * No reachable member has the bytes of a large value. The key shows its other values or the previous ones, until it
     * is written again or the bytes arrive after all.
     */
    record ValueLost(StateKey key, int sizeBytes) implements StateEvent {}

    /** How many members have this node's writes; see {@link Convergence}. */
    record ConvergenceChanged(Convergence convergence) implements StateEvent {}

    /** This node is ignoring peers' updates because its size limit is exceeded. */
    record CapacityExceeded(long bytes, long limit) implements StateEvent {}
}
