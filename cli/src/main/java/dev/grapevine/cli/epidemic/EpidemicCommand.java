package dev.grapevine.cli.epidemic;

import dev.grapevine.cli.output.InterruptHandler;
import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.Progress;
import dev.grapevine.sim.epidemic.Experiment;
import java.io.IOException;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code grapevine sim epidemic}: runs the epidemic engine and compares its statistics with theory. */
@Command(
        name = "epidemic",
        description = "Simulate epidemics among 1 to 1e9 nodes and compare them with theory.",
        footer = {
            "  grapevine sim epidemic --nodes 1e6 --runs 100",
            "  grapevine sim epidemic --nodes 1e8 --exchange push --json",
            "  grapevine sim epidemic --nodes 1000 --rumor feedback-counter:3 --runs 2000",
            "  grapevine sim epidemic --nodes 1e5 --overlay regular:5 --crash 30% --report out.html"
        })
public final class EpidemicCommand implements Callable<Integer> {
    @Mixin
    private EpidemicOptions options = new EpidemicOptions();

    @Mixin
    private Output.Seeded output = new Output.Seeded();

    @Override
    public Integer call() throws IOException, InterruptedException {
        long seed = output.seed(1);
        Experiment experiment = output.validated(() -> options.experiment(seed));
        try (InterruptHandler interrupts = new InterruptHandler()) {
            boolean finished;
            try (Progress progress = output.progress("runs", experiment.runs())) {
                int liveNodes = experiment.epidemic().live();
                finished = interrupts.run(() -> experiment.run((run, round, informed) -> {
                    if (round < 0) progress.step();
                    else
                        progress.note(
                                String.format(Locale.ROOT, "round %d: %.4f %%", round, 100.0 * informed / liveNodes));
                }));
            }
            EpidemicResult result = new EpidemicResult(options, seed, experiment, experiment.summary(), finished);
            return output.show(result.document(), EpidemicPage.of(result), finished);
        }
    }
}
