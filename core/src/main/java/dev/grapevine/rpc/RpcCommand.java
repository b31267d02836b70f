package dev.grapevine.rpc;

import dev.grapevine.core.Command;

/** The application's commands about calls. */
public sealed interface RpcCommand extends Command {
    /**
     * Calls a member. Answered with {@link RpcProtocol.Result}, also if the call fails; refused if the member is unknown, the
     * call exceeds a limit, or too much waits for that member.
     *
     * @param handler 1 to {@value RpcMessage#MAX_HANDLER_BYTES} bytes of UTF-8
     * @param key the key whose owner is called, up to {@value RpcMessage#MAX_KEY_BYTES} bytes of UTF-8; empty if none
     * @param payload up to 16 MiB
     * @param timeoutNanos more than 0, up to an hour
     */
    record Request(String member, String handler, String key, byte[] payload, long timeoutNanos)
            implements RpcCommand {}

    /**
     * Adds or removes a handler. Calls for unknown handlers fail with {@link RpcStatus#NO_HANDLER}.
     *
     * @param registered false to remove the handler
     */
    record SetHandler(String handler, boolean registered) implements RpcCommand {}

    /**
     * Answers a {@link RequestReceived}, once. Refused if it is too late.
     *
     * @param status {@link RpcStatus#OK}, {@link RpcStatus#FAILED}, {@link RpcStatus#BUSY} or {@link
     *     RpcStatus#NOT_OWNER}
     * @param payload up to 16 MiB
     */
    record Respond(RequestReceived request, RpcStatus status, byte[] payload) implements RpcCommand {}
}
