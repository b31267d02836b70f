package dev.grapevine.testkit;

import java.time.Duration;

/** Failing tests for {@link ShrinkerTest}. Surefire does not pick up this class name. */
class BrokenOnPurpose {
    private int calls;

    @GrapevineTest(nodes = 20, seeds = 50)
    void threeAreEnough(SimulatedCluster cluster) {
        calls++;
        if (calls > 1) throw new IllegalStateException("a field of an earlier run");
        cluster.loss(0.01);
        cluster.pause(1);
        cluster.runFor(Duration.ofSeconds(1));
        cluster.resume(1);
        cluster.crash(2);
        cluster.runFor(Duration.ofSeconds(1));
        boolean lucky = cluster.seed() < 4;
        if (!lucky && cluster.node(2).isClosed()) throw new AssertionError("node-2 is down");
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    void fine(SimulatedCluster cluster) {
        cluster.runFor(Duration.ofMillis(1));
    }

    @GrapevineTest(nodes = 0)
    void noNodes(SimulatedCluster cluster) {}
}
