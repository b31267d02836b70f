package dev.grapevine.cli.sim;

import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Page;
import dev.grapevine.cli.output.ReportingCommand;
import dev.grapevine.cli.sweep.Point;
import dev.grapevine.cli.sweep.ResultTable;
import dev.grapevine.cli.sweep.Sweep;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code grapevine advise}: recommends a profile for a cluster from a precomputed sweep. */
@Command(
        name = "advise",
        description = {
            "Recommend a profile for a cluster and show its cost.",
            "The answer is looked up in precomputed simulations."
        },
        exitCodeList = {"0:a profile fits", "1:no profile fits the budget, or no data", "2:usage error"},
        footer = {"  grapevine advise --nodes 2000 --loss 1% --pauses 1s --budget 2KB/s"})
public final class AdviseCommand extends ReportingCommand {
    private static final String TABLE = "profiles";
    private static final double UNCOVERED = 1e9;

    @Option(names = "--nodes", paramLabel = "N", required = true, description = "Number of nodes in the cluster.")
    private int nodes;

    @Option(names = "--loss", paramLabel = "P", description = "Packet loss rate, such as 1%% (default: 0).")
    private double loss;

    @Option(
            names = "--pauses",
            paramLabel = "TIME",
            description = "Longest process pause, such as a GC pause (default: 1s).")
    private Duration pauses = Duration.ofSeconds(1);

    @Option(
            names = "--budget",
            paramLabel = "RATE",
            converter = Numbers.RateConverter.class,
            description = "Bandwidth per node, such as 2KB/s, excluding application messages.")
    private @Nullable Integer budget;

    /** One profile's results. The detection time is null if some node missed a crash during the one-minute run. */
    record ProfileResult(
            String profile,
            @Nullable Double detectionSeconds,
            double bytesPerNodePerSecond,
            double liveMembersFailed) {}

    /**
     * The {@code --json} document. The profile is null if none fits the budget or the table does not cover the cluster.
     */
    record Result(
            @Nullable String profile,
            boolean covered,
            Map<String, String> conditions,
            List<ProfileResult> profiles,
            String command) {}

    @Override
    public Integer call() throws IOException {
        output.checkRange("--nodes", nodes, 1, 1e6);
        output.checkRange("--loss", loss, 0, 1);
        List<Point> table = ResultTable.builtIn(TABLE);
        Map<String, String> nearest = table.stream()
                .map(Point::conditions)
                .min(Comparator.comparing(this::distance))
                .orElseThrow();
        List<Point> points = table.stream()
                .filter(point -> point.conditions().equals(nearest))
                .toList();
        boolean covered = distance(nearest) < UNCOVERED;
        Point best = points.stream()
                .filter(point -> covered && (budget == null || point.mean(1) <= budget))
                .min(Comparator.comparingDouble((Point point) -> point.mean(2))
                        .thenComparing(point -> !point.isDefault())
                        .thenComparingDouble(point -> point.mean(0)))
                .orElse(null);
        Result result = new Result(
                best == null ? null : profile(best),
                covered,
                nearest,
                points.stream()
                        .map(point -> new ProfileResult(
                                profile(point),
                                Double.isFinite(point.mean(0)) ? Numbers.round(point.mean(0)) : null,
                                point.mean(1),
                                point.mean(2)))
                        .toList(),
                ScenarioOptions.commandLine("plan", 1, settingsFor(covered ? nearest : requestedConditions(), best)));
        return output.show(result, page(result, best, points), best != null);
    }

    /** Returns the user's conditions, with at least ten nodes because the scenario crashes some. */
    private Map<String, String> requestedConditions() {
        return Map.of(
                "nodes", Integer.toString(Math.max(nodes, 10)),
                "network.loss", Numbers.format(loss),
                "let.pause", Math.max(1, pauses.toMillis()) + "ms");
    }

    private static Map<String, String> settingsFor(Map<String, String> conditions, @Nullable Point best) {
        Map<String, String> settings = new TreeMap<>(conditions);
        settings.put("profile", best == null ? "lan" : profile(best));
        return settings;
    }

    /**
     * Returns the logarithmic distance from the requested conditions, or more than {@link #UNCOVERED} if any of these
     * conditions is milder than requested.
     */
    private double distance(Map<String, String> conditions) {
        double distance = 0;
        double[][] pairs = {
            {nodes, Double.parseDouble(conditions.getOrDefault("nodes", "0"))},
            {loss * 1000, new Numbers.FractionConverter().convert(conditions.getOrDefault("network.loss", "0")) * 1000},
            {
                pauses.toMillis(),
                new Numbers.DurationConverter()
                        .convert(conditions.getOrDefault("let.pause", "1ms"))
                        .toMillis()
            }
        };
        for (double[] pair : pairs) {
            double logRatio = Math.log((pair[1] + 1) / (pair[0] + 1));
            distance += logRatio < 0 ? UNCOVERED * (1 - logRatio) : logRatio;
        }
        return distance;
    }

    private static String profile(Point point) {
        String profile = String.valueOf(point.settings().get("profile"));
        return profile.equals(Sweep.DEFAULT) ? "lan" : profile;
    }

    private Page page(Result result, @Nullable Point best, List<Point> points) {
        Page page = new Page("A profile for " + Numbers.count(nodes, "node"));
        int simulatedNodes = Integer.parseInt(result.conditions().getOrDefault("nodes", "0"));
        String size = Numbers.count(simulatedNodes, "node");
        String atSize = "at " + size + (simulatedNodes > nodes ? " (the next larger size that was simulated)" : "");
        if (!result.covered())
            page.outcome(
                    false,
                    "Your conditions are harsher than any simulated. These are the closest results, " + atSize
                            + "; yours may be worse.");
        else if (best == null && budget != null) {
            Point cheapest = points.stream()
                    .min(Comparator.comparingDouble(point -> point.mean(1)))
                    .orElseThrow();
            page.outcome(
                    false,
                    "No profile fits the budget of " + Numbers.count(budget, "byte") + " per second. The cheapest is "
                            + profile(cheapest) + ", with " + SweepPage.formatMean(cheapest.stats(1)) + " " + atSize
                            + ".");
        } else if (best != null)
            page.outcome(
                    true,
                    "Use the profile " + profile(best) + (best.isDefault() ? ", the default" : "")
                            + ": " + atSize + ", all detect a crash within about " + SweepPage.formatMean(best.stats(0))
                            + " s, and each sends " + SweepPage.formatMean(best.stats(1)) + " bytes per second.");
        page.table(
                "Profiles at " + size,
                List.of("", "detection time (s)", "bytes/s per node", "false positives"),
                points.stream()
                        .map(point -> Stream.concat(
                                        Stream.of(profile(point)),
                                        point.values().values().stream().map(SweepPage::formatWithRange))
                                .toList())
                        .toList());
        if (best != null && !best.isDefault())
            page.text("In a program: Grapevine.builder(\"a\").profile(Profile."
                    + profile(best).toUpperCase(Locale.ROOT) + ")");
        page.text("Simulated in one data centre with " + Point.describe(result.conditions())
                + ". Five nodes crash within 20 s, and 2 % of all nodes pause once.");
        return result.covered()
                ? page.reproduceWith(result.command())
                : page.text("Simulate yours: " + result.command());
    }
}
