package dev.grapevine.rpc;

/** How an RPC request ended. */
public enum RpcStatus {
    /** The handler responded. */
    OK,
    /** The member has no handler of that name. */
    NO_HANDLER,
    /** The handler failed, or its response was dropped because the send queue was full; the payload says which. */
    FAILED,
    /** The member has too many pending requests. */
    BUSY,
    /** The member does not own the key. */
    NOT_OWNER,
    /** The member left or failed. It may have handled the request. */
    MEMBER_GONE,
    /** The member restarted. Its old process may have handled the request; the new one will not. */
    RESTARTED,
    /** No response arrived in time. The member may have handled the request, or may still do so. */
    TIMED_OUT,
    /** One of the two does not admit the other's certificate; the payload says why. The member may have handled the request before. */
    REFUSED
}
