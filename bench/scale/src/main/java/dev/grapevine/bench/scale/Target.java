package dev.grapevine.bench.scale;

import static dev.grapevine.bench.scale.Figures.seconds;
import static dev.grapevine.bench.scale.Figures.times;
import static dev.grapevine.bench.scale.Measurement.bySize;
import static dev.grapevine.bench.scale.Measurement.fullViews;
import static dev.grapevine.bench.scale.Measurement.steadyBySize;

import dev.grapevine.bench.scale.Measurement.Heap;
import dev.grapevine.bench.scale.Measurement.Load;
import dev.grapevine.bench.scale.Measurement.Recovery;
import dev.grapevine.bench.scale.Measurement.Spread;
import dev.grapevine.bench.scale.Measurement.Steady;
import dev.grapevine.cli.output.Numbers;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.DoubleFunction;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/**
 * A promise about scale, and whether the measured sizes keep it.
 *
 * @param met null if the run did not measure it
 */
record Target(String target, String measured, @Nullable Boolean met) {
    private static final double NEVER = Double.POSITIVE_INFINITY;
    /** Gossip moves in whole rounds, so a measured time only roughly follows log N. */
    private static final double LOG_TOLERANCE = 1.5;

    String status() {
        return met == null ? "not measured" : met ? "met" : "not met";
    }

    static List<Target> all(List<Measurement> sizes, List<FeatureLoad> features) {
        List<Target> targets = new ArrayList<>();
        if (!sizes.isEmpty() || features.isEmpty()) targets.addAll(all(sizes));
        FeatureLoad.index(features).forEach((feature, results) -> {
            NavigableMap<Integer, Load> loads = new TreeMap<>();
            Map<Integer, Double> failed = new TreeMap<>();
            results.forEach((members, result) -> {
                loads.put(members, result.load());
                if (result.operations() > 0)
                    failed.put(members, 100 - 100.0 * result.succeeded() / result.operations());
            });
            targets.add(growth(feature + ": the mean is", loads, Load::mean, 2));
            if (feature == Feature.QUORUM_RING)
                targets.add(growth(feature + ": the busiest node's load is", loads, Load::busiest, 3));
            if (!failed.isEmpty())
                targets.add(worst(
                        feature + ": at most 5 % of the operations fail",
                        failed,
                        5,
                        share -> Figures.whole(share) + " %"));
        });
        return targets;
    }

    static List<Target> all(List<Measurement> sizes) {
        List<Measurement> full = fullViews(sizes);
        NavigableMap<Integer, Steady> steady = bySize(full, Measurement::steady);
        NavigableMap<Integer, Spread> health = steadyBySize(full, Steady::health);
        List<Target> targets = new ArrayList<>();
        targets.add(loadIsFlat(steady));
        targets.add(worst(
                "the busiest node sends at most 3 times the mean",
                steadyBySize(sizes, s -> s.load().busiest() / s.load().mean()),
                3,
                Figures::times));
        targets.add(healthIsLogarithmic(health));
        targets.add(worst(
                "every health change is known to all within 2 s",
                steadyBySize(
                        full,
                        s -> s.health() == null ? null : orNever(s.health().maxSeconds())),
                2,
                value -> seconds(value, FleetRun.DRAIN_LIMIT)));
        targets.add(heapIsSmall(steady));
        targets.add(converges("all start at once", sizes, Measurement::start, Convergence.LIMIT.toSeconds()));
        addFault(targets, "a tenth restarts", sizes, Measurement::restart);
        addFault(targets, "a third is partitioned", sizes, Measurement::partition);
        return targets;
    }

    private static Target growth(
            String subject, NavigableMap<Integer, Load> loads, ToDoubleFunction<Load> figure, int limit) {
        Map<Integer, Double> factors = new TreeMap<>();
        loads.forEach((members, load) -> {
            if (members > loads.firstKey())
                factors.put(
                        members,
                        figure.applyAsDouble(load)
                                / figure.applyAsDouble(loads.firstEntry().getValue()));
        });
        return worst(
                subject + " at most " + limit + " times that at the smallest size", factors, limit, Figures::times);
    }

    private static Target loadIsFlat(NavigableMap<Integer, Steady> steady) {
        String target = "bytes/s per node at most double from the smallest size to the largest";
        if (steady.size() < 2) return unmeasured(target);
        double growth = steady.lastEntry().getValue().load().mean()
                / steady.firstEntry().getValue().load().mean();
        return new Target(target, times(growth) + range(steady), growth <= 2);
    }

    private static Target healthIsLogarithmic(NavigableMap<Integer, Spread> health) {
        String target = "the median health change grows with log N, within a factor of " + LOG_TOLERANCE;
        if (health.size() < 2) return unmeasured(target);
        Double first = health.firstEntry().getValue().medianSeconds();
        Double last = health.lastEntry().getValue().medianSeconds();
        if (first == null || last == null) return new Target(target, seconds(NEVER, FleetRun.DRAIN_LIMIT), false);
        double logGrowth = Math.log(health.lastKey()) / Math.log(health.firstKey());
        return new Target(
                target,
                times(last / first) + range(health) + "; log N: " + times(logGrowth),
                last / first <= logGrowth * LOG_TOLERANCE);
    }

    /** In a small cluster, the heap that a node needs in any case outweighs its services. */
    private static Target heapIsSmall(NavigableMap<Integer, Steady> steady) {
        String target = "at most 300 bytes of heap per service instance, at the largest size";
        Heap heap = steady.isEmpty() ? null : steady.lastEntry().getValue().heap();
        if (heap == null || heap.bytesPerInstance() == null) return unmeasured(target);
        return worst(target, Map.of(steady.lastKey(), heap.bytesPerInstance()), 300, Figures::whole);
    }

    private static void addFault(
            List<Target> targets,
            String fault,
            List<Measurement> sizes,
            Function<Measurement, @Nullable Recovery> phase) {
        Map<Integer, Double> counts = new TreeMap<>();
        bySize(sizes, phase).forEach((members, recovery) -> counts.put(members, (double) recovery.falseFailures()));
        targets.add(worst(fault + ": no reachable node is declared failed", counts, 0, Figures::whole));
        targets.add(converges(fault, sizes, phase, 60));
    }

    private static Target converges(
            String event, List<Measurement> sizes, Function<Measurement, @Nullable Recovery> phase, long limit) {
        Map<Integer, Double> times = new TreeMap<>();
        bySize(sizes, phase).forEach((members, recovery) -> times.put(members, orNever(recovery.seconds())));
        return worst(
                event + ": converged within " + limit + " s", times, limit, value -> seconds(value, Convergence.LIMIT));
    }

    /** Judges the highest value, and of equal ones that of the largest size. */
    private static Target worst(
            String target, Map<Integer, Double> values, double limit, DoubleFunction<String> format) {
        return values.entrySet().stream()
                .max(Map.Entry.<Integer, Double>comparingByValue().thenComparing(Map.Entry.comparingByKey()))
                .map(worst -> new Target(
                        target,
                        format.apply(worst.getValue()) + " at " + Numbers.format(worst.getKey()),
                        worst.getValue() <= limit))
                .orElse(unmeasured(target));
    }

    private static String range(NavigableMap<Integer, ?> sizes) {
        return " from " + Numbers.format(sizes.firstKey()) + " to " + Numbers.format(sizes.lastKey());
    }

    private static double orNever(@Nullable Double seconds) {
        return seconds == null ? NEVER : seconds;
    }

    private static Target unmeasured(String target) {
        return new Target(target, "–", null);
    }
}
