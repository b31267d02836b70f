package dev.grapevine.history;

import dev.grapevine.Codec;
import dev.grapevine.LwwMap;
import dev.grapevine.MultiValueMap;
import dev.grapevine.NodeState;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.random.RandomGenerator;

/** Writes values with a time to live, some against a permanent rival, and reads all replicas twice a second. */
final class ExpiryWorkload implements Workload {
    static final double SAMPLE_INTERVAL = 0.5;
    private static final int SAMPLES_TO_NOTICE = 4; // a node reads its wall clock once a second
    private static final String MAP = "expiring";

    enum Kind {
        LWW,
        MULTI_VALUE,
        NODE_STATE
    }

    /** Writes a unique value, which is permanent if {@code ttlMillis} is 0. A key has at most one value of each sort. */
    record Put(Kind kind, String key, String value, long ttlMillis, long wallMillis) {}

    /** The write has completed, by the writer's wall clock. */
    record Applied(String value, long wallMillis) {}

    /** The values that a replica shows. Its wall clock has been at {@code wallMillis} or later for over a second. */
    record Shown(long wallMillis, Set<String> values) {}

    record Clock(long wallMillis) {}

    /** The final contents of the LWW map, as read and as its listener was told. */
    record Listened(Map<String, String> read, Map<String, String> told) {}

    private final Cluster cluster;
    private final History history;
    private final RandomGenerator random;
    private final Map<Instance, Deque<Long>> recentClocks = new HashMap<>();
    private final Map<Instance, Map<String, String>> told = new HashMap<>();
    private int keys;

    ExpiryWorkload(Cluster cluster) {
        this.cluster = cluster;
        this.history = cluster.history;
        this.random = cluster.random;
        cluster.every(SAMPLE_INTERVAL, () -> history.running().forEach(this::sample));
    }

    @Override
    public void open(Instance instance) {
        Map<String, String> latest = new TreeMap<>(read(instance)); // what was restored is no change
        told.put(instance, latest);
        lww(instance)
                .onChange(change -> latest.compute(
                        change.key(), (key, old) -> change.value() == null ? null : label(change.value())));
    }

    @Override
    public void step(Instance instance) {
        if (random.nextBoolean()) return;
        Kind kind = cluster.pick(List.of(Kind.values()));
        String key = "x" + keys++;
        long ttlMillis = random.nextLong(1, cluster.pick(List.of(3_000L, 30_000L)));
        if (kind == Kind.NODE_STATE || random.nextBoolean()) {
            put(instance, kind, key, ttlMillis, random.nextInt(5) == 0 ? 3_000 : 0);
            return;
        }
        boolean expiringFirst = random.nextBoolean();
        put(instance, kind, key, expiringFirst ? ttlMillis : 0, 0);
        cluster.after(random.nextDouble(3), () -> {
            if (!cluster.active().isEmpty())
                put(cluster.pick(cluster.active()), kind, key, expiringFirst ? 0 : ttlMillis, 0);
        });
    }

    @Override
    public void beforeEnd(Instance instance) {
        step(instance);
    }

    @Override
    public void finish(Instance instance) {
        sample(instance);
        history.add(instance, new Listened(read(instance), new TreeMap<>(told.get(instance))));
    }

    private void put(Instance instance, Kind kind, String key, long ttlMillis, int padding) {
        String value = key + (ttlMillis == 0 ? "p" : "e");
        byte[] bytes = (value + " ".repeat(padding)).getBytes(StandardCharsets.UTF_8);
        Duration ttl = Duration.ofMillis(ttlMillis);
        MultiValueMap.Read<byte[]> nothing = siblings(instance).get("never written");
        history.call(instance, new Put(kind, key, value, ttlMillis, wallMillis(instance)), () -> switch (kind) {
                    case LWW ->
                        ttl.isZero()
                                ? lww(instance).put(key, bytes)
                                : lww(instance).put(key, bytes, ttl);
                    case MULTI_VALUE ->
                        ttl.isZero()
                                ? siblings(instance).put(key, bytes, nothing)
                                : siblings(instance).put(key, bytes, nothing, ttl);
                    case NODE_STATE ->
                        instance.node.state().nodeState(Codec.BYTES).put(key, bytes, ttl);
                })
                .thenRun(() -> history.add(instance, new Applied(value, wallMillis(instance))));
    }

    private void sample(Instance instance) {
        history.add(instance, new Clock(wallMillis(instance)));
        Deque<Long> clocks = recentClocks.computeIfAbsent(instance, absent -> new ArrayDeque<>());
        if (!instance.isActive()) {
            clocks.clear();
            return;
        }
        clocks.add(lowestClockSinceLastSample(instance));
        if (clocks.size() > SAMPLES_TO_NOTICE) clocks.remove();

        Set<String> values = new TreeSet<>(read(instance).values());
        for (String key : siblings(instance).keys())
            siblings(instance).get(key).values().forEach(value -> values.add(label(value)));
        NodeState<byte[]> nodeState = instance.node.state().nodeState(Codec.BYTES);
        for (Instance owner : history.instances())
            nodeState.asMap(owner.name).values().forEach(value -> values.add(label(value)));
        history.add(instance, new Shown(clocks.size() < SAMPLES_TO_NOTICE ? 0 : Collections.min(clocks), values));
    }

    /** A clock can step back and forward again between two samples. */
    private long lowestClockSinceLastSample(Instance instance) {
        return history.events(Nemesis.ClockJumped.class).stream()
                .filter(jump -> jump.instance() == instance && jump.at() >= history.now() - SAMPLE_INTERVAL)
                .mapToLong(jump -> jump.fact().toMillis())
                .reduce(wallMillis(instance), Math::min);
    }

    private static Map<String, String> read(Instance instance) {
        Map<String, String> contents = new TreeMap<>();
        LwwMap<byte[]> map = lww(instance);
        for (String key : map.keys()) contents.put(key, label(map.get(key).orElseThrow()));
        return contents;
    }

    private long wallMillis(Instance instance) {
        return cluster.simulation().epochMillis(cluster.host(instance));
    }

    private static String label(byte[] value) {
        return new String(value, StandardCharsets.UTF_8).trim();
    }

    private static LwwMap<byte[]> lww(Instance instance) {
        return instance.node.state().lwwMap(MAP, Codec.BYTES);
    }

    private static MultiValueMap<byte[]> siblings(Instance instance) {
        return instance.node.state().multiValueMap(MAP, Codec.BYTES);
    }
}
