package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.grapevine.Grapevine;
import dev.grapevine.Subscription;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

class PeriodicTaskTest {
    @GrapevineTest(nodes = 1, seeds = 1)
    void theDelayCountsFromTheEndOfARunThatBlocks(SimulatedCluster cluster) {
        Grapevine node = cluster.node(0);
        Duration start = cluster.now();
        List<Long> seconds = new ArrayList<>();
        node.every(Duration.ofSeconds(1), () -> {
            seconds.add(cluster.now().minus(start).toSeconds());
            node.newFuture().completeOnTimeout("done", 2, TimeUnit.SECONDS).join();
        });
        cluster.runFor(Duration.ofSeconds(8));
        assertThat(seconds).containsExactly(1L, 4L, 7L);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void endsWithItsSubscriptionOrItsNode(SimulatedCluster cluster) {
        List<String> runs = new ArrayList<>();
        List<Subscription> tasks = cluster.nodes().stream()
                .map(node -> node.every(Duration.ofSeconds(10), () -> runs.add(node.name())))
                .toList();
        cluster.runFor(Duration.ofSeconds(11));
        tasks.getFirst().close();
        cluster.crash(1);
        cluster.node(2).close();
        cluster.runFor(Duration.ofMinutes(1));
        assertThat(runs).containsExactlyInAnyOrder("node-0", "node-1", "node-2");
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void rejectsADelayOfZero(SimulatedCluster cluster) {
        assertThatIllegalArgumentException().isThrownBy(() -> cluster.node(0).every(Duration.ZERO, () -> {}));
    }
}
