package dev.grapevine.cassandra;

import dev.grapevine.core.Address;
import dev.grapevine.core.Event;

/** An event that an observer reports, with the way it knows. */
public sealed interface CassandraEvent extends Event {
    Address endpoint();

    Evidence evidence();

    /** The observer has learned of a node. */
    record Seen(Address endpoint, Evidence evidence) implements CassandraEvent {}

    /** The node is up. */
    record Up(Address endpoint, Evidence evidence) implements CassandraEvent {}

    /** The node is down, was stopped, or has left. */
    record Down(Address endpoint, Evidence evidence) implements CassandraEvent {}

    /** The node was started anew. */
    record Restarted(Address endpoint, Evidence evidence) implements CassandraEvent {}

    /**
     * The node has published another value.
     *
     * @param name of the {@link dev.grapevine.cassandra.wire.ApplicationState}
     * @param before empty if there was none
     */
    record Changed(Address endpoint, String name, String before, String after, Evidence evidence)
            implements CassandraEvent {}

    /** The cluster has forgotten the node. */
    record Forgotten(Address endpoint, Evidence evidence) implements CassandraEvent {}

    /** A node that the cluster had forgotten is back without having been started anew: some node still knew it. */
    record Returned(Address endpoint, Evidence evidence) implements CassandraEvent {}
}
