package dev.grapevine.rpc;

import dev.grapevine.core.Command;
import dev.grapevine.internal.OmittedIfEmpty;
import dev.grapevine.wire.Headers;

/** The application's RPC commands. */
public sealed interface RpcCommand extends Command {
    /**
     * Sends a request to a member. Completes with {@link RpcProtocol.Result}, even if the request fails. Rejected if
     * the member is unknown, a limit is exceeded, or the member's send queue is full.
     *
     * @param handler 1 to {@value RpcMessage#MAX_HANDLER_BYTES} bytes of UTF-8
     * @param key the key whose owner is addressed, up to {@value RpcMessage#MAX_KEY_BYTES} bytes of UTF-8; empty if
     *     none
     * @param payload up to 16 MiB
     * @param timeoutNanos positive, up to an hour
     * @param depth 0 outside a handler; one more than the depth of the request that the sender is handling
     * @param headers see {@link Headers}
     */
    record Request(
            String member,
            String handler,
            String key,
            byte[] payload,
            long timeoutNanos,
            int depth,
            @OmittedIfEmpty byte[] headers)
            implements RpcCommand {
        /** Creates a request without headers from outside a handler. */
        public Request(String member, String handler, String key, byte[] payload, long timeoutNanos) {
            this(member, handler, key, payload, timeoutNanos, 0, Headers.NONE);
        }
    }

    /**
     * Responds to a {@link RequestReceived}, at most once. Rejected after the deadline.
     *
     * @param status one that the callee can decide: up to {@link RpcStatus#NOT_OWNER}
     * @param payload up to 16 MiB
     */
    record Respond(RequestReceived request, RpcStatus status, byte[] payload) implements RpcCommand {}
}
