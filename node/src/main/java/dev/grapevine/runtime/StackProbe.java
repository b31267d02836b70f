package dev.grapevine.runtime;

/**
 * Finds out whether a thread has the stack to take the event loop's turn. An overflow would leave a machine half changed, or the
 * loop locked, and a recursion without end overflows in the deepest call that it makes. A probe takes about 3 microseconds.
 */
final class StackProbe {
    // The live values make a frame take 112 bytes or more. A step needs a fraction of these 18 KiB.
    private static final int FRAMES = 160;

    private StackProbe() {}

    static boolean hasRoom() {
        try {
            return descend(FRAMES, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12) != 0;
        } catch (StackOverflowError e) {
            return false;
        }
    }

    private static long descend(
            int frames,
            long a,
            long b,
            long c,
            long d,
            long e,
            long f,
            long g,
            long h,
            long i,
            long j,
            long k,
            long l) {
        if (frames == 0) return 1;
        return descend(frames - 1, b, c, d, e, f, g, h, i, j, k, l, a) | a | b | c | d | e | f | g | h | i | j | k | l;
    }
}
