package dev.grapevine.cassandra.engine;

import dev.grapevine.cassandra.ClusterSnapshot;
import dev.grapevine.core.Command;

/** A command for an {@link ObserverMachine}. */
public sealed interface CassandraCommand extends Command {
    /** Returns the current {@link ClusterSnapshot}. */
    record GetSnapshot() implements CassandraCommand {}

    /** Stops sending requests. Returns {@code true} once no response is outstanding, or after two seconds. */
    record Leave() implements CassandraCommand {}
}
