package dev.grapevine.cassandra;

import dev.grapevine.core.Address;
import dev.grapevine.core.Event;

/** An event published by an observer, with its evidence. */
public sealed interface CassandraEvent extends Event {
    Address endpoint();

    Evidence evidence();

    /** The observer discovered a node. */
    record Discovered(Address endpoint, Evidence evidence) implements CassandraEvent {}

    /** The node is up. */
    record Up(Address endpoint, Evidence evidence) implements CassandraEvent {}

    /** The node is down. The event is repeated if the cause changes, as when a failed node is removed. */
    record Down(Address endpoint, Cause cause, Evidence evidence) implements CassandraEvent {
        /** Why a node is down. */
        public enum Cause {
            /** It does not gossip, and has not announced that it stops. */
            FAILED,
            /** It announced that it stops, and keeps its tokens. */
            SHUT_DOWN,
            /** It was decommissioned or removed. */
            LEFT
        }
    }

    /** The node restarted with a higher generation. */
    record Restarted(Address endpoint, Evidence evidence) implements CassandraEvent {}

    /**
     * An application state of the node changed.
     *
     * @param name the name of the {@link dev.grapevine.cassandra.ApplicationState}
     * @param before the previous value; empty if there was none
     */
    record Changed(Address endpoint, String name, String before, String after, Evidence evidence)
            implements CassandraEvent {}

    /** The cluster has removed the node from gossip. */
    record Removed(Address endpoint, Evidence evidence) implements CassandraEvent {}

    /** A removed node reappeared with its old generation, because some node still had it (a ghost node). */
    record Reappeared(Address endpoint, Evidence evidence) implements CassandraEvent {}
}
