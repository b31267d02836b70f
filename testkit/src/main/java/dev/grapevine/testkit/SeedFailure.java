package dev.grapevine.testkit;

/** A shrunk test failure for one seed. The message says how to reproduce it. */
public final class SeedFailure extends AssertionError {
    private static final long serialVersionUID = 1L;

    private final long seed;

    SeedFailure(long seed, String message, Throwable cause) {
        super(message, cause);
        this.seed = seed;
    }

    /** Returns the failing seed. */
    public long seed() {
        return seed;
    }
}
