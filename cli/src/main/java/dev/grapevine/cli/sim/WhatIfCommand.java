package dev.grapevine.cli.sim;

import dev.grapevine.cli.output.InterruptHandler;
import dev.grapevine.cli.output.KeyOptions;
import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.Page;
import dev.grapevine.cli.sweep.Point;
import dev.grapevine.cli.sweep.Run;
import dev.grapevine.cli.sweep.Threads;
import dev.grapevine.recording.KeyFinder;
import dev.grapevine.recording.MissingKeyException;
import dev.grapevine.recording.RecordingException;
import dev.grapevine.sim.replay.ClusterReplay;
import dev.grapevine.sim.replay.RecordedScenario;
import dev.grapevine.sim.scenario.Scenario;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code grapevine sim what-if}: a recorded day again, with more nodes or other settings. */
@Command(
        name = "what-if",
        description = {
            "Simulate what happened to a recorded cluster again, with more nodes or other settings.",
            "Record with 'grapevine demo --record DIR', or with record(DIR) in a program."
        },
        mixinStandardHelpOptions = true,
        footer = {
            "  grapevine demo --kill 1 --record rec",
            "  grapevine sim what-if rec --nodes x10 --set probe.interval=2s"
        })
public final class WhatIfCommand implements Callable<Integer> {
    @Parameters(paramLabel = "RECORDING", description = "The directory with the recordings of all nodes.")
    private Path recording = Path.of("");

    @Option(names = "--nodes", paramLabel = "N", description = "How many nodes, or x10 for ten times as many.")
    private String nodes = "x1";

    @Option(
            names = "--set",
            paramLabel = "KEY=VALUE",
            description =
                    "Change a value of the scenario, as in 'sim run'; probe.interval means settings.probe-interval.")
    private Map<String, String> set = new LinkedHashMap<>();

    @Mixin
    private KeyOptions keys = new KeyOptions();

    @Mixin
    private Output.Seeded output = new Output.Seeded();

    /** The JSON document: what happened, the same in the simulator, and what would have happened. */
    record Result(int nodes, int simulatedNodes, long seed, List<Day> days, String scenario) {}

    /** Values are null if something never happened. */
    record Day(
            String name,
            @Nullable Double secondsUntilAllKnewOfACrash,
            @Nullable Double bytesPerNodePerSecond,
            @Nullable Double liveMembersDeclaredFailed,
            String broken) {
        static Day of(String name, List<@Nullable Double> values, String broken) {
            return new Day(name, values.get(0), values.get(1), values.get(2), broken);
        }
    }

    @Override
    public Integer call() throws IOException {
        RecordedScenario day;
        try {
            day = ClusterReplay.of(recording, KeyFinder.among(keys.load(output)))
                    .recordedScenario();
        } catch (MissingKeyException missing) {
            throw output.usageError(missing.getMessage() + " (give it with --key-file)");
        } catch (RecordingException bad) {
            throw output.usageError(bad.getMessage());
        }
        double times = times(day.nodes());
        Map<String, String> changes = new LinkedHashMap<>();
        set.forEach((key, value) ->
                changes.put(key.replaceFirst("^(probe|gossip)\\.interval$", "settings.$1-interval"), value));
        Map<String, @Nullable Double> real = day.measured();
        List<String> measures = List.copyOf(real.keySet());
        long seed = output.seed(1);
        List<Run> runs = List.of(
                new Run("the recording", day.scenario(1), Map.of(), seed, measures),
                new Run("the recording", day.scenario(times), changes, seed, measures));
        int simulated = 0;
        for (Run run : runs)
            simulated = output.validated(() -> Scenario.read(run.source(), run.text(), seed, run.settings()))
                    .nodes();
        Run.@Nullable Result[] results = new Run.Result[runs.size()];
        try (InterruptHandler interruption = new InterruptHandler()) {
            new Threads(runs.size())
                    .run(runs, interruption.cancelled()::get, (index, result) -> results[index] = result);
            List<Day> days = new ArrayList<>(
                    List.of(Day.of("what happened", new ArrayList<@Nullable Double>(real.values()), "")));
            String[] names = {"the same, simulated", "what if"};
            for (int i = 0; i < names.length; i++) {
                Run.Result result = results[i];
                if (result == null) continue;
                List<@Nullable Double> values = new ArrayList<>();
                for (String value : result.values()) values.add(number(value));
                days.add(Day.of(names[i], values, result.broken()));
            }
            Result all = new Result(day.nodes(), simulated, seed, days, day.scenario(times));
            return output.show(all, page(all, changes), Arrays.stream(results).allMatch(result -> result != null));
        }
    }

    private double times(int recorded) {
        try {
            double times = nodes.startsWith("x")
                    ? Double.parseDouble(nodes.substring(1))
                    : new Numbers.IntegerConverter().convert(nodes) / (double) recorded;
            if (times > 0 && times * recorded <= 100_000) return times;
        } catch (NumberFormatException noNumber) {
            // The exception below reports it.
        }
        throw output.usageError("--nodes is '" + nodes + "': give a number of nodes, or x10 for ten times as many");
    }

    private static @Nullable Double number(String value) {
        return value.isEmpty() ? null : Double.valueOf(value);
    }

    private static Page page(Result result, Map<String, String> changes) {
        Page page = new Page("What if: " + Numbers.count(result.nodes(), "recorded node") + ", "
                + Numbers.format(result.simulatedNodes()) + " simulated");
        if (!changes.isEmpty()) page.text("With " + Point.words(changes));
        page.records("The same day", result.days());
        if (result.days().stream().anyMatch(day -> day.secondsUntilAllKnewOfACrash() == null))
            page.text("–: nothing crashed, or the day ended before all nodes knew of it.");
        return page.text("Faults hit as many nodes as in reality, or as many times more, but not the same ones.");
    }
}
