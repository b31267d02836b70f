package dev.grapevine.testkit.guarantees;

import dev.grapevine.Codec;
import dev.grapevine.ORSet;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Workload;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Adds unique elements to a set and removes some, and adds one element again and again. */
@SuppressWarnings("FutureReturnValueIgnored") // the history has each outcome
final class SetWorkload implements Workload {
    static final String SET = "set";
    private static final String COMMON = "common";

    record Add(String element) {}

    /** Removes an element that the replica contains. */
    record Remove(String element) {}

    /** What the set held when a process had become ready. */
    record Synced(Set<String> elements) {}

    private final Set<Instance> synced = new HashSet<>();

    @Override
    public void step(Instance instance) {
        if (instance.random().nextBoolean()) return;
        List<String> present = set(instance).elements().stream()
                .filter(element -> !element.equals(COMMON))
                .sorted()
                .toList();
        if (instance.random().nextInt(8) == 0) add(instance, COMMON);
        else if (instance.random().nextInt(20) >= present.size()) add(instance, instance.unique("e"));
        else {
            String element = instance.pick(present);
            instance.call(new Remove(element), () -> set(instance).remove(element));
        }
    }

    @Override
    public void sample(Instance instance) {
        if (instance.isReady() && synced.add(instance))
            instance.record(new Synced(new TreeSet<>(set(instance).elements())));
    }

    @Override
    public void beforeEnd(Instance instance) {
        add(instance, COMMON);
        step(instance);
    }

    @Override
    public void finish(Instance instance) {
        instance.record(Contents.ofKeys(SET, set(instance).elements()));
    }

    private static void add(Instance instance, String element) {
        instance.call(new Add(element), () -> set(instance).add(element));
    }

    private static ORSet<String> set(Instance instance) {
        return instance.node().state().set(SET, Codec.STRING);
    }
}
