package dev.grapevine.examples.dynamo;

/** A write was refused, and has no effect. */
final class TooManySiblingsException extends RuntimeException {
    private static final long serialVersionUID = 1;

    TooManySiblingsException(String key) {
        super(key + " has too many siblings: read it, merge them, and write with the context of that read");
    }
}
