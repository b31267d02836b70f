package dev.grapevine.testkit;

import static java.util.stream.Collectors.joining;

import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.LongStream;

/**
 * The parameters of one run of a test.
 *
 * @param nodes the cluster size
 * @param without indexes of the faults to skip
 */
record Trial(long seed, int nodes, TreeSet<Integer> without) {
    static final String SEED = "grapevine.seed";
    static final String SEEDS = "grapevine.seeds";
    static final String RANDOM_SEEDS = "grapevine.randomSeeds";
    static final String NODES = "grapevine.nodes";
    static final String WITHOUT = "grapevine.without";

    Trial with(int nodes) {
        return new Trial(seed, nodes, without);
    }

    Trial skipping(int fault) {
        TreeSet<Integer> more = new TreeSet<>(without);
        more.add(fault);
        return new Trial(seed, nodes, more);
    }

    /** Returns the system properties that reproduce this run, as command-line arguments. */
    String properties(int defaultNodes) {
        StringBuilder text = new StringBuilder("-D" + SEED + "=" + seed);
        if (nodes != defaultNodes) text.append(" -D" + NODES + "=").append(nodes);
        if (!without.isEmpty())
            text.append(" -D" + WITHOUT + "=")
                    .append(without.stream().map(String::valueOf).collect(joining(",")));
        return text.toString();
    }

    /** Returns the run specified by system properties; null if no seed is set. */
    static @org.jspecify.annotations.Nullable Trial fromProperties(int defaultNodes) {
        String seed = System.getProperty(SEED);
        if (seed == null || seed.isBlank()) return null;
        TreeSet<Integer> without = new TreeSet<>();
        for (String index : System.getProperty(WITHOUT, "").split(","))
            if (!index.isBlank()) without.add((int) number(WITHOUT, index));
        String nodes = System.getProperty(NODES);
        return new Trial(number(SEED, seed), nodes == null ? defaultNodes : (int) number(NODES, nodes), without);
    }

    /**
     * Returns the seeds of a test: those of the annotation, unless {@code grapevine.seeds} gives a count or a range such
     * as 101-200, followed by as many new random seeds as {@code grapevine.randomSeeds} specifies.
     */
    static LongStream seeds(long first, int count) {
        String value = System.getProperty(SEEDS, "" + count);
        int dash = value.indexOf('-');
        LongStream fixed = dash < 0
                ? LongStream.range(first, first + number(SEEDS, value))
                : LongStream.rangeClosed(
                        number(SEEDS, value.substring(0, dash)), number(SEEDS, value.substring(dash + 1)));
        long randomSeeds = number(RANDOM_SEEDS, System.getProperty(RANDOM_SEEDS, "0"));
        return LongStream.concat(fixed, new SplittableRandom().longs(randomSeeds, 0, Long.MAX_VALUE));
    }

    private static long number(String property, String text) {
        try {
            return Long.parseLong(text.strip());
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException("-D" + property + "=" + text + ": not an integer", e);
        }
    }
}
