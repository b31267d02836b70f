package dev.grapevine.cli.sim;

import dev.grapevine.cli.ExitCode;
import dev.grapevine.cli.output.InterruptHandler;
import dev.grapevine.cli.output.Numbers;
import dev.grapevine.sim.scenario.Scenario;
import dev.grapevine.sim.scenario.ScenarioRun;
import dev.grapevine.sim.scenario.Transcript;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code grapevine sim trace}: prints the events of a run, one per line. */
@Command(
        name = "trace",
        description =
                "Print a transcript of a run: the time in seconds, the node, and the messages it sent or received.",
        footer = {"  grapevine sim trace failover --seed 7 --until 3s --node 2", ScenarioOptions.LIST})
public final class TraceCommand implements Callable<Integer> {
    private static final long SLICE_NANOS = 100_000_000L;

    @Mixin
    private ScenarioOptions options = new ScenarioOptions();

    @Option(names = "--seed", paramLabel = "N", description = "The seed of the run (default: 1).")
    private long seed = 1;

    @Option(
            names = "--until",
            paramLabel = "TIME",
            converter = Numbers.SecondsConverter.class,
            description = "Stop at this simulated time (default: the end).")
    private double untilSeconds = Double.MAX_VALUE;

    @Option(names = "--node", paramLabel = "N", description = "Only this node: 7 for n7 (default: all).")
    private int node = -1;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() {
        CommandLine command = spec.commandLine();
        if (!(untilSeconds > 0)) throw new ParameterException(command, "--until must be positive");
        Scenario scenario;
        try {
            scenario = Scenario.read(options.scenario, seed, options.settings());
        } catch (IllegalArgumentException e) {
            throw new ParameterException(command, String.valueOf(e.getMessage()));
        }
        if (node >= scenario.nodes() || node < -1)
            throw new ParameterException(
                    command, "--node " + node + ": the nodes are n0 to n" + (scenario.nodes() - 1));
        ScenarioRun run = new ScenarioRun(scenario);
        run.onEvent(new Transcript(command.getOut()::println, node));
        long untilNanos = (long) Math.min(untilSeconds * 1e9, (double) scenario.durationNanos());
        try (InterruptHandler interrupts = new InterruptHandler()) {
            while (run.nowNanos() < untilNanos && !interrupts.cancelled().get())
                run.runUntilNanos(Math.min(untilNanos, run.nowNanos() + SLICE_NANOS));
            command.getOut().flush();
        }
        return ExitCode.OK;
    }
}
