package dev.grapevine.core;

import java.util.SplittableRandom;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;

/**
 * Scales randomized tests. An ordinary build uses small sizes and a few fixed seeds. The Maven profile {@code nightly}
 * uses the full sizes, more fixed seeds, and as many new ones. {@code -Dgrapevine.seed=N} replays one seed.
 */
public final class TestRuns {
    private static final boolean NIGHTLY = Boolean.getBoolean("grapevine.nightly");

    private TestRuns() {}

    /** Returns the size or iteration count for this build. */
    public static int size(int quick, int nightly) {
        return NIGHTLY ? nightly : quick;
    }

    /** Returns the scope that this build searches completely. */
    public static <T> T scope(T quick, T nightly) {
        return NIGHTLY ? nightly : quick;
    }

    /** Returns the seeds for this build: {@code 0..count-1}, followed in a nightly build by new random ones. */
    public static LongStream seeds(int quickCount, int nightlyCount) {
        Long replayed = Long.getLong("grapevine.seed");
        if (replayed != null) return LongStream.of(replayed);
        if (!NIGHTLY) return LongStream.range(0, quickCount);
        long first = new SplittableRandom().nextLong(1L << 32, 1L << 48);
        System.out.println("New seeds: " + first + ".." + (first + nightlyCount - 1));
        return LongStream.concat(LongStream.range(0, nightlyCount), LongStream.range(first, first + nightlyCount));
    }

    /** Runs {@code test} for each of the {@link #seeds}. A failure names the seed. */
    public static void forEachSeed(int quickCount, int nightlyCount, LongConsumer test) {
        seeds(quickCount, nightlyCount).forEach(seed -> {
            try {
                test.accept(seed);
            } catch (RuntimeException | AssertionError e) {
                throw new AssertionError("failed with -Dgrapevine.seed=" + seed + ": " + e.getMessage(), e);
            }
        });
    }
}
