package dev.grapevine.core;

/** Why a node rejected an operation. The operation had no effect, unless the reason says otherwise. */
public enum RejectionReason {
    /**
     * The node is closed, or leaves the cluster. A write or query that was under way when it stopped may have had its
     * effect. An RPC request that was under way is not rejected: it fails as {@code ABORTED}.
     */
    CLOSED(false),
    /** A queue or buffer is full, or too many operations of this kind are under way. Retry with backoff. */
    OVERLOADED(true),
    /** No member, or no live one, has this name as far as this node knows. */
    UNKNOWN_MEMBER(true),
    /** The operation needs members or data that this node cannot reach or has not heard of yet. */
    UNAVAILABLE(true),
    /** The disk failed. The changes are in memory and replicate, but may not survive a restart. */
    STORAGE(true),
    /** A limit that waiting does not lift, such as the size of the replicated state or the number of rings. */
    LIMIT_EXCEEDED(false),
    /** A value, message or request is larger than its documented limit. */
    TOO_LARGE(false),
    /** The operation contradicts what exists: a name is taken, a ring has other options, a request was responded to. */
    CONFLICT(false),
    /** It is too late: a deadline has passed, or a message is no longer retained. */
    EXPIRED(false),
    /** The settings rule the operation out, as a partial view does rings. */
    UNSUPPORTED(false),
    /** The protocol's own validation failed, as for a Bitcoin transaction whose inputs are spent. */
    INVALID(false);

    private final boolean isRetryable;

    RejectionReason(boolean isRetryable) {
        this.isRetryable = isRetryable;
    }

    /** Returns whether the same operation on the same node may succeed later, without a change by the application. */
    public boolean isRetryable() {
        return isRetryable;
    }
}
