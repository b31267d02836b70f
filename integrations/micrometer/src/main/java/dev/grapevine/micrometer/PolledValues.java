package dev.grapevine.micrometer;

import dev.grapevine.Meters;
import dev.grapevine.Meters.Sample;
import dev.grapevine.Metric;
import io.micrometer.core.instrument.Clock;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;

/** The gauges and totals of a node, by series. They are cached briefly, so that one scrape reads the node once. */
final class PolledValues {
    private static final long CACHE_NANOS = 500_000_000;

    private final Meters meters;
    private final Clock clock;
    private final NameLimit names = new NameLimit();
    private Map<Series, Double> cached = Map.of(); // guarded by this, like the next
    private long cachedNanos;

    PolledValues(Meters meters, Clock clock) {
        this.meters = meters;
        this.clock = clock;
    }

    /** Returns the series that exist now. */
    synchronized Set<Series> series() {
        // Measuring the lag causes traffic, so that waits until somebody reads a meter.
        Set<Series> series =
                new HashSet<>(read(metric -> metric != Metric.STATE_LAG).keySet());
        series.add(new Series(Metric.STATE_LAG, List.of()));
        cached = Map.of();
        return series;
    }

    /** Returns 0 for a series that has ended and whose meter is not removed yet. */
    synchronized double get(Series series) {
        if (cached.isEmpty() || clock.monotonicTime() - cachedNanos > CACHE_NANOS) {
            cached = read(metric -> true);
            cachedNanos = clock.monotonicTime();
        }
        return cached.getOrDefault(series, 0.0);
    }

    private Map<Series, Double> read(Predicate<Metric> wanted) {
        List<Sample> samples = meters.read(wanted);
        names.retain(samples);
        Map<Series, Double> values = new HashMap<>();
        for (Sample sample : samples) values.merge(names.seriesOf(sample), sample.value(), mergerOf(sample.metric()));
        return values;
    }

    /** Shares and ages do not add up, so merged names show the worst of them. */
    private static BinaryOperator<Double> mergerOf(Metric metric) {
        if (metric == Metric.JOB_SINCE_FAILURE) return Math::min;
        return metric.type() == Metric.Type.RATIO ? Math::max : Double::sum;
    }
}
