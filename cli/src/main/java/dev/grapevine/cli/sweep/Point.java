package dev.grapevine.cli.sweep;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * One combination of settings, with what its runs measured.
 *
 * @param settings the keys that vary
 * @param values for each measure, over all seeds
 * @param runs how many there are so far
 * @param broken the runs that broke a rule or failed, by their seed
 */
public record Point(Map<String, String> settings, Map<String, Spread> values, int runs, Map<Long, String> broken) {
    /** A measure over some seeds; infinite if it was not reached in one of them. */
    public record Spread(double least, double mean, double most) {
        static Spread of(List<String> values) {
            double[] all = values.stream()
                    .mapToDouble(value -> value.isEmpty() ? Double.POSITIVE_INFINITY : Double.parseDouble(value))
                    .sorted()
                    .toArray();
            double sum = 0;
            for (double value : all) sum += value;
            return new Spread(all[0], sum / all.length, all[all.length - 1]);
        }
    }

    /** The mean of the measure with this number. The first measure is the speed, the second the cost, others are faults. */
    public double mean(int measure) {
        return values.values().stream().skip(measure).findFirst().orElseThrow().mean();
    }

    /** The part of the settings that nobody can choose. */
    public Map<String, String> conditions() {
        return part(false);
    }

    /** The part of the settings that a user chooses. */
    public Map<String, String> choices() {
        return part(true);
    }

    private Map<String, String> part(boolean chosen) {
        Map<String, String> part = new LinkedHashMap<>(settings);
        part.keySet().removeIf(key -> Sweep.isChoice(key) != chosen);
        return part;
    }

    /** Whether the nodes have the default settings. */
    public boolean isDefault() {
        return choices().values().stream().allMatch(Sweep.DEFAULT::equals);
    }

    /** Whether no run of this point failed, and it makes no more mistakes than {@code other}. */
    private boolean isAsSafeAs(Point other) {
        if (!broken.isEmpty()) return false;
        for (int i = 2; i < values.size(); i++) if (mean(i) > other.mean(i)) return false;
        return true;
    }

    /** The points that no other beats in speed and cost at once, from the fastest to the cheapest. */
    public static List<Point> frontier(List<Point> points) {
        List<Point> sorted = points.stream()
                .filter(point -> Double.isFinite(point.mean(0)) && point.broken.isEmpty())
                .sorted(Comparator.comparingDouble((Point point) -> point.mean(0))
                        .thenComparingDouble(point -> point.mean(1)))
                .toList();
        List<Point> frontier = new ArrayList<>();
        for (Point point : sorted)
            if (frontier.isEmpty() || point.mean(1) < frontier.getLast().mean(1)) frontier.add(point);
        return frontier;
    }

    /** The fastest point that costs at most {@code most} and makes no more mistakes than {@code than}. */
    public static Optional<Point> fastest(List<Point> points, double most, Point than) {
        return frontier(points).stream()
                .filter(point -> point.mean(1) <= most && point.isAsSafeAs(than))
                .findFirst();
    }

    /** The cheapest point that takes at most {@code most} and makes no more mistakes than {@code than}. */
    public static Optional<Point> cheapest(List<Point> points, double most, Point than) {
        return frontier(points).reversed().stream()
                .filter(point -> point.mean(0) <= most && point.isAsSafeAs(than))
                .findFirst();
    }

    /** Settings as people read them: {@code probe 500ms, gossip fanout 4}. */
    public static String words(Map<String, String> settings) {
        return Stream.of(settings)
                .flatMap(all -> all.entrySet().stream())
                .map(entry -> entry.getKey()
                                .replaceFirst("^(settings|let|network)\\.", "")
                                .replace('-', ' ') + " " + entry.getValue())
                .reduce((one, two) -> one + ", " + two)
                .orElse("no settings");
    }
}
