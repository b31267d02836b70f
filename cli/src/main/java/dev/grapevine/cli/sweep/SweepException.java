package dev.grapevine.cli.sweep;

/** A sweep cannot run as written. The message is one line that names the place. */
public final class SweepException extends IllegalArgumentException {
    private static final long serialVersionUID = 1;

    SweepException(String message) {
        super(message);
    }
}
