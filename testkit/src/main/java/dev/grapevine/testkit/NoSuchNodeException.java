package dev.grapevine.testkit;

/** Thrown when a test refers to a node index outside its cluster. */
public final class NoSuchNodeException extends IndexOutOfBoundsException {
    private static final long serialVersionUID = 1L;

    NoSuchNodeException(int index, int size) {
        super("there is no node " + index + " in a cluster of " + size);
    }
}
