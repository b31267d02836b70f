package dev.grapevine.serf;

import java.util.SplittableRandom;
import java.util.stream.LongStream;

/** Chooses the seeds of randomized tests. */
public final class Seeds {
    private Seeds() {}

    /**
     * Returns the seed in {@code -Dgrapevine.seed} if it is set. Otherwise returns {@code 1..fixed}, followed in the
     * nightly profile by {@code nightly} new random seeds.
     */
    public static LongStream of(int fixed, int nightly) {
        Long seed = Long.getLong("grapevine.seed");
        if (seed != null) return LongStream.of(seed);
        int random = Boolean.getBoolean("grapevine.nightly") ? nightly : 0;
        return LongStream.concat(
                LongStream.rangeClosed(1, fixed), new SplittableRandom().longs(random, 0, Long.MAX_VALUE));
    }
}
