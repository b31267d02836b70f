package dev.grapevine;

/**
 * An RPC request failed; {@link #reason} says why. It was not handled after {@code NO_HANDLER}, {@code BUSY} and {@code
 * NOT_OWNER}, and was handled after {@code FAILED}. After {@code MEMBER_GONE}, {@code RESTARTED}, {@code TIMED_OUT}, {@code ABORTED} and {@code REFUSED} it
 * may have been handled, so retry those only if the handler is idempotent.
 */
public final class RpcException extends GrapevineException {
    private static final long serialVersionUID = 1;

    /** Why a request failed. */
    public enum Reason {
        /** The member has no handler with that name, and its setup callback has returned. */
        NO_HANDLER("has no such handler"),
        /** The handler failed, its response is too large, or too many are queued for this sender; see the message. */
        FAILED("failed to handle the request"),
        /** The handler is overloaded: the request would wait too long, or too many from this node are queued. */
        BUSY("is busy"),
        /** The member does not own the key or is still in its setup callback without a handler, or the key has no owner. */
        NOT_OWNER("does not own the key"),
        /** The member left or failed. It may have handled the request. */
        MEMBER_GONE("left or failed"),
        /** The member restarted. Its previous process may have handled the request. */
        RESTARTED("has restarted"),
        /** No response arrived in time. The member may have handled the request, or may still do so. */
        TIMED_OUT("did not respond in time"),
        /** This node was closed before a response arrived. The member may have handled the request. */
        ABORTED("had not responded when this node was closed"),
        /**
         * The member and this node cannot connect, because one does not admit the other's certificate; the message says why.
         * The member may have handled the request before that.
         */
        REFUSED("cannot be reached over TLS");

        private final String description;

        Reason(String description) {
            this.description = description;
        }
    }

    private final Reason reason;

    /**
     * Creates the exception for a request to a member.
     *
     * @param detail for people; may be empty
     */
    public RpcException(String member, String handler, Reason reason, String detail) {
        super(member + " " + reason.description + ": " + handler + (detail.isEmpty() ? "" : ": " + detail));
        this.reason = reason;
    }

    /** Creates the exception for a key without an owner. */
    public RpcException(String key, String cause) {
        super("key " + key + " has no owner: " + cause);
        this.reason = Reason.NOT_OWNER;
    }

    /** Returns why the request failed. */
    public Reason reason() {
        return reason;
    }

    /** Returns false for {@code NO_HANDLER}, {@code FAILED}, {@code ABORTED} and {@code REFUSED}, and true for the other reasons. */
    @Override
    public boolean isRetryable() {
        return switch (reason) {
            case NO_HANDLER, FAILED, ABORTED, REFUSED -> false;
            case BUSY, NOT_OWNER, MEMBER_GONE, RESTARTED, TIMED_OUT -> true;
        };
    }
}
