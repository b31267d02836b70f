package dev.grapevine.testkit;

import dev.grapevine.Grapevine;

/** For tests of what happens during a transfer of state, which otherwise takes only milliseconds. */
final class SlowState {
    private SlowState() {}

    /** Restarts the cluster with state limited to 1 MiB per second. */
    static void limit(SimulatedCluster cluster) {
        cluster.settings(i -> Grapevine.builder("node-" + i).stateBytesPerSecond(1 << 20));
        cluster.awaitJoined();
    }
}
