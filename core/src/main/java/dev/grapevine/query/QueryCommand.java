package dev.grapevine.query;

import dev.grapevine.core.Command;
import java.util.Map;

/** The application's commands about queries. */
public sealed interface QueryCommand extends Command {
    /**
     * Queries all live members with matching tags, including this node. Completes with {@link QueryProtocol.Result}
     * once all have responded or the timeout expires, or with {@link dev.grapevine.protocol.TimedOut} if this node is
     * still waiting for its seeds then.
     *
     * @param tags required tag values; empty to query all members
     * @param timeoutNanos up to an hour; 0 for a default that depends on the cluster size
     */
    record Start(String name, byte[] payload, Map<String, String> tags, long timeoutNanos) implements QueryCommand {}

    /** Responds to a {@link QueryReceived}, at most once. Rejected if it is too late or too large. */
    record Respond(String sender, long id, byte[] payload) implements QueryCommand {}
}
