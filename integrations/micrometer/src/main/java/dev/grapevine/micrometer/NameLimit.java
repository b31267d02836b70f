package dev.grapevine.micrometer;

import dev.grapevine.Meters.Sample;
import dev.grapevine.Metric;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/** Bounds the names that each metric has in its tags. Those that come first keep their place. Thread-safe. */
final class NameLimit {
    static final int MAX_NAMES = 64;
    static final String OTHER = "_other";

    private final Map<Metric, Set<String>> admitted = new ConcurrentHashMap<>();

    /** Returns the series that a sample counts for. */
    Series seriesOf(Sample sample) {
        Metric metric = sample.metric();
        if (!isLimited(metric) || admits(metric, sample.tags().getFirst())) return new Series(metric, sample.tags());
        List<String> tags = new ArrayList<>(sample.tags());
        tags.set(0, OTHER);
        return new Series(metric, tags);
    }

    /**
     * An alert compares the local instances of a service across all nodes, so a healthy service would hide a failed one under a
     * shared name. Their number is bounded by what this process has registered.
     */
    private static boolean isLimited(Metric metric) {
        return metric.hasNameTag() && metric != Metric.SERVICE_LOCAL_INSTANCES;
    }

    private boolean admits(Metric metric, String name) {
        Set<String> names = admitted.computeIfAbsent(metric, absent -> ConcurrentHashMap.newKeySet());
        if (!names.contains(name) && names.size() < MAX_NAMES) {
            synchronized (this) {
                if (names.size() < MAX_NAMES) names.add(name);
            }
        }
        return names.contains(name);
    }

    /** Frees the places of all names that these samples lack. */
    void retain(List<Sample> samples) {
        admitted.forEach((metric, names) -> names.retainAll(samples.stream()
                .filter(sample -> sample.metric() == metric)
                .map(sample -> sample.tags().getFirst())
                .collect(Collectors.toSet())));
    }
}
