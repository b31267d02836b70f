package dev.grapevine.cli.sweep;

import dev.grapevine.sim.scenario.Scenario;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;

/** Looks for the first seed with which a scenario breaks a rule. */
public final class Seeds {
    /** Runs for each processor before the next look at the results. */
    private static final int BATCH = 16;

    private Seeds() {}

    /**
     * Runs the seeds {@code first .. first + count - 1}, until one breaks a rule.
     *
     * @param done called after each run
     * @throws IllegalArgumentException if there is no such scenario, or it is wrong
     */
    public static OptionalLong firstBroken(
            Engine engine,
            String source,
            Map<String, String> settings,
            long first,
            long count,
            BooleanSupplier stop,
            Runnable done) {
        String text = Scenario.text(source);
        Scenario.read(source, text, first, settings);
        long batch = (long) BATCH * engine.width();
        for (long at = first; at < first + count && !stop.getAsBoolean(); at += batch) {
            List<Run> runs = LongStream.range(at, Math.min(first + count, at + batch))
                    .mapToObj(seed -> new Run(source, text, settings, seed, List.of()))
                    .toList();
            TreeSet<Long> broken = new TreeSet<>();
            engine.run(runs, stop, (index, result) -> {
                if (!result.broken().isEmpty()) broken.add(runs.get(index).seed());
                done.run();
            });
            if (!broken.isEmpty()) return OptionalLong.of(broken.first());
        }
        return OptionalLong.empty();
    }
}
