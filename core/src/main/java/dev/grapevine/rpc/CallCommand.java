package dev.grapevine.rpc;

import dev.grapevine.core.Command;

/** The application's commands about calls. */
public sealed interface CallCommand extends Command {
    /**
     * Calls a member. Answered with {@link Calls.Result}, also if the call fails; refused if the member is unknown, the
     * call exceeds a limit, or too much waits for that member.
     *
     * @param handler 1 to {@value CallMessage#MAX_HANDLER_BYTES} bytes of UTF-8
     * @param key the key whose owner is called, up to {@value CallMessage#MAX_KEY_BYTES} bytes of UTF-8; empty if none
     * @param payload up to 16 MiB
     * @param timeoutNanos more than 0, up to an hour
     */
    record Call(String member, String handler, String key, byte[] payload, long timeoutNanos) implements CallCommand {}

    /**
     * Adds or removes a handler. Calls for unknown handlers fail with {@link Outcome#NO_HANDLER}.
     *
     * @param there false to remove the handler
     */
    record Handle(String handler, boolean there) implements CallCommand {}

    /**
     * Answers a {@link Called}, once. Refused if it is too late.
     *
     * @param outcome {@link Outcome#ANSWERED}, {@link Outcome#FAILED}, {@link Outcome#BUSY} or {@link
     *     Outcome#NOT_OWNER}
     * @param payload up to 16 MiB
     */
    record Reply(Called call, Outcome outcome, byte[] payload) implements CallCommand {}
}
