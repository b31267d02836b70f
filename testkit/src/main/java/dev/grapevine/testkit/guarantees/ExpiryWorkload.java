package dev.grapevine.testkit.guarantees;

import dev.grapevine.Codec;
import dev.grapevine.LwwMap;
import dev.grapevine.MultiValueMap;
import dev.grapevine.NodeState;
import dev.grapevine.membership.Member;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Lifecycle;
import dev.grapevine.testkit.history.Workload;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/** Writes values with a time to live, some against a permanent rival, and watches them on all replicas. */
@SuppressWarnings("FutureReturnValueIgnored") // the history has each outcome
final class ExpiryWorkload implements Workload {
    /** Until a node has noticed a step of its clock, or synced its disk. */
    static final double NOTICE_SECONDS = 2;

    private static final String MAP = "expiring-values";
    private static final String CACHE = "cache";
    private static final int CACHED_BYTES = 1_000;

    private static final long QUOTA_BYTES = 16 * CACHED_BYTES;

    /** How many values the quota has room for, with 300 bytes of overhead each. Usually far fewer are unexpired. */
    static final long CACHE_CAPACITY = QUOTA_BYTES / (CACHED_BYTES + 300);

    static final double CACHED_SECONDS = 0.5;

    /** Every sample reads all values, so the permanent ones are few. */
    private static final int RIVALS = 16;

    enum Kind {
        LWW,
        MULTI_VALUE,
        NODE_STATE
    }

    /** Writes a unique value, which is permanent if {@code ttlMillis} is 0. A key has at most one value of each sort. */
    record Put(Kind kind, String key, String value, long ttlMillis, long wallMillis) {}

    /** The write has completed, by the writer's wall clock. */
    record Applied(String value, long wallMillis) {}

    /** The replica shows a value that it did not show at the sample before. */
    record Appeared(String value) {}

    /** The replica no longer shows a value. When it last did, its wall clock had been past {@code shownMillis} for 2 s. */
    record Vanished(String value, long shownMillis, long wallMillis) {}

    /** A value that the replica shows in the end. */
    record Remains(String value, long shownMillis) {}

    /** The final contents of the LWW map, as read and as its listener was told. */
    record Listened(Set<String> read, Set<String> told) {}

    /** Writes a value that lives for half a second to a collection with a quota. */
    record Cache(String key) {}

    private static final class Replica {
        final Map<String, String> told = new TreeMap<>();
        Set<String> shown = Set.of();
        long shownMillis;
    }

    private final Map<Instance, Replica> replicas = new HashMap<>();
    private int rivals;

    @Override
    public void start(Instance instance) {
        Replica replica = new Replica();
        replicas.put(instance, replica);
        lww(instance)
                .asMap()
                .forEach((key, value) -> replica.told.put(key, Values.label(value))); // what was restored is no change
        lww(instance)
                .onChange(change -> replica.told.compute(
                        change.key(), (key, old) -> change.value() == null ? null : Values.label(change.value())));
        instance.node().state().setQuota(CACHE, QUOTA_BYTES);
    }

    @Override
    public void step(Instance instance) {
        RandomGenerator random = instance.random();
        if (random.nextInt(4) == 0) {
            String key = instance.unique("c");
            instance.call(
                    new Cache(key),
                    () -> instance.node()
                            .state()
                            .lwwMap(CACHE, Codec.BYTES)
                            .put(key, new byte[CACHED_BYTES], Duration.ofMillis((long) (1_000 * CACHED_SECONDS))));
        }
        if (random.nextInt(3) > 0) return;
        Kind kind = instance.pick(List.of(Kind.values()));
        String key = instance.unique("x");
        long ttlMillis = random.nextLong(1, instance.pick(List.of(3_000L, 30_000L)));
        if (kind == Kind.NODE_STATE || random.nextInt(RIVALS + 2 * rivals * rivals) >= RIVALS / 2) {
            put(instance, kind, key, ttlMillis, random.nextInt(5) == 0 ? 3_000 : 0);
            return;
        }
        rivals++;
        boolean isExpiringFirst = random.nextBoolean();
        put(instance, kind, key, isExpiringFirst ? ttlMillis : 0, 0);
        Instance other = instance.pick(instance.history().running());
        other.after(random.nextDouble(3), () -> put(other, kind, key, isExpiringFirst ? 0 : ttlMillis, 0));
    }

    @Override
    public void beforeEnd(Instance instance) {
        step(instance);
    }

    @Override
    public void sample(Instance instance) {
        Replica replica = Objects.requireNonNull(replicas.get(instance));
        Set<String> values = new LinkedHashSet<>();
        for (byte[] value : lww(instance).asMap().values()) values.add(Values.label(value));
        MultiValueMap<byte[]> siblings = siblings(instance);
        for (String key : siblings.keys())
            for (byte[] value : siblings.get(key).values()) values.add(Values.label(value));
        NodeState<byte[]> nodeState = nodeState(instance);
        for (Member owner : instance.node().members())
            for (byte[] value : nodeState.asMap(owner.name()).values()) values.add(Values.label(value));
        for (String value : replica.shown)
            if (!values.contains(value))
                instance.record(new Vanished(value, replica.shownMillis, instance.wallMillis()));
        for (String value : values) if (!replica.shown.contains(value)) instance.record(new Appeared(value));
        replica.shown = values;
        replica.shownMillis = noticedMillis(instance);
    }

    /** Returns a time that the node must know its clock to have passed; 0 if there is none. */
    private static long noticedMillis(Instance instance) {
        double now = instance.history().now();
        boolean isSteady = instance.wasAwake(now - NOTICE_SECONDS, now)
                && instance.history().events(Lifecycle.ClockJumped.class).stream()
                        .noneMatch(jump -> jump.instance() == instance && jump.at() >= now - NOTICE_SECONDS);
        return isSteady ? instance.wallMillis() - (long) (1_100 * NOTICE_SECONDS) : 0;
    }

    @Override
    public void finish(Instance instance) {
        Replica replica = Objects.requireNonNull(replicas.get(instance));
        for (String value : replica.shown) instance.record(new Remains(value, replica.shownMillis));
        instance.record(new Listened(
                lww(instance).asMap().values().stream()
                        .map(Values::label)
                        .collect(Collectors.toCollection(TreeSet::new)),
                new TreeSet<>(replica.told.values())));
    }

    private static void put(Instance instance, Kind kind, String key, long ttlMillis, int padding) {
        String value = key + (ttlMillis == 0 ? "p" : "e");
        byte[] bytes = Values.of(value, padding);
        Duration ttl = Duration.ofMillis(ttlMillis);
        MultiValueMap.Read<byte[]> nothing = siblings(instance).get("never written");
        instance.call(new Put(kind, key, value, ttlMillis, instance.wallMillis()), () -> switch (kind) {
                    case LWW ->
                        ttl.isZero()
                                ? lww(instance).put(key, bytes)
                                : lww(instance).put(key, bytes, ttl);
                    case MULTI_VALUE ->
                        ttl.isZero()
                                ? siblings(instance).put(key, bytes, nothing)
                                : siblings(instance).put(key, bytes, nothing, ttl);
                    case NODE_STATE -> nodeState(instance).put(key, bytes, ttl);
                })
                .thenRun(() -> instance.record(new Applied(value, instance.wallMillis())));
    }

    private static LwwMap<byte[]> lww(Instance instance) {
        return instance.node().state().lwwMap(MAP, Codec.BYTES);
    }

    private static MultiValueMap<byte[]> siblings(Instance instance) {
        return instance.node().state().multiValueMap(MAP, Codec.BYTES);
    }

    private static NodeState<byte[]> nodeState(Instance instance) {
        return instance.node().state().nodeState("expiring/", Codec.BYTES);
    }
}
