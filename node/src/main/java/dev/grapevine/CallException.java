package dev.grapevine;

/** An RPC request failed; {@link #reason} says why. */
public final class CallException extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** Why a request failed. */
    public enum Reason {
        /** The member has no handler with that name. */
        NO_HANDLER("has no such handler"),
        /** The handler threw an exception, or too many responses are queued for this sender; see the message. */
        FAILED("could not handle the call"),
        /** Too many requests are queued at that member. */
        BUSY("is busy"),
        /** The member does not own the key, or the key has no owner. */
        NOT_OWNER("does not own the key"),
        /** The member left or failed. It may have handled the request. */
        GONE("is gone"),
        /** The member restarted. Its previous process may have handled the request. */
        RESTARTED("has restarted"),
        /** No response arrived in time. The member may have handled the request, or may still do so. */
        TIMED_OUT("did not answer in time");

        private final String words;

        Reason(String words) {
            this.words = words;
        }
    }

    private final Reason reason;

    CallException(String member, String handler, Reason reason, String detail) {
        super(member + " " + reason.words + ": " + handler + (detail.isEmpty() ? "" : ": " + detail));
        this.reason = reason;
    }

    /** For a key without an owner. */
    CallException(Ring ring, String key) {
        super("nobody owns " + key + " in the " + ring);
        this.reason = Reason.NOT_OWNER;
    }

    /** Returns why the request failed. */
    public Reason reason() {
        return reason;
    }
}
