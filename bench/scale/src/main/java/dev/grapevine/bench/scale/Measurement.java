package dev.grapevine.bench.scale;

import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The results at one cluster size. Times are virtual unless stated. A phase is null if it was left out or not reached.
 *
 * @param start from starting all members at once
 * @param restart from restarting a tenth of the members at once
 * @param partition from the end of the partition of a third of the members
 * @param events the steps of the simulation, a measure of its work that is the same on every machine
 * @param wallSeconds how long the simulation took
 */
record Measurement(
        int members,
        boolean partialView,
        Recovery start,
        @Nullable Steady steady,
        @Nullable Recovery restart,
        @Nullable Recovery partition,
        long events,
        double wallSeconds) {
    /**
     * The cluster under its steady load.
     *
     * @param health null without health changes
     * @param topic null without messages
     * @param falseFailures see {@link Recovery}
     */
    record Steady(
            Load load, @Nullable Spread health, @Nullable Spread topic, Heap heap, int falseFailures) {}

    /**
     * Bytes sent per second and member, with IP, UDP and TCP headers.
     *
     * @param byProtocol the mean without those headers and the envelope
     * @param crossZoneShare of all bytes, {@code 0..1}
     * @param payloadCrossings how often the payload of one topic message crosses between zones; null without messages
     */
    record Load(
            double mean,
            double busiest,
            String busiestMember,
            Map<String, Double> byProtocol,
            double crossZoneShare,
            @Nullable Double payloadCrossings) {}

    /**
     * The time until the last member has an update. It is null if the update did not reach all members.
     *
     * @param missed the pairs of an update and a member that never got it
     */
    record Spread(
            int updates,
            @Nullable Double medianSeconds,
            @Nullable Double maxSeconds,
            long missed) {}

    /**
     * The heap of the largest of a few members.
     *
     * @param bytesPerInstance all of it, divided by the service instances in the cluster; null without services
     */
    record Heap(long bytes, @Nullable Double bytesPerInstance, Map<String, Long> byPackage) {}

    /**
     * How the cluster came to agree.
     *
     * @param seconds until all parts agreed at once; null if they did not within {@link Convergence#LIMIT}
     * @param secondsByPart until each part first agreed; null likewise
     * @param falseFailures the running members that were listed as failed by one that could reach them throughout
     */
    record Recovery(@Nullable Double seconds, Map<String, @Nullable Double> secondsByPart, int falseFailures) {}

    static List<Measurement> fullViews(List<Measurement> sizes) {
        return sizes.stream().filter(size -> !size.partialView).toList();
    }

    /** Returns a figure by the number of members, without the sizes that lack it. */
    static <T> NavigableMap<Integer, T> bySize(List<Measurement> sizes, Function<Measurement, @Nullable T> figure) {
        NavigableMap<Integer, T> values = new TreeMap<>();
        for (Measurement size : sizes) {
            T value = figure.apply(size);
            if (value != null) values.put(size.members(), value);
        }
        return values;
    }

    /** Like {@link #bySize}, for a figure of the steady phase. */
    static <T> NavigableMap<Integer, T> steadyBySize(List<Measurement> sizes, Function<Steady, @Nullable T> figure) {
        return bySize(sizes, size -> size.steady == null ? null : figure.apply(size.steady));
    }
}
