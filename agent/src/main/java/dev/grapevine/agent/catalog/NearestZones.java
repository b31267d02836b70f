package dev.grapevine.agent.catalog;

import dev.grapevine.Grapevine;
import dev.grapevine.membership.Member;
import dev.grapevine.runtime.Driver;
import dev.grapevine.runtime.ExtensionHost;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/**
 * Ranks the zones by their round-trip time from this agent. It is measured, because network coordinates take long to
 * converge in a large cluster. Thread-safe.
 */
final class NearestZones {
    private static final Duration TICK = Duration.ofSeconds(1);
    private static final int MAX_PINGS_PER_TICK = 8;
    private static final int TICKS_PER_REFRESH = 10;
    private static final int SAMPLES = 5;
    private static final long MAX_SAMPLE_NANOS = 2_000_000_000; // after a lost packet, a cached coordinate comes later
    // Zones that are about equally far, such as those of one region, share a rank, and so the load.
    private static final double TIE_FACTOR = 1.25;
    private static final long TIE_NANOS = 2_000_000;
    private static final long PAUSE_NANOS = 100_000_000; // or the first response would count for both requests
    private static final int UNKNOWN = Integer.MAX_VALUE;

    private final Grapevine node;
    private final Runnable onChange;
    private final RandomGenerator random;
    private final Map<String, ArrayDeque<Long>> samplesByZone = new TreeMap<>(); // guarded by this
    private volatile Map<String, Integer> ranks = Map.of(); // of the other zones, from 1
    private long ticks;

    /** @param onChange called when the order of the zones has changed */
    NearestZones(Grapevine node, Runnable onChange) {
        this.node = node;
        this.onChange = onChange;
        random = new SplittableRandom(node.name().hashCode());
        node.every(TICK, this::tick);
    }

    /** See {@link Catalog#preferNearestZone}. */
    List<Instance> select(List<Instance> instances, Predicate<Instance> isUsable) {
        String own = ownZone();
        if (own.isEmpty()) return instances;
        Map<String, Integer> known = ranks;
        ToIntFunction<Instance> rank = instance -> instance.zone().equalsIgnoreCase(own)
                ? 0
                : known.getOrDefault(instance.zone().toLowerCase(Locale.ROOT), UNKNOWN);
        int nearest = instances.stream().filter(isUsable).mapToInt(rank).min().orElse(UNKNOWN);
        return nearest == UNKNOWN
                ? instances
                : instances.stream()
                        .filter(instance -> rank.applyAsInt(instance) == nearest)
                        .toList();
    }

    private String ownZone() {
        return node.member(node.name()).map(NearestZones::zoneOf).orElse("");
    }

    private static String zoneOf(Member member) {
        return member.tags().asMap().getOrDefault(Instance.ZONE, "").toLowerCase(Locale.ROOT);
    }

    private synchronized void tick() {
        String own = ownZone();
        if (own.isEmpty()) return;
        List<Member> members = node.members();
        Map<String, List<Member>> others =
                members.stream().filter(Member::isLive).collect(Collectors.groupingBy(NearestZones::zoneOf));
        others.keySet().removeAll(Set.of(own, ""));
        samplesByZone.keySet().retainAll(others.keySet());
        rank();
        others.entrySet().stream()
                .filter(zone -> samples(zone.getKey()).size() < SAMPLES)
                .limit(MAX_PINGS_PER_TICK)
                .forEach(zone -> ping(anyOf(zone.getValue())));
        if (++ticks % TICKS_PER_REFRESH != 0) return;
        // Any member, not any zone: all agents would ask the few members of a small one.
        Member member = anyOf(members);
        if (others.containsKey(zoneOf(member))) ping(member);
    }

    private Member anyOf(List<Member> members) {
        return members.get(random.nextInt(members.size()));
    }

    /** Times the second of two requests, since the first may wait for address validation or a handshake. */
    private void ping(Member member) {
        node.coordinate(member.name())
                .thenCompose(first -> ExtensionHost.of(node).driver().delay(PAUSE_NANOS))
                .thenRun(() -> timeRequest(member));
    }

    private void timeRequest(Member member) {
        Driver clock = ExtensionHost.of(node).driver();
        long sentNanos = clock.nowNanos();
        node.coordinate(member.name()).thenRun(() -> addSample(zoneOf(member), clock.nowNanos() - sentNanos));
    }

    private synchronized void addSample(String zone, long nanos) {
        if (nanos > MAX_SAMPLE_NANOS) return;
        ArrayDeque<Long> samples = samples(zone);
        if (samples.size() == SAMPLES) samples.removeFirst();
        samples.add(nanos);
    }

    private ArrayDeque<Long> samples(String zone) {
        return samplesByZone.computeIfAbsent(zone, absent -> new ArrayDeque<>());
    }

    /** Queues make a sample too long, and the response to an earlier request makes it too short. */
    private static long median(Collection<Long> samples) {
        return samples.stream().sorted().toList().get(samples.size() / 2);
    }

    private void rank() {
        List<Map.Entry<String, Long>> nearestFirst = samplesByZone.entrySet().stream()
                .filter(zone -> !zone.getValue().isEmpty())
                .map(zone -> Map.entry(zone.getKey(), median(zone.getValue())))
                .sorted(Map.Entry.comparingByValue())
                .toList();
        Map<String, Integer> next = new HashMap<>();
        int rank = 0;
        double limitNanos = -1;
        for (Map.Entry<String, Long> zone : nearestFirst) {
            if (zone.getValue() > limitNanos) {
                rank++;
                limitNanos = TIE_FACTOR * zone.getValue() + TIE_NANOS;
            }
            next.put(zone.getKey(), rank);
        }
        if (next.equals(ranks)) return;
        ranks = next;
        onChange.run();
    }
}
