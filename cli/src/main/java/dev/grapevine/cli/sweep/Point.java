package dev.grapevine.cli.sweep;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * One combination of settings and its results.
 *
 * @param settings the values of the swept keys
 * @param values each metric's statistics over the seeds
 * @param runs number of finished runs
 * @param failures the violation or error of each failed run, by seed
 */
public record Point(Map<String, String> settings, Map<String, Stats> values, int runs, Map<Long, String> failures) {
    /** A metric's statistics over the seeds that measured it; NaN if none did. {@link Run#NEVER} counts as infinite. */
    public record Stats(double min, double mean, double max) {
        static Stats of(List<String> values) {
            double[] sorted = values.stream()
                    .filter(value -> !value.isEmpty())
                    .mapToDouble(
                            value -> value.equals(Run.NEVER) ? Double.POSITIVE_INFINITY : Double.parseDouble(value))
                    .sorted()
                    .toArray();
            if (sorted.length == 0) return new Stats(Double.NaN, Double.NaN, Double.NaN);
            double sum = 0;
            for (double value : sorted) sum += value;
            return new Stats(sorted[0], sum / sorted.length, sorted[sorted.length - 1]);
        }

        public boolean isMeasured() {
            return !Double.isNaN(mean);
        }
    }

    /** Returns the mean of the metric at this index: 0 is speed, 1 is cost, and the rest count errors. */
    public double mean(int metric) {
        return stats(metric).mean();
    }

    public Stats stats(int metric) {
        return values.values().stream().skip(metric).findFirst().orElseThrow();
    }

    /** Returns the settings that describe the environment, such as cluster size and packet loss. */
    public Map<String, String> conditions() {
        return select(false);
    }

    /** Returns the settings that a user can tune. */
    public Map<String, String> choices() {
        return select(true);
    }

    private Map<String, String> select(boolean tunable) {
        Map<String, String> selected = new LinkedHashMap<>(settings);
        selected.keySet().removeIf(key -> Sweep.isChoice(key) != tunable);
        return selected;
    }

    /** Returns whether all tunable settings have their defaults. */
    public boolean isDefault() {
        return choices().values().stream().allMatch(Sweep.DEFAULT::equals);
    }

    /** Returns whether no run of this point failed and no error metric exceeds that of {@code other}. */
    private boolean isAsSafeAs(Point other) {
        if (!failures.isEmpty()) return false;
        for (int i = 2; i < values.size(); i++) if (mean(i) > other.mean(i)) return false;
        return true;
    }

    /** Returns the Pareto frontier of speed and cost, from fastest to cheapest. */
    public static List<Point> frontier(List<Point> points) {
        List<Point> sorted = points.stream()
                .filter(point ->
                        Double.isFinite(point.mean(0)) && point.stats(1).isMeasured() && point.failures.isEmpty())
                .sorted(Comparator.comparingDouble((Point point) -> point.mean(0))
                        .thenComparingDouble(point -> point.mean(1)))
                .toList();
        List<Point> frontier = new ArrayList<>();
        for (Point point : sorted)
            if (frontier.isEmpty() || point.mean(1) < frontier.getLast().mean(1)) frontier.add(point);
        return frontier;
    }

    /** Returns the fastest point that costs at most {@code maxCost} and has no more errors than {@code baseline}. */
    public static Optional<Point> fastest(List<Point> points, double maxCost, Point baseline) {
        return frontier(points).stream()
                .filter(point -> point.mean(1) <= maxCost && point.isAsSafeAs(baseline))
                .findFirst();
    }

    /** Returns the cheapest point that takes at most {@code maxTime} and has no more errors than {@code baseline}. */
    public static Optional<Point> cheapest(List<Point> points, double maxTime, Point baseline) {
        return frontier(points).reversed().stream()
                .filter(point -> point.mean(0) <= maxTime && point.isAsSafeAs(baseline))
                .findFirst();
    }

    /** Formats settings for display: {@code probe interval 500ms, gossip fanout 4}. */
    public static String describe(Map<String, String> settings) {
        return settings.entrySet().stream()
                .map(entry -> entry.getKey()
                                .replaceFirst("^(settings|let|network)\\.", "")
                                .replace('-', ' ') + " " + entry.getValue())
                .reduce((left, right) -> left + ", " + right)
                .orElse("no settings");
    }
}
