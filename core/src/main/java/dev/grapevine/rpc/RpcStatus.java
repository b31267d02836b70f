package dev.grapevine.rpc;

/** How a call ended. */
public enum RpcStatus {
    /** The member's handler answered. */
    OK,
    /** The member has no handler of that name. */
    NO_HANDLER,
    /** The handler failed, or its answer had no room; the payload says which. */
    FAILED,
    /** Too many calls wait for their handlers at that member. */
    BUSY,
    /** The member does not own the key. */
    NOT_OWNER,
    /** The member left or failed. It may have handled the call. */
    MEMBER_GONE,
    /** The member restarted, and its new process does not know the call. The old one may have handled it. */
    RESTARTED,
    /** No answer came in time. The member may have handled the call, or may still do so. */
    TIMED_OUT
}
