package dev.grapevine;

import org.jspecify.annotations.Nullable;

/** An operation failed because of the state of the node or the cluster. {@link Grapevine} says how errors are reported. */
public abstract sealed class GrapevineException extends RuntimeException
        permits ClusterTimeoutException, DecodingException, RejectedException, RpcException {
    private static final long serialVersionUID = 1;

    GrapevineException(String message) {
        super(message);
    }

    GrapevineException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }

    /**
     * Returns whether the same operation on the same node may succeed later, without a change by the application. That
     * does not mean that the failed attempt had no effect; each subclass says when it may have had one.
     */
    public abstract boolean isRetryable();
}
