package dev.grapevine.core;

/** A command was rejected or failed. The message gives the reason. */
public final class RejectedException extends RuntimeException {
    private static final long serialVersionUID = 1;

    public RejectedException(String reason) {
        super(reason);
    }
}
