package dev.grapevine.query;

import dev.grapevine.core.Event;

/**
 * A query arrived. The application responds with {@link QueryCommand.Respond}.
 *
 * @param deadlineNanos on this node's monotonic clock
 */
public record QueryReceived(String sender, long id, String name, byte[] payload, long deadlineNanos) implements Event {}
