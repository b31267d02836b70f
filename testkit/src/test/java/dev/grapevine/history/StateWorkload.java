package dev.grapevine.history;

import dev.grapevine.Codec;
import dev.grapevine.LwwMap;
import dev.grapevine.MultiValueMap;
import dev.grapevine.ORSet;
import dev.grapevine.PNCounter;
import dev.grapevine.ReplicatedState;
import dev.grapevine.ReplicationResult;
import dev.grapevine.WriteResult;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.random.RandomGenerator;

/**
 * Uses every replicated type. Each value is unique, so that a read identifies its write: the ledger's keys are written
 * once, the registers are overwritten, and each change of a counter has its own bit.
 */
final class StateWorkload implements Workload {
    static final double WAIT_TIMEOUT = 30;
    static final String ABSENT = "absent";
    private static final List<String> REGISTERS = List.of("r0", "r1", "r2");
    private static final List<String> CARTS = List.of("cart0", "cart1");
    private static final int COUNTER_BITS = 40;
    private static final int CHANGES_PER_DELETE = 13;
    private static final String DELETED = "deleted_";
    private static final String EXPIRING = "expiring";
    private static final Duration TIME_TO_LIVE = Duration.ofSeconds(5);

    /** Writes a new key of the ledger. */
    record Append(String key, int bytes) {}

    /** The listener was told of a key of the ledger. */
    record Saw(String key) {}

    /** Waits for a key of the ledger to reach {@code ALL} members, a {@code QUORUM} or {@code TWO}. */
    record Await(String key, Reach reach, double timeout) implements History.Timed {}

    enum Reach {
        ALL,
        QUORUM,
        TWO
    }

    /** A wait has completed, and the key was readable on these members. */
    record Replicated(String key, Reach reach, ReplicationResult result, Set<String> holders) {}

    /** Overwrites a register, whose value was {@code previous} just before. */
    record Put(String register, String value, int bytes, String previous) {}

    record Read(String register, String value) {}

    /** The slow listener was told of a register's value. */
    record Told(String register, String value) {}

    record Count(String counter, long delta) {}

    record Counted(String counter, long value) {}

    /** Deletes a counter that had this value just before. */
    record Delete(String counter, long value) {}

    /** Changes a counter and adds to a set, both with a time to live. */
    record Expiring() {}

    /** What these two take at the end. */
    record Residue(long bytes) {}

    record Add(String element) {}

    /** Removes an element that the replica contains. */
    record Remove(String element) {}

    record Merge(String cart, String value, List<String> siblings) {}

    /** The keys that every ready member had when this process started. */
    record Common(Set<String> keys) {}

    /** The keys that the process had when it became ready. */
    record Ready(Set<String> keys) {}

    record Contents(
            Set<String> keys,
            Map<String, String> registers,
            Map<String, Long> counters,
            Set<String> elements,
            Set<String> siblings) {}

    private final Cluster cluster;
    private final History history;
    private final RandomGenerator random;
    private final Map<String, Integer> changes = new TreeMap<>(); // by counter
    private int values;
    private int deletableChanges;
    private boolean isBig;

    StateWorkload(Cluster cluster) {
        this.cluster = cluster;
        this.history = cluster.history;
        this.random = cluster.random;
        cluster.onReady(instance -> history.add(instance, new Ready(keys(instance))));
    }

    /** In some runs, writes so much that a new member needs seconds to catch up. */
    void preload() {
        int keys = random.nextInt(20) == 0 ? 1100 : random.nextInt(4) == 0 ? 150 : 0;
        isBig = keys > 1000;
        if (keys == 0) return;
        for (int i = 0; i < keys; i++)
            map(cluster.pick(cluster.active()), "bulk").put("b" + i, new byte[900]);
        cluster.sleep(keys / 30.0);
    }

    @Override
    public void open(Instance instance) {
        Set<String> common = null;
        for (Instance other : history.running()) {
            if (!other.isReady()) continue;
            if (common == null) common = keys(other);
            else common.retainAll(keys(other));
        }
        if (common != null) history.add(instance, new Common(common));
        map(instance, "ledger").onChange(change -> history.add(instance, new Saw(change.key())));
        map(instance, "registers").onChange(change -> {
            cluster.blockIfSlow(instance);
            history.add(instance, new Told(change.key(), label(change.value())));
        });
    }

    @Override
    public void step(Instance instance) {
        switch (random.nextInt(8)) {
            case 0, 1 -> append(instance, size(30), cluster.pick(List.of(Reach.values())));
            case 2 -> put(instance, cluster.pick(REGISTERS), size(15));
            case 3 -> count(instance);
            case 4 -> changeSet(instance);
            case 5 -> merge(instance, cluster.pick(CARTS));
            default -> read(instance);
        }
    }

    @Override
    public void beforeEnd(Instance instance) {
        count(instance);
        if (random.nextBoolean()) put(instance, cluster.pick(REGISTERS), size(3));
        if (random.nextBoolean()) append(instance, size(3), null);
    }

    @Override
    public void duringJoin(Instance instance) {
        if (isBig) for (int i = 0; i < 2; i++) append(instance, 0, null);
    }

    /** Overwrites one register in the healthy cluster, and waits for one more key. */
    void lastWrites() {
        Instance writer = cluster.pick(cluster.active());
        cluster.active().forEach(this::read);
        put(writer, cluster.pick(REGISTERS), 0);
        append(writer, 0, Reach.ALL);
        append(writer, 0, Reach.QUORUM);
    }

    @Override
    public void finish(Instance instance) {
        read(instance);
        if (!cluster.plan.faults().contains(FaultKind.CLOCK_JUMP))
            history.add(instance, new Residue(instance.node.state().status().usedBytes(EXPIRING)));
        Set<String> siblings = new TreeSet<>();
        for (String cart : CARTS) siblings.addAll(carts(instance).get(cart).values());
        Set<String> elements = instance.node.state().set("set", Codec.STRING).elements();
        history.add(
                instance, new Contents(keys(instance), registers(instance), counters(instance), elements, siblings));
    }

    private void append(Instance instance, int bytes, Reach reach) {
        String key = "v" + values++;
        history.call(
                        instance,
                        new Append(key, bytes),
                        () -> map(instance, "ledger").put(key, value(key, bytes)))
                .thenAccept(write -> {
                    if (reach != null) await(instance, key, write, reach);
                });
    }

    private void await(Instance instance, String key, WriteResult write, Reach reach) {
        history.call(instance, new Await(key, reach, WAIT_TIMEOUT), () -> switch (reach) {
                    case ALL -> write.replicatedToAll();
                    case QUORUM -> write.replicatedToQuorum();
                    case TWO -> write.replicatedTo(2);
                })
                .thenAccept(result -> {
                    Set<String> holders = new TreeSet<>();
                    for (Instance other : history.running())
                        if (!other.node.isClosed()
                                && map(other, "ledger").get(key).isPresent()) holders.add(other.name);
                    history.add(instance, new Replicated(key, reach, result, holders));
                });
    }

    private void put(Instance instance, String register, int bytes) {
        String value = "v" + values++;
        Put put = new Put(register, value, bytes, registers(instance).get(register));
        history.call(instance, put, () -> map(instance, "registers").put(register, value(value, bytes)));
    }

    private void count(Instance instance) {
        int group = instance.host % 3;
        count(instance, "c" + group + "_", group == 2 ? -1 : 1);
        count(instance, "all_", 1); // has enough writers to be folded
        countOrDelete(instance);
        ReplicatedState state = instance.node.state();
        history.call(
                instance,
                new Expiring(),
                () -> CompletableFuture.allOf(
                        state.counter(EXPIRING).add(1, TIME_TO_LIVE),
                        state.set(EXPIRING, Codec.STRING).add("e", TIME_TO_LIVE)));
        history.call(
                instance,
                new Add("common"),
                () -> state.set("set", Codec.STRING).add("common"));
    }

    private void count(Instance instance, String prefix, int sign) {
        int round = 0;
        while (changes.getOrDefault(prefix + round, 0) == COUNTER_BITS) round++;
        String counter = prefix + round;
        long delta = sign * (1L << (changes.merge(counter, 1, Integer::sum) - 1));
        history.call(
                instance,
                new Count(counter, delta),
                () -> instance.node.state().counter(counter).add(delta));
    }

    private void countOrDelete(Instance instance) {
        String name = DELETED + deletableChanges / COUNTER_BITS;
        if (++deletableChanges % CHANGES_PER_DELETE == 0) {
            PNCounter counter = instance.node.state().counter(name);
            history.call(instance, new Delete(name, counter.value()), counter::delete);
        }
        count(instance, DELETED, 1);
    }

    private void changeSet(Instance instance) {
        ORSet<String> set = instance.node.state().set("set", Codec.STRING);
        List<String> present = set.elements().stream()
                .filter(element -> !element.equals("common"))
                .toList();
        if (present.isEmpty() || random.nextInt(3) > 0) {
            String element = "v" + values++;
            history.call(instance, new Add(element), () -> set.add(element));
        } else {
            String element = cluster.pick(present);
            history.call(instance, new Remove(element), () -> set.remove(element));
        }
    }

    private void merge(Instance instance, String cart) {
        MultiValueMap.Read<String> read = carts(instance).get(cart);
        String value = "v" + values++;
        history.call(
                instance,
                new Merge(cart, value, read.values()),
                () -> carts(instance).put(cart, value, read));
    }

    private void read(Instance instance) {
        registers(instance).forEach((register, value) -> history.add(instance, new Read(register, value)));
        counters(instance).forEach((counter, value) -> history.add(instance, new Counted(counter, value)));
    }

    /** Returns 0, or once in so many times a size that takes a good part of a second to transfer. */
    private int size(int oneIn) {
        if (!cluster.plan.has(Plan.Feature.LARGE_VALUES) || random.nextInt(oneIn) > 0) return 0;
        return random.nextInt(1100, random.nextBoolean() ? 10_000 : 150_000);
    }

    private static byte[] value(String label, int padding) {
        byte[] text = label.getBytes(StandardCharsets.UTF_8);
        return Arrays.copyOf(text, text.length + padding);
    }

    static String label(byte[] value) {
        if (value == null) return ABSENT;
        return new String(value, 0, Math.min(value.length, 12), StandardCharsets.UTF_8).trim();
    }

    private static Set<String> keys(Instance instance) {
        Set<String> keys = new LinkedHashSet<>(map(instance, "ledger").keys());
        keys.addAll(map(instance, "bulk").keys());
        return keys;
    }

    private static Map<String, String> registers(Instance instance) {
        Map<String, String> registers = new TreeMap<>();
        for (String register : REGISTERS)
            registers.put(
                    register, label(map(instance, "registers").get(register).orElse(null)));
        return registers;
    }

    private Map<String, Long> counters(Instance instance) {
        Map<String, Long> counters = new TreeMap<>();
        for (String counter : changes.keySet())
            counters.put(counter, instance.node.state().counter(counter).value());
        return counters;
    }

    private static LwwMap<byte[]> map(Instance instance, String name) {
        return instance.node.state().lwwMap(name, Codec.BYTES);
    }

    private static MultiValueMap<String> carts(Instance instance) {
        return instance.node.state().multiValueMap("carts", Codec.STRING);
    }
}
