package dev.grapevine.core;

/** The machine refused a command, or the command failed. The message explains what to do. */
public final class RejectedException extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** @param reason one sentence that explains what to do */
    public RejectedException(String reason) {
        super(reason);
    }
}
