package dev.grapevine.cli.sim;

import dev.grapevine.cli.output.InterruptHandler;
import dev.grapevine.cli.output.KeyOptions;
import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.Page;
import dev.grapevine.cli.sweep.Point;
import dev.grapevine.cli.sweep.Run;
import dev.grapevine.cli.sweep.ThreadEngine;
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
import picocli.CommandLine.TypeConversionException;

/** {@code grapevine sim what-if}: simulates a recorded cluster with more nodes or different settings. */
@Command(
        name = "what-if",
        description = {
            "Simulate a recorded cluster's history with more nodes or different settings.",
            "Record with 'grapevine demo --record DIR', or with record(DIR) in a program."
        },
        footer = {
            "  grapevine demo --kill 1 --record rec",
            "  grapevine sim what-if rec --nodes x10 --set probe.interval=2s"
        })
public final class WhatIfCommand implements Callable<Integer> {
    @Parameters(paramLabel = "RECORDING", description = "The directory with the recordings of all nodes.")
    private Path recording = Path.of("");

    @Option(names = "--nodes", paramLabel = "N", description = "Number of nodes, or x10 for ten times as many.")
    private String nodes = "x1";

    @Option(
            names = "--set",
            paramLabel = "KEY=VALUE",
            description = "Override a scenario value, as in 'sim run'; probe.interval means settings.probe-interval.")
    private Map<String, String> overrides = new LinkedHashMap<>();

    @Mixin
    private KeyOptions keys = new KeyOptions();

    @Mixin
    private Output.Seeded output = new Output.Seeded();

    /**
     * The {@code --json} document. Its variants are the recording, its simulation, and the simulation with the changes.
     */
    record Result(int nodes, int simulatedNodes, long seed, List<Variant> variants, String scenario) {}

    /** The metrics of one variant. A metric is null if its event never occurred. */
    record Variant(
            String name,
            @Nullable Double detectionSeconds,
            @Nullable Double bytesPerNodePerSecond,
            @Nullable Double liveMembersFailed,
            String failure) {
        static Variant of(String name, List<@Nullable Double> values, String failure) {
            return new Variant(name, values.get(0), values.get(1), values.get(2), failure);
        }
    }

    @Override
    public Integer call() throws IOException {
        RecordedScenario recorded;
        try {
            recorded = ClusterReplay.of(recording, KeyFinder.among(keys.load(output)))
                    .recordedScenario();
        } catch (MissingKeyException e) {
            throw output.usageError(e.getMessage() + " (pass it with --key-file)");
        } catch (RecordingException e) {
            throw output.usageError(e.getMessage());
        }
        double factor = scaleFactor(recorded.nodes());
        Map<String, String> changes = new LinkedHashMap<>();
        overrides.forEach((key, value) ->
                changes.put(key.replaceFirst("^(probe|gossip)\\.interval$", "settings.$1-interval"), value));
        Map<String, @Nullable Double> recordedMetrics = recorded.measured();
        List<String> metrics = List.copyOf(recordedMetrics.keySet());
        long seed = output.seed(1);
        List<Run> runs = List.of(
                new Run("the recording", recorded.scenario(1), Map.of(), seed, metrics),
                new Run("the recording", recorded.scenario(factor), changes, seed, metrics));
        int simulatedNodes = 0;
        for (Run run : runs)
            simulatedNodes = output.validated(
                            () -> Scenario.read(run.source(), run.scenarioText(), seed, run.settings()))
                    .nodes();
        Run.@Nullable Result[] results = new Run.Result[runs.size()];
        try (InterruptHandler interrupts = new InterruptHandler()) {
            new ThreadEngine(runs.size())
                    .run(runs, interrupts.cancelled()::get, (index, result) -> results[index] = result);
            List<Variant> variants = new ArrayList<>(
                    List.of(Variant.of("recorded", new ArrayList<@Nullable Double>(recordedMetrics.values()), "")));
            String[] names = {"simulated", "what if"};
            for (int i = 0; i < names.length; i++) {
                Run.Result result = results[i];
                if (result == null) continue;
                List<@Nullable Double> values = new ArrayList<>();
                for (String value : result.values())
                    values.add(value.isEmpty() || value.equals(Run.NEVER) ? null : Double.valueOf(value));
                variants.add(Variant.of(names[i], values, result.failure()));
            }
            Result comparison = new Result(recorded.nodes(), simulatedNodes, seed, variants, recorded.scenario(factor));
            return output.show(
                    comparison,
                    page(comparison, changes),
                    Arrays.stream(results)
                            .allMatch(
                                    result -> result != null && result.failure().isEmpty()));
        }
    }

    private double scaleFactor(int recordedNodes) {
        try {
            double factor = nodes.startsWith("x")
                    ? Double.parseDouble(nodes.substring(1))
                    : new Numbers.IntegerConverter().convert(nodes) / (double) recordedNodes;
            if (factor > 0 && factor * recordedNodes <= 100_000) return factor;
        } catch (NumberFormatException | TypeConversionException e) {
            // Reported as a usage error below.
        }
        throw output.usageError("--nodes must be a node count or a factor such as x10: " + nodes);
    }

    private static Page page(Result result, Map<String, String> changes) {
        Page page = new Page("What if: " + Numbers.count(result.nodes(), "recorded node") + ", "
                + Numbers.format(result.simulatedNodes()) + " simulated");
        addOutcome(page, result.variants());
        if (!changes.isEmpty()) page.text("With " + Point.describe(changes));
        page.records("Comparison", result.variants());
        if (result.variants().stream().anyMatch(variant -> variant.detectionSeconds() == null))
            page.text("–: nothing crashed, or the run ended before all nodes detected it.");
        return page.text("Faults hit the same fraction of nodes as in the recording, but not the same nodes.");
    }

    private static void addOutcome(Page page, List<Variant> variants) {
        if (variants.size() < 3) {
            page.outcome(false, "Interrupted: there is nothing to compare.");
            return;
        }
        Variant before = variants.get(1);
        Variant after = variants.get(2);
        if (!after.failure().isEmpty()) page.outcome(false, "The run with the changes failed: " + after.failure());
        page.outcome(
                after.failure().isEmpty(),
                "With the changes: "
                        + String.join(
                                ", ",
                                compare("detection time", after.detectionSeconds(), before.detectionSeconds(), " s"),
                                compare(
                                        "traffic per node",
                                        after.bytesPerNodePerSecond(),
                                        before.bytesPerNodePerSecond(),
                                        " B/s"),
                                compare("false positives", after.liveMembersFailed(), before.liveMembersFailed(), ""))
                        + ".");
    }

    private static String compare(String metric, @Nullable Double after, @Nullable Double before, String unit) {
        if (after == null) return metric + " unknown";
        String value = metric + " " + Numbers.format(after) + unit;
        if (before == null) return value;
        return value + (after.equals(before) ? " as before" : " instead of " + Numbers.format(before));
    }
}
