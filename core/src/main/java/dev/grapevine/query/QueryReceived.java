package dev.grapevine.query;

import dev.grapevine.core.Event;

/**
 * A member asks this node a question. The application answers with {@link QueryCommand.Respond}.
 *
 * @param deadlineNanos nanoseconds since this node started
 */
public record QueryReceived(String sender, long id, String name, byte[] payload, long deadlineNanos) implements Event {}
