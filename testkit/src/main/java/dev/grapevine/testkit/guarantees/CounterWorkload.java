package dev.grapevine.testkit.guarantees;

import dev.grapevine.Codec;
import dev.grapevine.PNCounter;
import dev.grapevine.testkit.history.History;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Setup.Option;
import dev.grapevine.testkit.history.Workload;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Changes counters. One only counts, and every process adds to it. In the others each change has a bit of its own, so that a
 * value shows which changes it has.
 */
@SuppressWarnings("FutureReturnValueIgnored") // the history has each outcome
final class CounterWorkload implements Workload {
    static final String COUNTERS = "counters";
    static final String TOTAL = "total";
    private static final String EXPIRING = "expiring";
    private static final int BITS = 40;

    /** So many short-lived counters are changed side by side, so that each fault meets them in many states. */
    private static final int DELETABLE = 8;

    private static final Duration TIME_TO_LIVE = Duration.ofSeconds(5);

    record Count(String counter, long delta) {}

    record Counted(String counter, long value) {}

    /** Deletes a counter that had this value just before. */
    record Delete(String counter, long value) {}

    /** The changes of a counter that every ready member had when this process started. */
    record Common(String counter, long bits) {}

    /**
     * What is left in the end of a counter and a set, all of whose contents had a time to live.
     *
     * @param bytes of their quotas
     * @param expiredBytes of memory, in all collections
     */
    record Residue(long bytes, long expiredBytes) {}

    private final Map<String, Integer> changes = new TreeMap<>(); // by prefix
    private final Set<String> names = new TreeSet<>(Set.of(TOTAL));

    private final List<String> deletable = new ArrayList<>(); // their prefixes, oldest first
    private final Set<String> deleted = new HashSet<>();
    private int created;

    @Override
    public void start(Instance instance) {
        List<Instance> others = instance.history().running().stream()
                .filter(other -> other != instance)
                .toList();
        String name = current("slow");
        if (!others.isEmpty() && others.stream().allMatch(Instance::isReady) && names.contains(name))
            instance.record(new Common(
                    name,
                    others.stream()
                            .mapToLong(other -> counter(other, name).value())
                            .reduce(-1, (a, b) -> a & b)));
        instance.after(instance.random().nextDouble(2), () -> countSlowly(instance));
    }

    @Override
    public void step(Instance instance) {
        switch (instance.random().nextInt(12)) {
            case 0, 1, 11 ->
                instance.call(
                        new Count(TOTAL, 1), () -> counter(instance, TOTAL).add(1));
            case 2 -> count(instance, "up", 1);
            case 3 -> count(instance, "down", -1);
            case 4, 9, 10 -> countOrDelete(instance);
            case 5 -> {
                if (instance.random().nextInt(4) == 0) countSlowly(instance);
            }
            case 6 -> {
                counter(instance, EXPIRING).add(1, TIME_TO_LIVE);
                instance.node().state().set(EXPIRING, Codec.STRING).add("e", TIME_TO_LIVE);
            }
            case 7, 8 -> {
                String name = instance.pick(List.copyOf(names));
                instance.record(new Counted(name, counter(instance, name).value()));
            }
            default -> {}
        }
    }

    @Override
    public void beforeEnd(Instance instance) {
        countSlowly(instance);
    }

    @Override
    public void finish(Instance instance) {
        Map<String, String> values = new TreeMap<>();
        for (String name : names) {
            long value = counter(instance, name).value();
            values.put(name, Long.toString(value));
            instance.record(new Counted(name, value));
        }
        instance.record(new Contents(COUNTERS, values));
        instance.record(new Residue(
                instance.node().state().status().usedBytes(EXPIRING),
                Objects.requireNonNull(instance.node().metrics().get("state_expired_bytes"))));
    }

    /** These counters get many writers, so that their runs are folded. */
    private void countSlowly(Instance instance) {
        instance.call(new Count(TOTAL, 1), () -> counter(instance, TOTAL).add(1));
        count(instance, "slow", 1);
        for (String prefix : deletable) count(instance, prefix, 1);
    }

    private String current(String prefix) {
        return prefix + changes.getOrDefault(prefix, 0) / BITS;
    }

    /** Real processes cannot share out the bits. */
    private void count(Instance instance, String prefix, int sign) {
        if (instance.history().setup().has(Option.REAL_PROCESSES)) return;
        String name = current(prefix);
        long delta = sign * (1L << (changes.merge(prefix, 1, Integer::sum) - 1) % BITS);
        names.add(name);
        instance.call(new Count(name, delta), () -> counter(instance, name).add(delta));
    }

    /** Begins a counter on all processes at about the same time, changes one, or deletes one for its only time. */
    private void countOrDelete(Instance instance) {
        History history = instance.history();
        if (history.setup().has(Option.REAL_PROCESSES)) return;
        if (deletable.isEmpty() || instance.random().nextInt(4) == 0) {
            String prefix = "deletable" + created++ + "_";
            if (deletable.size() == DELETABLE)
                deletable.remove(instance.random().nextInt(DELETABLE));
            deletable.add(prefix);
            for (Instance each : history.running())
                each.after(each.random().nextDouble(), () -> count(each, prefix, 1));
            return;
        }
        String prefix = instance.pick(deletable);
        if (instance.random().nextInt(3) > 0 || !deleted.add(prefix)) count(instance, prefix, 1);
        else {
            PNCounter counter = counter(instance, current(prefix));
            instance.call(new Delete(current(prefix), counter.value()), counter::delete);
        }
    }

    private static PNCounter counter(Instance instance, String name) {
        return instance.node().state().counter(name);
    }
}
