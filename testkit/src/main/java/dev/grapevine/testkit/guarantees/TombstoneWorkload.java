package dev.grapevine.testkit.guarantees;

import dev.grapevine.Codec;
import dev.grapevine.ORSet;
import dev.grapevine.ReplicatedState;
import dev.grapevine.membership.Status;
import dev.grapevine.testkit.history.History;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Setup.Option;
import dev.grapevine.testkit.history.Workload;
import java.util.List;
import java.util.stream.Stream;

/** Adds and removes many elements of a set at once, and counts the tombstones. It also writes the option's large state. */
@SuppressWarnings("FutureReturnValueIgnored") // only the count matters
final class TombstoneWorkload implements Workload {
    /** More than all other workloads leave in a minute. */
    static final int ELEMENTS = 600;

    static final double COLLECTION_SECONDS = 40;

    /** Together above twice the smallest limit of 16 MiB, at which a member overflows. */
    private static final int LARGE_VALUES = 36;

    /** The tombstones of a process before a burst and {@link #COLLECTION_SECONDS} later. */
    record Tombstones(int before, int after, boolean listsFailedMember) {}

    private double nextBurstAt;
    private int bursts;
    private boolean hasLargeState;

    @Override
    public void step(Instance instance) {
        History history = instance.history();
        if (!instance.isReady() || history.now() < nextBurstAt) return;
        nextBurstAt = Math.max(history.now() + COLLECTION_SECONDS + 1, 1.2 * history.now());
        ReplicatedState state = instance.node().state();
        if (!hasLargeState && history.setup().has(Option.LARGE_STATE)) {
            hasLargeState = true;
            for (int i = 0; i < LARGE_VALUES; i++) {
                state.lwwMap("catalog", Codec.BYTES).put("item" + i, new byte[1 << 20]);
                instance.sleep(0.05); // or the node rejects some, since they wait to be sent
                if (!instance.isRunning()) return;
            }
        }
        int before = state.status().tombstones();
        boolean listedFailedMember = listsFailedMember(instance);
        ORSet<String> queue = state.set("queue", Codec.STRING);
        List<String> elements =
                Stream.generate(() -> instance.unique("q")).limit(ELEMENTS).toList();
        elements.forEach(queue::add);
        instance.after(0.5, () -> elements.forEach(queue::remove));
        int burst = ++bursts;
        instance.after(COLLECTION_SECONDS, () -> {
            if (burst != bursts) return; // this process's clock was slow, and the count would have the next burst
            instance.record(new Tombstones(
                    before, state.status().tombstones(), listedFailedMember || listsFailedMember(instance)));
        });
    }

    private static boolean listsFailedMember(Instance instance) {
        return instance.node().members().stream().anyMatch(member -> member.status() == Status.FAILED);
    }
}
