package dev.grapevine.runtime;

/**
 * Finds out whether a thread of the application has the stack to run a machine. An overflow in the middle of an input would leave
 * the machine half changed, and a recursion without end overflows in the deepest call that it makes.
 *
 * <p>A probe takes as long as waking a thread. So only one call in {@link #CALLS_PER_PROBE} is probed, which catches a recursion that
 * takes up to 1 KiB between its calls. Not thread-safe.
 */
final class StackProbe {
    // Each takes 64 bytes or more for its live values. A step that loads classes needs about half of these 64 KiB.
    private static final int FRAMES = 1024;

    private static final int CALLS_PER_PROBE = 32;

    private int calls;
    private long deepThread = -1; // the id of the last one that had no room

    boolean hasRoom() {
        long thread = Thread.currentThread().threadId();
        if (calls++ % CALLS_PER_PROBE != 0 && thread != deepThread) return true;
        try {
            if (thread == deepThread) deepThread = -1;
            return descend(FRAMES, 1, 2, 3, 4, 5, 6) != 0;
        } catch (StackOverflowError e) {
            deepThread = thread;
            return false;
        }
    }

    private static long descend(int frames, long a, long b, long c, long d, long e, long f) {
        return frames == 0 ? 1 : descend(frames - 1, b, c, d, e, f, a) | a | b | c | d | e | f;
    }
}
