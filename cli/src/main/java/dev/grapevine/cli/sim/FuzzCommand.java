package dev.grapevine.cli.sim;

import dev.grapevine.cli.output.InterruptHandler;
import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Page;
import dev.grapevine.cli.output.Progress;
import dev.grapevine.cli.output.ReportingCommand;
import dev.grapevine.cli.sweep.Engine;
import dev.grapevine.cli.sweep.ParallelSeedSearch;
import dev.grapevine.sim.scenario.ScenarioException;
import dev.grapevine.sim.scenario.SeedSearch;
import dev.grapevine.sim.scenario.Violation;
import java.io.IOException;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code grapevine sim fuzz}: searches for a seed that violates an invariant, then shrinks that run. */
@Command(
        name = "fuzz",
        description = "Search for a seed that violates an invariant, shrink the run, and print how to reproduce it.",
        footer = {"  grapevine sim fuzz swarm --seeds 1000", ScenarioOptions.LIST})
public final class FuzzCommand extends ReportingCommand {
    @Mixin
    private ScenarioOptions options = new ScenarioOptions();

    @Option(names = "--seeds", paramLabel = "N", required = true, description = "Number of seeds to run.")
    private long seeds;

    @Option(names = "--seed", paramLabel = "N", description = "The first seed (default: ${DEFAULT-VALUE}).")
    private long firstSeed = 1;

    @Mixin
    private EngineOptions engineOptions = new EngineOptions();

    /** The {@code --json} document. The last three components are null if no violation was found. */
    record Result(
            long seeds,
            double seconds,
            boolean finished,
            @Nullable Long seed,
            @Nullable List<String> violations,
            @Nullable String replay) {}

    @Override
    public Integer call() throws InterruptedException, IOException {
        options.check(output);
        output.checkRange("--seeds", seeds, 1, 1e15);
        output.checkRange("--threads", engineOptions.threads, 1, 1024);
        AtomicLong seedsRun = new AtomicLong();
        long startNanos = System.nanoTime();
        try (InterruptHandler interrupts = new InterruptHandler()) {
            SeedSearch.Counterexample counterexample;
            try (Progress progress = output.progress("seeds", seeds)) {
                counterexample = search(
                        interrupts.cancelled(), count -> progress.stepTo(seedsRun.accumulateAndGet(count, Math::max)));
            } catch (ScenarioException e) {
                throw output.usageError(e.getMessage());
            }
            double seconds = (System.nanoTime() - startNanos) / 1e9;
            boolean finished = !interrupts.cancelled().get();
            Page page = new Page(Numbers.format(seedsRun.get()) + " seeds in " + Numbers.format(seconds) + " s");
            if (counterexample == null) {
                page.outcome(finished, finished ? "No invariant was violated." : "Interrupted; no violation so far.");
                return output.show(new Result(seedsRun.get(), seconds, finished, null, null, null), page, finished);
            }
            page.outcome(
                    false,
                    "Seed " + counterexample.seed() + " violates an invariant; shrunk in " + counterexample.attempts()
                            + " runs:");
            List<String> violations = counterexample.outcome().violations().stream()
                    .map(Violation::toString)
                    .toList();
            violations.forEach(violation -> page.outcome(false, "VIOLATED " + violation));
            String replay =
                    ScenarioOptions.commandLine(options.scenario, counterexample.seed(), counterexample.settings());
            Result result = new Result(seedsRun.get(), seconds, finished, counterexample.seed(), violations, replay);
            return output.show(result, page.reproduceWith(replay), false);
        }
    }

    private SeedSearch.@Nullable Counterexample search(AtomicBoolean cancelled, LongConsumer onProgress)
            throws InterruptedException {
        SeedSearch search = new SeedSearch(options.scenario, options.settings());
        if (engineOptions.sparkMaster == null)
            return search.run(firstSeed, seeds, engineOptions.threads, cancelled, onProgress);
        try (Engine engine = engineOptions.open(output)) {
            long[] count = {0};
            OptionalLong failingSeed = ParallelSeedSearch.firstFailing(
                    engine,
                    options.scenario,
                    options.settings(),
                    firstSeed,
                    seeds,
                    cancelled::get,
                    () -> onProgress.accept(++count[0]));
            return failingSeed.isEmpty() ? null : search.run(failingSeed.getAsLong(), 1, 1, cancelled, unused -> {});
        }
    }
}
