package dev.grapevine.sim;

/**
 * A machine threw an exception, which is a defect of the machine. The message names the host, the time and the seed.
 */
public final class MachineFailureException extends IllegalStateException {
    private static final long serialVersionUID = 1;

    MachineFailureException(String message, RuntimeException cause) {
        super(message, cause);
    }
}
