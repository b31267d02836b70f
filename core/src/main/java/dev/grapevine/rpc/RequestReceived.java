package dev.grapevine.rpc;

import dev.grapevine.core.Event;

/**
 * A member calls this node. The application answers with {@link RpcCommand.Respond}. Calls of one member arrive in the
 * order in which it made them.
 *
 * @param generation the caller's generation
 * @param session the caller's session within that generation; 0 if this node calls itself
 * @param key whose owner the caller looks for; empty if it named this member
 * @param deadlineNanos when the caller stops waiting, nanoseconds since this node started
 */
public record RequestReceived(
        String sender,
        long generation,
        long session,
        long id,
        String handler,
        String key,
        byte[] payload,
        long deadlineNanos)
        implements Event {}
