package dev.grapevine.query;

import dev.grapevine.core.Command;
import java.util.Map;

/** The application's commands about queries. */
public sealed interface QueryCommand extends Command {
    /**
     * Asks all live members with matching tags, this node included. Answered with {@link QueryProtocol.Result} once all have
     * answered or the deadline has passed.
     *
     * @param tags required tags with their values; empty to ask all members
     * @param timeoutNanos up to an hour; 0 for a default that depends on the size of the cluster
     */
    record Start(String name, byte[] payload, Map<String, String> tags, long timeoutNanos) implements QueryCommand {}

    /** Answers a {@link QueryReceived}, once. Refused if it is too late or too large. */
    record Respond(String sender, long id, byte[] payload) implements QueryCommand {}
}
