package dev.grapevine.sim.epidemic;

/** The calling thread was interrupted before the result was ready. */
public final class CancelledException extends RuntimeException {
    private static final long serialVersionUID = 1;

    CancelledException() {
        super("interrupted");
    }
}
