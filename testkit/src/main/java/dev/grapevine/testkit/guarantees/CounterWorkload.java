package dev.grapevine.testkit.guarantees;

import dev.grapevine.Codec;
import dev.grapevine.PNCounter;
import dev.grapevine.testkit.history.Disturbance;
import dev.grapevine.testkit.history.Disturbance.Cause;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Setup.Option;
import dev.grapevine.testkit.history.Workload;
import java.time.Duration;
import java.util.List;
import java.util.Map;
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
    private static final int STEPS_PER_DELETE = 3;
    private static final Duration TIME_TO_LIVE = Duration.ofSeconds(5);

    record Count(String counter, long delta) {}

    record Counted(String counter, long value) {}

    /** Deletes a counter that had this value just before. */
    record Delete(String counter, long value) {}

    /** The changes of a counter that every ready member had when this process started. */
    record Common(String counter, long bits) {}

    /** What a counter and a set take in the end, all of whose contents had a time to live. */
    record Residue(long bytes) {}

    private final Map<String, Integer> changes = new TreeMap<>(); // by prefix
    private final Set<String> names = new TreeSet<>(Set.of(TOTAL));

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
        instance.after(instance.random().nextDouble(2), () -> {
            countSlowly(instance);
            count(instance, deletable(instance), 1);
        });
    }

    @Override
    public void step(Instance instance) {
        switch (instance.random().nextInt(12)) {
            case 0, 1 ->
                instance.call(
                        new Count(TOTAL, 1), () -> counter(instance, TOTAL).add(1));
            case 2 -> count(instance, "up", 1);
            case 3 -> count(instance, "down", -1);
            case 4, 9 -> countOrDelete(instance);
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
        count(instance, deletable(instance), 1);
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
        instance.record(new Residue(instance.node().state().status().usedBytes(EXPIRING)));
    }

    /** These two counters get many writers, so that their runs are folded. */
    private void countSlowly(Instance instance) {
        instance.call(new Count(TOTAL, 1), () -> counter(instance, TOTAL).add(1));
        count(instance, "slow", 1);
    }

    /** Each series of partitions begins a new counter, so that some members never see its first changes. */
    private static String deletable(Instance instance) {
        int series = 0;
        double until = -1;
        for (Disturbance partition : instance.history().disturbances(Cause.PARTITION)) {
            if (partition.from() > until) series++;
            until = Math.max(until, partition.to());
        }
        return "deleted" + series + "_";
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

    /** It deletes only while members may be apart, and so leaves the runs before that time to be folded. */
    private void countOrDelete(Instance instance) {
        String name = current(deletable(instance));
        double now = instance.history().now();
        if (names.contains(name)
                && instance.history().had(now, now)
                && instance.random().nextInt(STEPS_PER_DELETE) == 0) {
            PNCounter counter = counter(instance, name);
            instance.call(new Delete(name, counter.value()), counter::delete);
        } else if (instance.random().nextInt(3) == 0 || !names.contains(name)) count(instance, deletable(instance), 1);
    }

    private static PNCounter counter(Instance instance, String name) {
        return instance.node().state().counter(name);
    }
}
