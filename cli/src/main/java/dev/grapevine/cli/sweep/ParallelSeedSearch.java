package dev.grapevine.cli.sweep;

import dev.grapevine.sim.scenario.Scenario;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;

/** Searches on an {@link Engine} for the first seed with which a scenario fails. */
public final class ParallelSeedSearch {
    /** Runs per core between two checks of the results. */
    private static final int RUNS_PER_CORE = 16;

    private ParallelSeedSearch() {}

    /**
     * Runs the seeds {@code first .. first + count - 1} in batches, and returns the lowest one that fails.
     *
     * @param onRunFinished called after each run
     * @throws IllegalArgumentException if the scenario is missing or invalid
     */
    public static OptionalLong firstFailing(
            Engine engine,
            String source,
            Map<String, String> settings,
            long first,
            long count,
            BooleanSupplier cancelled,
            Runnable onRunFinished) {
        String text = Scenario.text(source);
        Scenario.read(source, text, first, settings);
        long batchSize = (long) RUNS_PER_CORE * engine.parallelism();
        for (long batchStart = first;
                batchStart < first + count && !cancelled.getAsBoolean();
                batchStart += batchSize) {
            List<Run> runs = LongStream.range(batchStart, Math.min(first + count, batchStart + batchSize))
                    .mapToObj(seed -> new Run(source, text, settings, seed, List.of()))
                    .toList();
            TreeSet<Long> failing = new TreeSet<>();
            engine.run(runs, cancelled, (index, result) -> {
                if (!result.failure().isEmpty()) failing.add(runs.get(index).seed());
                onRunFinished.run();
            });
            if (!failing.isEmpty()) return OptionalLong.of(failing.first());
        }
        return OptionalLong.empty();
    }
}
