package dev.grapevine.testkit.faults;

import dev.grapevine.testkit.history.Instance;
import java.util.ArrayList;
import java.util.List;

/**
 * Two partitions in a row, each shorter than {@code maxSeparation}, between which a member changes sides. So every meeting is
 * in time, although the members that stay on their sides may be apart for longer.
 */
final class RelayedPartition {
    private RelayedPartition() {}

    static void inject(Injection fault) {
        List<Instance> side = new ArrayList<>(fault.take(fault.cluster.available(), fault.oneIn(3) ? 1 : 2));
        double first = stageSeconds(fault);
        // A side that is paused writes no checkpoints, so its branch of the history begins later.
        if (fault.oneIn(3)) {
            Injection pause = fault.lasting(fault.random.nextDouble(first));
            for (Instance member : side) ProcessFaults.freeze(pause, member, false);
        }
        separate(fault, side, first);

        side.retainAll(fault.cluster.history.running());
        if (side.size() > 1 && !fault.oneIn(3)) side.removeLast();
        else side.addAll(fault.take(others(fault, side), 1));
        separate(fault, side, stageSeconds(fault));
    }

    private static double stageSeconds(Injection fault) {
        return fault.random.nextDouble(0.3, 0.9) * fault.cluster.setup.maxSeparation();
    }

    /** A member of the other side restarts meanwhile, which gives that side a writer to forget. */
    private static void separate(Injection fault, List<Instance> side, double seconds) {
        if (!side.isEmpty()) NetworkFaults.isolate(fault.lasting(seconds + 0.001), side);
        double end = fault.cluster.history.now() + seconds;
        fault.cluster.sleep(fault.random.nextDouble(seconds / 2));
        for (Instance member : fault.take(others(fault, side), 1))
            ProcessFaults.restart(fault.lasting(fault.between(0.01, 1)), member, true, true);
        fault.cluster.sleep(Math.max(0, end - fault.cluster.history.now()));
    }

    private static List<Instance> others(Injection fault, List<Instance> side) {
        return fault.cluster.available().stream()
                .filter(member -> !side.contains(member))
                .toList();
    }
}
