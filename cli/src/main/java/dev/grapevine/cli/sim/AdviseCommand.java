package dev.grapevine.cli.sim;

import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.Page;
import dev.grapevine.cli.sweep.Point;
import dev.grapevine.cli.sweep.Sweep;
import dev.grapevine.cli.sweep.Table;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code grapevine advise}: the profile for a cluster, from a table of simulations. */
@Command(
        name = "advise",
        description = {
            "Say which profile suits a cluster, and what it costs.",
            "The answer comes at once, from simulations that were made before."
        },
        mixinStandardHelpOptions = true,
        exitCodeList = {"0:a profile suits", "1:none keeps the budget, or nothing is known", "2:wrong usage"},
        footer = {"  grapevine advise --nodes 2000 --loss 1% --pauses 1s --budget 2KB/s"})
public final class AdviseCommand implements Callable<Integer> {
    private static final String TABLE = "profiles";
    private static final double UNCOVERED = 1e9;

    @Option(names = "--nodes", paramLabel = "N", required = true, description = "How many nodes the cluster has.")
    private int nodes;

    @Option(names = "--loss", paramLabel = "P", description = "The share of lost packets, such as 1%% (default: 0).")
    private double loss;

    @Option(
            names = "--pauses",
            paramLabel = "TIME",
            description = "How long a node may stand still, for example to collect garbage (default: 1s).")
    private Duration pauses = Duration.ofSeconds(1);

    @Option(
            names = "--budget",
            paramLabel = "RATE",
            converter = Numbers.RateConverter.class,
            description = "What a node may send, such as 2KB/s, without your own messages.")
    private @Nullable Integer budget;

    @Mixin
    private Output output = new Output();

    /** A profile in the answer. Its time is null if not all nodes learned of each crash within a minute. */
    record Choice(
            String profile,
            @Nullable Double secondsUntilAllKnowOfACrash,
            double bytesASecond,
            double liveMembersFailed) {}

    /** The JSON document; the profile is null if none keeps the budget, or the table does not cover the cluster. */
    record Result(
            @Nullable String profile,
            boolean covered,
            Map<String, String> measuredWith,
            List<Choice> choices,
            String again) {}

    @Override
    public Integer call() throws IOException {
        output.checkRange("--nodes", nodes, 1, 1e6);
        output.checkRange("--loss", loss, 0, 1);
        List<Point> all = Table.shipped(TABLE);
        Map<String, String> nearest = all.stream()
                .map(Point::conditions)
                .min(Comparator.comparing(this::distance))
                .orElseThrow();
        List<Point> points =
                all.stream().filter(point -> point.conditions().equals(nearest)).toList();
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
                        .map(point -> new Choice(
                                profile(point),
                                Double.isFinite(point.mean(0)) ? Numbers.round(point.mean(0)) : null,
                                point.mean(1),
                                point.mean(2)))
                        .toList(),
                ScenarioOptions.replay("plan", 1, again(covered ? nearest : asked(), best)));
        return output.show(result, page(result, best, points), best != null);
    }

    /** The conditions of the user's own cluster. The scenario needs some nodes to crash. */
    private Map<String, String> asked() {
        return Map.of(
                "nodes", Integer.toString(Math.max(nodes, 10)),
                "network.loss", Numbers.format(loss),
                "let.pause", Math.max(1, pauses.toMillis()) + "ms");
    }

    private static Map<String, String> again(Map<String, String> conditions, @Nullable Point best) {
        Map<String, String> settings = new TreeMap<>(conditions);
        settings.put("profile", best == null ? "lan" : profile(best));
        return settings;
    }

    /** Small for the mildest conditions that are no milder than those asked for; beyond {@link #UNCOVERED} for others. */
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
            double steps = Math.log((pair[1] + 1) / (pair[0] + 1));
            distance += steps < 0 ? UNCOVERED * (1 - steps) : steps;
        }
        return distance;
    }

    private static String profile(Point point) {
        String profile = String.valueOf(point.settings().get("profile"));
        return profile.equals(Sweep.DEFAULT) ? "lan" : profile;
    }

    private Page page(Result result, @Nullable Point best, List<Point> points) {
        Page page = new Page("A profile for " + Numbers.count(nodes, "node"));
        if (!result.covered())
            page.outcome(
                    false, "The table has no cluster as hard as yours. This is the closest, but yours may do worse.");
        else if (best == null && budget != null) {
            Point cheapest = points.stream()
                    .min(Comparator.comparingDouble(point -> point.mean(1)))
                    .orElseThrow();
            page.outcome(
                    false,
                    "No profile keeps the budget of " + Numbers.count(budget, "byte") + " a second. The cheapest is "
                            + profile(cheapest) + ", with " + SweepPage.text(cheapest, 1) + ".");
        } else if (best != null)
            page.outcome(
                    true,
                    "Use the profile " + profile(best) + (best.isDefault() ? ", the default" : "")
                            + ": all nodes know of a crash after about " + SweepPage.text(best, 0)
                            + " s, and each sends " + SweepPage.text(best, 1) + " bytes a second.");
        page.table(
                "The profiles",
                List.of(
                        "",
                        "seconds until all know of a crash",
                        "bytes a second and node",
                        "live members declared failed"),
                points.stream()
                        .map(point -> Stream.concat(
                                        Stream.of(profile(point)),
                                        point.values().values().stream().map(SweepPage::spread))
                                .toList())
                        .toList());
        if (best != null && !best.isDefault())
            page.text("In a program: Grapevine.named(\"a\").profile(Profile."
                    + profile(best).toUpperCase(Locale.ROOT) + ")");
        page.text("Measured in one data centre with " + Point.words(result.measuredWith())
                + ". Five nodes crash within 20 s, and 2 % of all pause once.");
        return result.covered() ? page.reproduceWith(result.again()) : page.text("Simulate yours: " + result.again());
    }
}
