package dev.grapevine.internal;

/**
 * A machine has found its own state impossible, which is a bug in Grapevine. Like a failed {@code assert}, it is an
 * error, so that no handler of exceptions carries on with that state.
 */
public final class InvariantViolation extends AssertionError {
    private static final long serialVersionUID = 1;

    InvariantViolation(String statement) {
        super(statement, null);
    }
}
