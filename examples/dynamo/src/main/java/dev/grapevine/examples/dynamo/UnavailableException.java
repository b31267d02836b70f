package dev.grapevine.examples.dynamo;

/** Too few nodes answered. A write that fails with this may still take effect. */
final class UnavailableException extends RuntimeException {
    private static final long serialVersionUID = 1;

    UnavailableException(String message) {
        super(message);
    }
}
