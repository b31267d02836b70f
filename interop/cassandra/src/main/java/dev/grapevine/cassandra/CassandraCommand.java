package dev.grapevine.cassandra;

import dev.grapevine.core.Command;

/** A command to a {@link ObserverMachine}. */
public sealed interface CassandraCommand extends Command {
    /** Answered with the {@link Picture}. */
    record Look() implements CassandraCommand {}

    /**
     * Ends all requests. Answered with {@code true} once no node still has an answer to deliver, after two seconds at
     * the latest.
     */
    record Leave() implements CassandraCommand {}
}
