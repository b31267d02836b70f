package dev.grapevine.cli.sim;

import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Page;
import dev.grapevine.cli.sweep.Point;
import dev.grapevine.cli.sweep.Run;
import dev.grapevine.cli.sweep.Sweep;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Renders the results of a sweep and recommends settings. */
final class SweepPage {
    static final String NOT_MEASURED = "not measured";

    /** Relative differences below this are treated as noise. */
    private static final double NOISE_MARGIN = 0.05;

    /** Labels for the default metrics. */
    private static final Map<String, String> LABELS = Map.of(
            "detectionAllSeconds.max", "detection time (s)",
            "settledBytesPerNodePerSecond", "bytes/s per node",
            "liveMembersFailed", "false positives");

    private final Sweep sweep;
    private final Map<Map<String, String>, List<Point>> pointsByConditions = new LinkedHashMap<>();
    private final List<Point> frontier = new ArrayList<>();
    private final List<String> advice = new ArrayList<>();

    SweepPage(Sweep sweep, List<Point> points) {
        this.sweep = sweep;
        for (Point point : points)
            pointsByConditions
                    .computeIfAbsent(point.conditions(), unused -> new ArrayList<>())
                    .add(point);
        pointsByConditions.forEach((condition, group) -> {
            if (sweep.metrics().size() > 1) frontier.addAll(Point.frontier(group));
            String recommendation = advice(group);
            if (recommendation != null)
                advice.add((condition.isEmpty() ? "" : "With " + Point.describe(condition) + ": ") + recommendation);
        });
    }

    /** Returns one recommendation per combination of conditions. */
    List<String> advice() {
        return advice;
    }

    /** Returns the points that are Pareto-optimal in speed and cost among those with the same conditions. */
    List<Point> frontier() {
        return frontier;
    }

    /** Returns a recommendation, or null if there is nothing to compare yet. */
    private @Nullable String advice(List<Point> points) {
        Point baseline = points.stream().filter(Point::isDefault).findFirst().orElse(null);
        if (baseline == null || points.size() < 2 || sweep.metrics().size() < 2) return null;
        if (Point.frontier(points).isEmpty()) return null;
        Point best = Point.fastest(points, baseline.mean(1) * (1 + NOISE_MARGIN), baseline)
                .orElse(baseline);
        if (best.mean(0) > baseline.mean(0) * (1 - NOISE_MARGIN)) {
            Optional<Point> cheap = Point.cheapest(points, baseline.mean(0) * (1 + NOISE_MARGIN), baseline);
            if (cheap.isEmpty() || cheap.get().mean(1) > baseline.mean(1) * (1 - NOISE_MARGIN))
                return "keep the defaults. Without more errors, nothing was faster at the same cost,"
                        + " or cheaper at the same speed: " + summary(baseline, null) + ".";
            best = cheap.get();
        }
        return "set " + Point.describe(best.choices()) + ": " + summary(best, baseline) + ".";
    }

    private static String summary(Point point, @Nullable Point baseline) {
        List<String> summary = new ArrayList<>();
        point.values().forEach((name, stats) -> {
            String comparison = baseline == null
                    ? ""
                    : " (defaults " + formatMean(baseline.values().get(name)) + ")";
            summary.add(label(name) + " " + formatMean(stats) + comparison);
        });
        return String.join(", ", summary);
    }

    static String label(String metric) {
        return LABELS.getOrDefault(metric, Page.label(metric).replace('.', ' '));
    }

    static String formatMean(Point.@Nullable Stats stats) {
        if (stats == null || !stats.isMeasured()) return NOT_MEASURED;
        if (Double.isInfinite(stats.mean())) return Run.NEVER;
        return Numbers.format(stats.mean() >= 100 ? Math.rint(stats.mean()) : Math.rint(stats.mean() * 100) / 100);
    }

    Page page(SweepCommand.Result result) {
        Page page = new Page("Sweep of " + sweep.scenario() + ": "
                + Numbers.count(result.points().size(), "combination") + ", "
                + Numbers.count(result.completedRuns(), "run"));
        if (!result.finished()) page.outcome(false, "Interrupted: run the same command to resume.");
        int failed = result.points().stream()
                .mapToInt(point -> point.failures().size())
                .sum();
        if (failed > 0)
            page.outcome(
                    false,
                    failed + " of " + Numbers.count(result.completedRuns(), "run") + " failed; they are listed below.");
        else if (advice.isEmpty() && result.finished())
            page.outcome(
                    true,
                    frontier.isEmpty() && sweep.metrics().size() > 1
                            ? "No run failed. A recommendation needs figures for "
                                    + label(sweep.metrics().get(0)) + " and "
                                    + label(sweep.metrics().get(1)) + "."
                            : "No run failed. For a recommendation, vary a setting, and include its default among the values.");
        for (String recommendation : advice)
            page.outcome(true, recommendation.substring(0, 1).toUpperCase(Locale.ROOT) + recommendation.substring(1));
        if (!frontier.isEmpty()) addCharts(page);
        addTable(page);
        if (result.points().stream()
                .anyMatch(point -> point.values().size() < sweep.metrics().size()))
            page.text(
                    "A figure is not measured if the runs give no occasion, such as a detection time without a crash.");
        addFailures(page);
        return page.text("All runs are in " + result.table() + ", one row each.");
    }

    private void addTable(Page page) {
        List<String> columns = new ArrayList<>(sweep.keys().stream()
                .map(key -> Point.describe(Map.of(key, "")).strip())
                .toList());
        for (String metric : sweep.metrics()) columns.add(label(metric));
        List<List<String>> rows = new ArrayList<>();
        for (List<Point> points : pointsByConditions.values()) {
            List<Point> displayed = new ArrayList<>(points);
            if (points.stream().anyMatch(frontier::contains))
                displayed.removeIf(point -> !frontier.contains(point) && !point.isDefault());
            for (Point point : displayed) {
                List<String> row = new ArrayList<>(point.settings().values());
                point.values().values().forEach(stats -> row.add(formatWithRange(stats)));
                rows.add(row);
            }
        }
        page.table(
                frontier.isEmpty()
                        ? "Results: mean (min to max over the seeds)"
                        : "Defaults and Pareto frontier of speed and cost: mean (min to max)",
                columns,
                rows);
    }

    /** Formats the mean, followed by the range over the seeds. */
    static String formatWithRange(Point.Stats stats) {
        return stats.min() == stats.max() || !Double.isFinite(stats.mean())
                ? formatMean(stats)
                : formatMean(stats) + " (" + Numbers.format(Math.rint(stats.min() * 100) / 100) + " to "
                        + Numbers.format(Math.rint(stats.max() * 100) / 100) + ")";
    }

    private void addFailures(Page page) {
        List<List<String>> rows = new ArrayList<>();
        for (List<Point> points : pointsByConditions.values())
            for (Point point : points)
                point.failures()
                        .forEach((seed, reason) -> rows.add(List.of(
                                reason,
                                ScenarioOptions.commandLine(
                                        sweep.scenario(), seed, sweep.settings(point.settings())))));
        page.table("Failed runs", List.of("reason", "reproduce with"), rows);
    }

    private void addCharts(Page page) {
        List<Map<String, Object>> displayed = new ArrayList<>();
        pointsByConditions.forEach((condition, points) -> points.forEach(point -> {
            Map<String, Object> fields = new LinkedHashMap<>();
            fields.put("conditions", condition.isEmpty() ? "all" : Point.describe(condition));
            fields.put("settings", point.settings());
            fields.put("name", point.isDefault() ? "the defaults" : Point.describe(point.choices()));
            fields.put("isDefault", point.isDefault());
            fields.put("optimal", frontier.contains(point));
            fields.put(
                    "values",
                    point.values().values().stream()
                            .map(stats -> Double.isFinite(stats.mean())
                                    ? List.of(stats.min(), stats.mean(), stats.max())
                                    : List.of())
                            .toList());
            fields.put(
                    "measured",
                    point.values().values().stream()
                            .map(Point.Stats::isMeasured)
                            .toList());
            displayed.add(fields);
        }));
        page.script(
                "sweep",
                "Speed and cost",
                Map.of(
                        "points",
                        displayed,
                        "choices",
                        sweep.keys().stream().filter(Sweep::isChoice).toList(),
                        "metrics",
                        sweep.metrics().stream().map(SweepPage::label).toList()));
    }
}
