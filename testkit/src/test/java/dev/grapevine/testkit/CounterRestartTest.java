package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import java.time.Duration;
import org.junit.jupiter.api.Tag;

/** Each change of a counter counts exactly once, however often its writer restarts. */
class CounterRestartTest {
    private static void countOncePerRestart(SimulatedCluster cluster, int restarts) {
        for (int i = 0; i < restarts; i++) {
            cluster.restart(0);
            cluster.node(0).initialSync().join();
            cluster.node(0).state().counter("c").add(1).join();
            cluster.runFor(Duration.ofSeconds(3));
        }
    }

    private static void assertAllCount(SimulatedCluster cluster, long expected) {
        cluster.eventually(
                "all count " + expected,
                Duration.ofMinutes(2),
                () -> cluster.up().stream()
                        .allMatch(node -> node.state().counter("c").value() == expected));
    }

    @GrapevineTest(nodes = 5, seeds = 3)
    @Tag("slow")
    void aChangeThatOnlyAPartitionedMemberHasSurvivesManyRestartsOfItsWriter(SimulatedCluster cluster) {
        Fault two = cluster.partition(0, 1);
        cluster.node(0).state().counter("c").add(100).join().replicatedTo(2).join();
        Fault one = cluster.partition(1);
        cluster.crash(0);
        two.heal();
        countOncePerRestart(cluster, 30);
        one.heal();
        assertAllCount(cluster, 130);

        countOncePerRestart(cluster, 5);
        assertAllCount(cluster, 135);
        assertThat(cluster.node(2).state().status().size())
                .as("keys after compaction")
                .isLessThan(12);
    }

    @GrapevineTest(nodes = 4, seeds = 2)
    @Tag("slow")
    void aReaderNeverSeesTheCounterFallWhileOldRunsAreCompacted(SimulatedCluster cluster) {
        Grapevine reader = cluster.node(2);
        long[] last = {0};
        reader.state().counter("c").onChange(value -> {
            assertThat(value).isGreaterThan(last[0]);
            last[0] = value;
        });
        cluster.loss(0.1);
        countOncePerRestart(cluster, 30);
        assertAllCount(cluster, 30);
    }
}
