package dev.grapevine.mutation;

/** What the instrumented classes call. Set between tests, on the thread that then starts the test's thread. */
public final class Switches {
    static boolean[] enabled = new boolean[0];
    static boolean[] reached = new boolean[0];
    static volatile boolean aborted;

    private Switches() {}

    /** Returns whether to run the mutated instruction in place of the original. */
    public static boolean isOn(int mutant) {
        if (mutant >= enabled.length || !enabled[mutant]) {
            return false;
        }
        reached[mutant] = true;
        return true;
    }

    /** Ends a test that is over its time limit. Every loop calls this, since a mutant can make any of them endless. */
    public static void checkAborted() {
        if (aborted) {
            throw new AssertionError("aborted");
        }
    }
}
