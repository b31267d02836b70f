package dev.grapevine;

/** An RPC request failed; {@link #reason} says why. */
public final class RpcException extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** Why a request failed. */
    public enum Reason {
        /** The member has no handler with that name. */
        NO_HANDLER("has no such handler"),
        /** The handler threw an exception, or too many responses are queued for this sender; see the message. */
        FAILED("failed to handle the request"),
        /** Too many requests from this node are queued for that handler. */
        BUSY("is busy"),
        /** The member does not own the key, or the key has no owner. */
        NOT_OWNER("does not own the key"),
        /** The member left or failed. It may have handled the request. */
        MEMBER_GONE("left or failed"),
        /** The member restarted. Its previous process may have handled the request. */
        RESTARTED("has restarted"),
        /** No response arrived in time. The member may have handled the request, or may still do so. */
        TIMED_OUT("did not respond in time");

        private final String description;

        Reason(String description) {
            this.description = description;
        }
    }

    private final Reason reason;

    RpcException(String member, String handler, Reason reason, String detail) {
        super(member + " " + reason.description + ": " + handler + (detail.isEmpty() ? "" : ": " + detail));
        this.reason = reason;
    }

    /** For a key without an owner. */
    RpcException(String key, String cause) {
        super("key " + key + " has no owner: " + cause);
        this.reason = Reason.NOT_OWNER;
    }

    /** Returns why the request failed. */
    public Reason reason() {
        return reason;
    }
}
