package dev.grapevine.cli.sim;

import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Page;
import dev.grapevine.cli.sweep.Point;
import dev.grapevine.cli.sweep.Sweep;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Prints the results of a sweep for people, and recommends settings. */
final class SweepPage {
    /** Differences below this share may be chance. */
    private static final double CLOSE = 0.05;

    /** The measures of a sweep that names none. */
    private static final Map<String, String> WORDS = Map.of(
            "detectionAllSeconds.max", "seconds until all know of a crash",
            "settledBytesPerNodePerSecond", "bytes a second and node",
            "liveMembersFailed", "live members declared failed");

    private final Sweep sweep;
    private final Map<Map<String, String>, List<Point>> conditions = new LinkedHashMap<>();
    private final List<Point> frontier = new ArrayList<>();
    private final List<String> advice = new ArrayList<>();

    SweepPage(Sweep sweep, List<Point> points) {
        this.sweep = sweep;
        for (Point point : points)
            conditions
                    .computeIfAbsent(point.conditions(), none -> new ArrayList<>())
                    .add(point);
        conditions.forEach((condition, some) -> {
            if (sweep.measures().size() > 1) frontier.addAll(Point.frontier(some));
            String sentence = advice(some);
            if (sentence != null)
                advice.add((condition.isEmpty() ? "" : "With " + Point.words(condition) + ": ") + sentence);
        });
    }

    /** A sentence for each combination of conditions. */
    List<String> advice() {
        return advice;
    }

    /** The points that no other beats in speed and cost at once, under the same conditions. */
    List<Point> frontier() {
        return frontier;
    }

    private static Optional<Point> defaults(List<Point> points) {
        return points.stream().filter(Point::isDefault).findFirst();
    }

    /** Null if there is nothing to compare yet. */
    private @Nullable String advice(List<Point> points) {
        Point base = defaults(points).orElse(null);
        if (base == null || points.size() < 2 || sweep.measures().size() < 2) return null;
        Point best = Point.fastest(points, base.mean(1) * (1 + CLOSE), base).orElse(base);
        if (best.mean(0) > base.mean(0) * (1 - CLOSE)) {
            Optional<Point> cheap = Point.cheapest(points, base.mean(0) * (1 + CLOSE), base);
            if (cheap.isEmpty() || cheap.get().mean(1) > base.mean(1) * (1 - CLOSE))
                return "keep the defaults. Without more mistakes, nothing was faster for the same price,"
                        + " or cheaper at the same speed: " + figures(base, null) + ".";
            best = cheap.get();
        }
        return "set " + Point.words(best.choices()) + ": " + figures(best, base) + ".";
    }

    private static String figures(Point point, @Nullable Point base) {
        List<String> figures = new ArrayList<>();
        point.values().forEach((name, all) -> {
            String than = base == null ? "" : " (defaults " + text(base.values().get(name)) + ")";
            figures.add(text(all) + " " + words(name) + than);
        });
        return String.join(", ", figures);
    }

    static String words(String measure) {
        return WORDS.getOrDefault(measure, Page.label(measure).replace('.', ' '));
    }

    /** The mean of the measure with this number. */
    static String text(Point point, int measure) {
        return text(point.values().values().stream().skip(measure).findFirst().orElse(null));
    }

    private static String text(Point.@Nullable Spread all) {
        if (all == null || !Double.isFinite(all.mean())) return "never";
        return Numbers.format(all.mean() >= 100 ? Math.rint(all.mean()) : Math.rint(all.mean() * 100) / 100);
    }

    Page page(SweepCommand.Result result) {
        Page page = new Page("Sweep of " + sweep.scenario() + ": "
                + Numbers.count(result.points().size(), "combination") + ", " + Numbers.count(result.done(), "run"));
        if (!result.whole()) page.outcome(false, "Stopped early: the same command does the rest.");
        for (String sentence : advice)
            page.outcome(true, sentence.substring(0, 1).toUpperCase(java.util.Locale.ROOT) + sentence.substring(1));
        if (!frontier.isEmpty()) draw(page);
        tables(page);
        broken(page);
        return page.text("All runs are in " + result.table() + ", a line for each.");
    }

    private void tables(Page page) {
        List<String> columns = new ArrayList<>(sweep.keys().stream()
                .map(key -> Point.words(Map.of(key, "")).strip())
                .toList());
        for (String measure : sweep.measures()) columns.add(words(measure));
        List<List<String>> rows = new ArrayList<>();
        for (List<Point> points : conditions.values()) {
            List<Point> shown = frontier.isEmpty() ? points : new ArrayList<>(points);
            if (!frontier.isEmpty()) shown.removeIf(point -> !frontier.contains(point) && !point.isDefault());
            for (Point point : shown) {
                List<String> row = new ArrayList<>(point.settings().values());
                point.values().values().forEach(all -> row.add(spread(all)));
                rows.add(row);
            }
        }
        page.table(
                frontier.isEmpty()
                        ? "Results: mean (least to most of the seeds)"
                        : "The defaults, and all that nothing beats in speed and cost at once: mean (least to most)",
                columns,
                rows);
    }

    /** The mean; behind it the range over the seeds. */
    static String spread(Point.Spread all) {
        return all.least() == all.most() || !Double.isFinite(all.mean())
                ? text(all)
                : text(all) + " (" + Numbers.format(Math.rint(all.least() * 100) / 100) + " to "
                        + Numbers.format(Math.rint(all.most() * 100) / 100) + ")";
    }

    private void broken(Page page) {
        List<List<String>> rows = new ArrayList<>();
        for (List<Point> points : conditions.values())
            for (Point point : points)
                point.broken()
                        .forEach((seed, why) -> rows.add(List.of(
                                why,
                                ScenarioOptions.replay(sweep.scenario(), seed, sweep.settings(point.settings())))));
        page.table("Runs that broke a rule or failed", List.of("why", "again"), rows);
    }

    private void draw(Page page) {
        List<Map<String, Object>> shown = new ArrayList<>();
        conditions.forEach((condition, points) -> points.forEach(point -> {
            Map<String, Object> one = new LinkedHashMap<>();
            one.put("conditions", condition.isEmpty() ? "all" : Point.words(condition));
            one.put("settings", point.settings());
            one.put("name", point.isDefault() ? "the defaults" : Point.words(point.choices()));
            one.put("usual", point.isDefault());
            one.put("best", frontier.contains(point));
            one.put(
                    "values",
                    point.values().values().stream()
                            .map(all -> Double.isFinite(all.mean())
                                    ? List.of(all.least(), all.mean(), all.most())
                                    : List.of())
                            .toList());
            shown.add(one);
        }));
        page.script(
                "sweep",
                "Speed and cost",
                Map.of(
                        "points",
                        shown,
                        "choices",
                        sweep.keys().stream().filter(Sweep::isChoice).toList(),
                        "measures",
                        sweep.measures().stream().map(SweepPage::words).toList()));
    }
}
