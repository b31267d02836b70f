package dev.grapevine;

/** A call ended without an answer. */
public final class CallException extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** Why a call ended without an answer. */
    public enum Reason {
        /** The member has no handler of that name. */
        NO_HANDLER("has no such handler"),
        /** The handler threw an exception, or too many answers wait for this caller; the message says which. */
        FAILED("could not handle the call"),
        /** Too many calls wait for their handlers at that member. */
        BUSY("is busy"),
        /** The member does not own the key, or nobody does. */
        NOT_OWNER("does not own the key"),
        /** The member left or failed. It may have handled the call. */
        GONE("is gone"),
        /** The member has restarted. Its earlier process may have handled the call. */
        RESTARTED("has restarted"),
        /** No answer came in time. The member may have handled the call, or may still do so. */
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

    /** Nobody owns the key. */
    CallException(Ring ring, String key) {
        super("nobody owns " + key + " in the " + ring);
        this.reason = Reason.NOT_OWNER;
    }

    /** Why there is no answer. */
    public Reason reason() {
        return reason;
    }
}
