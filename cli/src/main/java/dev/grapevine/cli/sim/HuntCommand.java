package dev.grapevine.cli.sim;

import dev.grapevine.cli.output.InterruptHandler;
import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.Page;
import dev.grapevine.cli.output.Progress;
import dev.grapevine.cli.sweep.Engine;
import dev.grapevine.cli.sweep.Seeds;
import dev.grapevine.sim.scenario.ScenarioException;
import dev.grapevine.sim.scenario.SeedSearch;
import dev.grapevine.sim.scenario.Violation;
import java.io.IOException;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code grapevine sim hunt}: runs many seeds of a scenario until one breaks a rule, and shrinks that run. */
@Command(
        name = "hunt",
        description = "Look for a seed that breaks a rule, make its run small, and print how to replay it.",
        mixinStandardHelpOptions = true,
        footer = {"  grapevine sim hunt swarm --seeds 1000", ScenarioOptions.LIST})
public final class HuntCommand implements Callable<Integer> {
    @Mixin
    private ScenarioOptions options = new ScenarioOptions();

    @Option(names = "--seeds", paramLabel = "N", required = true, description = "How many seeds to run.")
    private long seeds;

    @Option(names = "--seed", paramLabel = "N", description = "The first seed (default: ${DEFAULT-VALUE}).")
    private long first = 1;

    @Mixin
    private EngineOptions engines = new EngineOptions();

    @Mixin
    private Output output = new Output();

    /** The JSON document; the last three are null if no rule was broken. */
    record Result(
            long seeds,
            double seconds,
            boolean whole,
            @Nullable Long seed,
            @Nullable List<String> breaches,
            @Nullable String replay) {}

    @Override
    public Integer call() throws InterruptedException, IOException {
        output.checkRange("--seeds", seeds, 1, 1e15);
        output.checkRange("--threads", engines.threads, 1, 1024);
        AtomicLong done = new AtomicLong();
        long began = System.nanoTime();
        try (InterruptHandler interruption = new InterruptHandler()) {
            SeedSearch.Counterexample found;
            try (Progress progress = output.progress("seeds", seeds)) {
                found = hunt(
                        interruption.cancelled(), count -> progress.stepTo(done.accumulateAndGet(count, Math::max)));
            } catch (ScenarioException wrong) {
                throw output.usageError(wrong.getMessage());
            }
            double seconds = (System.nanoTime() - began) / 1e9;
            boolean whole = !interruption.cancelled().get();
            Page page = new Page(Numbers.format(done.get()) + " seeds in " + Numbers.format(seconds) + " s");
            if (found == null) {
                page.outcome(whole, whole ? "No rule was broken." : "Stopped; no rule was broken so far.");
                return output.show(new Result(done.get(), seconds, whole, null, null, null), page, whole);
            }
            page.text("Seed " + found.seed() + " breaks a rule; made small in " + found.attempts() + " runs:");
            List<String> breaches = found.outcome().violations().stream()
                    .map(Violation::toString)
                    .toList();
            breaches.forEach(breach -> page.outcome(false, "BROKEN " + breach));
            String replay = ScenarioOptions.replay(options.scenario, found.seed(), found.settings());
            Result result = new Result(done.get(), seconds, whole, found.seed(), breaches, replay);
            return output.show(result, page.reproduceWith(replay), false);
        }
    }

    private SeedSearch.@Nullable Counterexample hunt(AtomicBoolean stop, LongConsumer done)
            throws InterruptedException {
        SeedSearch hunt = new SeedSearch(options.scenario, options.settings());
        if (engines.spark == null) return hunt.run(first, seeds, engines.threads, stop, done);
        try (Engine engine = engines.open(output)) {
            long[] count = {0};
            OptionalLong broken = Seeds.firstBroken(
                    engine,
                    options.scenario,
                    options.settings(),
                    first,
                    seeds,
                    stop::get,
                    () -> done.accept(++count[0]));
            return broken.isEmpty() ? null : hunt.run(broken.getAsLong(), 1, 1, stop, once -> {});
        }
    }
}
