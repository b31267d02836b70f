package dev.grapevine;

/**
 * Thrown when a blocking wait for the cluster times out or is interrupted. The message describes the state at that
 * time.
 */
public final class ClusterTimeoutException extends RuntimeException {
    private static final long serialVersionUID = 1;

    ClusterTimeoutException(String message) {
        super(message);
    }
}
