package dev.grapevine.cli.sim;

import com.fasterxml.jackson.annotation.JsonAnyGetter;
import dev.grapevine.cli.output.InterruptHandler;
import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.Progress;
import dev.grapevine.sim.scenario.Scenario;
import dev.grapevine.sim.scenario.ScenarioResult;
import dev.grapevine.sim.scenario.ScenarioRun;
import dev.grapevine.sim.scenario.Timeline;
import dev.grapevine.sim.scenario.Violation;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code grapevine sim run}: runs one scenario with one seed. */
@Command(
        name = "run",
        description = "Run a scenario in virtual time and report its metrics.",
        footer = {
            "  grapevine sim run crash-ten --seed 7",
            "  grapevine sim run churn --set network.loss=0.2 --json",
            ScenarioOptions.LIST
        })
public final class RunCommand implements Callable<Integer> {
    private static final long SLICE_NANOS = 250_000_000L;

    @Mixin
    private ScenarioOptions options = new ScenarioOptions();

    @Mixin
    private Output.Seeded output = new Output.Seeded();

    /** The {@code --json} document. The metrics are flattened into its top level. */
    record Result(
            String scenario,
            long seed,
            int nodes,
            String hash,
            boolean finished,
            double simulatedSeconds,
            double wallSeconds,
            long events,
            long eventsPerSecond,
            List<String> violations,
            String replay,
            @JsonAnyGetter Map<String, @Nullable Object> metrics) {}

    @Override
    public Integer call() throws IOException {
        options.check(output);
        long seed = output.seed(1);
        Scenario scenario = output.validated(() -> Scenario.read(options.scenario, seed, options.settings()));
        ScenarioRun run = new ScenarioRun(scenario);
        Timeline timeline = output.hasReport() ? run.timeline() : null;
        long startNanos = System.nanoTime();
        try (InterruptHandler interrupts = new InterruptHandler()) {
            try (Progress progress = output.progress("simulated ms", scenario.durationNanos() / 1_000_000)) {
                while (!interrupts.cancelled().get() && run.runUntilNanos(run.nowNanos() + SLICE_NANOS))
                    progress.stepTo(run.nowNanos() / 1_000_000);
            }
            ScenarioResult outcome = run.finish();
            double wallSeconds = (System.nanoTime() - startNanos) / 1e9;
            boolean finished = run.nowNanos() >= scenario.durationNanos();
            Result result = new Result(
                    outcome.scenario(),
                    seed,
                    outcome.nodes(),
                    String.format(Locale.ROOT, "%016x", outcome.hash()),
                    finished,
                    outcome.simulatedNanos() / 1e9,
                    wallSeconds,
                    outcome.events(),
                    Math.round(outcome.events() / wallSeconds),
                    outcome.violations().stream().map(Violation::toString).toList(),
                    ScenarioOptions.commandLine(options.scenario, seed, options.settings()),
                    outcome.metrics());
            return output.show(result, ScenarioPage.of(result, run, timeline), outcome.passed() && finished);
        }
    }
}
