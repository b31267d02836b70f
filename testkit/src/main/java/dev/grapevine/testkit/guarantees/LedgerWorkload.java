package dev.grapevine.testkit.guarantees;

import dev.grapevine.Codec;
import dev.grapevine.LwwMap;
import dev.grapevine.WriteResult;
import dev.grapevine.testkit.history.Call;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Pod;
import dev.grapevine.testkit.history.Setup.Option;
import dev.grapevine.testkit.history.Workload;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/** Writes keys that are never changed, and waits for their replication or their fsync. */
@SuppressWarnings("FutureReturnValueIgnored") // the history has each outcome
final class LedgerWorkload implements Workload {
    static final String LEDGER = "ledger";
    private static final double WAIT_TIMEOUT = 30;

    record Append(String key, int bytes) {}

    /** The listener was told of a key. */
    record Saw(String key) {}

    enum Reach {
        ALL,
        QUORUM,
        TWO
    }

    record Await(String key, Reach reach, double timeout) implements Call.Timed {}

    /** A wait has completed, and the key was readable on the holders. The caller lists these members as live. */
    record Replicated(
            String key, Reach reach, int count, List<String> members, Set<String> holders, List<String> live) {}

    record Flush(String key, double timeout) implements Call.Timed {}

    /** The keys that the process had from its disk. */
    record Restored(Set<String> keys) {}

    /** The keys that every ready member had when this process started, and the largest state among them. */
    record Common(Set<String> keys, long bytes) {}

    /** The keys that the process had when it became ready. */
    record Synced(Set<String> keys) {}

    private final Set<Instance> synced = new HashSet<>();
    private boolean hasBurst;

    @Override
    public void start(Instance instance) {
        List<Instance> ready = instance.history().running().stream()
                .filter(other -> other.isReady() && !other.node().isClosed())
                .toList();
        if (!ready.isEmpty()) {
            Set<String> common = keys(ready.getFirst());
            for (Instance other : ready) common.retainAll(keys(other));
            instance.record(new Common(
                    common,
                    ready.stream()
                            .mapToLong(other -> other.node().state().status().usedBytes())
                            .max()
                            .orElse(0)));
        }
        if (instance.pod().disk() != Pod.NO_DISK) instance.record(new Restored(keys(instance)));
        map(instance).onChange(change -> {
            if (change.value() != null) instance.record(new Saw(change.key()));
        });
    }

    @Override
    public void step(Instance instance) {
        if (!hasBurst && instance.isReady() && instance.history().setup().has(Option.BURSTS)) {
            hasBurst = true; // so much that a new member needs seconds to catch up
            for (int i = instance.pick(List.of(150, 1_100)); i > 0; i--) append(instance, 900);
        }
        // The ledger only grows, which must not look like a leak after hours.
        if (instance.random().nextInt(instance.history().setup().has(Option.REAL_PROCESSES) ? 15 : 3) > 0) return;
        Reach reach = instance.pick(List.of(Reach.values()));
        boolean flushes =
                instance.pod().disk() != Pod.NO_DISK && instance.random().nextInt(3) == 0;
        String key = instance.unique("k");
        append(instance, key, Values.padding(instance, 20)).thenAccept(write -> {
            await(instance, key, write, reach);
            if (flushes)
                instance.call(new Flush(key, WAIT_TIMEOUT), instance.node().state()::flush);
        });
    }

    @Override
    public void sample(Instance instance) {
        if (instance.isReady() && synced.add(instance)) instance.record(new Synced(keys(instance)));
    }

    @Override
    public void beforeEnd(Instance instance) {
        for (int i = instance.random().nextInt(3); i >= 0; i--) // one by one, so that they may overtake each other
        instance.after(0.001 * i, () -> append(instance, Values.padding(instance, 3)));
    }

    @Override
    public void finish(Instance instance) {
        instance.record(Contents.ofKeys(LEDGER, keys(instance)));
    }

    private static void append(Instance instance, int bytes) {
        append(instance, instance.unique("k"), bytes);
    }

    private static CompletableFuture<WriteResult> append(Instance instance, String key, int bytes) {
        return instance.call(new Append(key, bytes), () -> map(instance).put(key, new byte[bytes]));
    }

    private static void await(Instance instance, String key, WriteResult write, Reach reach) {
        if (reach == Reach.TWO && instance.node().liveMembers() < 2) return;
        instance.call(new Await(key, reach, WAIT_TIMEOUT), () -> switch (reach) {
                    case ALL -> write.replicatedToAll();
                    case QUORUM -> write.replicatedToQuorum();
                    case TWO -> write.replicatedTo(2);
                })
                .thenAccept(result -> {
                    if (instance.history().setup().has(Option.REAL_PROCESSES)) return;
                    Set<String> holders = new TreeSet<>();
                    // A process can be killed between its ack and the call of its listeners.
                    for (Instance other : instance.history().instances())
                        if ((other.isRunning()
                                        || other.hasNode() && result.members().contains(other.name()))
                                && map(other).get(key).isPresent()) holders.add(other.name());
                    instance.record(new Replicated(
                            key,
                            reach,
                            result.count(),
                            result.members(),
                            holders,
                            MemberWorkload.liveMembers(instance)));
                });
    }

    private static Set<String> keys(Instance instance) {
        return map(instance).keys("");
    }

    private static LwwMap<byte[]> map(Instance instance) {
        return instance.node().state().lwwMap(LEDGER, Codec.BYTES);
    }
}
