package dev.grapevine.sim;

import java.util.SplittableRandom;
import java.util.stream.LongStream;

/**
 * Scales randomized tests. An ordinary build uses small sizes and a few fixed seeds. The Maven profile {@code nightly}
 * uses the full sizes and adds new random seeds. {@code -Dgrapevine.seed=N} replays one seed.
 */
public final class TestRuns {
    private static final boolean NIGHTLY = Boolean.getBoolean("grapevine.nightly");

    private TestRuns() {}

    /** Returns the size or iteration count for this build. */
    public static int size(int quick, int nightly) {
        return NIGHTLY ? nightly : quick;
    }

    /** Returns consecutive seeds from {@code first}, followed in a nightly build by as many random ones. */
    public static LongStream seeds(long first, int quickCount, int nightlyCount) {
        Long replayed = Long.getLong("grapevine.seed");
        if (replayed != null) return LongStream.of(replayed);
        LongStream fixed = LongStream.range(first, first + size(quickCount, nightlyCount));
        if (!NIGHTLY) return fixed;
        return LongStream.concat(fixed, new SplittableRandom().longs(nightlyCount, 1L << 32, 1L << 48));
    }
}
