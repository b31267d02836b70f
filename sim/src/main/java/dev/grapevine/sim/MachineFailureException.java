package dev.grapevine.sim;

/**
 * Thrown when a machine throws an unexpected exception, which indicates a bug. The message names the host, the time and
 * the seed.
 */
public final class MachineFailureException extends IllegalStateException {
    private static final long serialVersionUID = 1;

    MachineFailureException(String message, Throwable cause) {
        super(message, cause);
    }
}
