package dev.grapevine.rpc;

import dev.grapevine.core.Event;

/**
 * An RPC request arrived. The application responds with {@link RpcCommand.Respond}. Requests from one member arrive in
 * the order sent.
 *
 * @param generation the sender's generation
 * @param session the sender's session within that generation; 0 for a request from this node itself
 * @param key whose owner is addressed; empty if the request is addressed by member name
 * @param depth see {@link RpcCommand.Request#depth}
 * @param deadlineNanos when the sender times out, on this node's monotonic clock
 */
public record RequestReceived(
        String sender,
        long generation,
        long session,
        long id,
        String handler,
        String key,
        int depth,
        byte[] payload,
        long deadlineNanos)
        implements Event {}
