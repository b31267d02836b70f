package dev.grapevine.agent.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.Service;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.testkit.Fault;
import dev.grapevine.testkit.SimulatedCluster;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class MajorityTest {
    /** Bytes per second of the heartbeat's protocol, at the busiest agent. */
    private record Load(long connected, long partitioned) {}

    @Test
    @Tag("slow")
    void aMinorityLosesTheMajorityAndFindsItAgain() {
        measure(12);
    }

    @Test
    @Tag("nightly")
    void theHeartbeatDoesNotGrowWithTheCluster() {
        Load small = measure(100);
        Load large = measure(300);

        assertThat(large.connected).isLessThan(2 * small.connected);
        assertThat(large.partitioned).isLessThan(2 * small.partitioned);
    }

    private static Load measure(int agents) {
        try (SimulatedCluster cluster = SimulatedCluster.of(agents, 1)) {
            cluster.awaitJoined();
            for (Grapevine node : cluster.nodes()) node.services().register(Service.named("web"));
            cluster.runFor(Duration.ofSeconds(10));
            List<Majority> majorities =
                    cluster.nodes().stream().map(Majority::new).toList();
            cluster.runFor(Duration.ofSeconds(10));
            long connected = busiest(cluster);

            Fault partition = cluster.partition(IntStream.range(0, agents / 3).toArray());
            long partitioned = busiest(cluster);
            assertThat(majorities.subList(0, agents / 3)).allMatch(Majority::isLost);
            assertThat(majorities.subList(agents / 3, agents)).noneMatch(Majority::isLost);

            partition.heal();
            cluster.awaitJoined();
            cluster.eventually(
                    "all have a majority",
                    Duration.ofSeconds(3),
                    () -> majorities.stream().noneMatch(Majority::isLost));
            return new Load(connected, partitioned);
        }
    }

    private static long busiest(SimulatedCluster cluster) {
        Duration time = Duration.ofSeconds(75);
        long[] before = IntStream.range(0, cluster.size())
                .mapToLong(i -> sentBytes(cluster, i))
                .toArray();
        cluster.runFor(time);
        return IntStream.range(0, cluster.size())
                .mapToLong(i -> (sentBytes(cluster, i) - before[i]) / time.toSeconds())
                .max()
                .orElseThrow();
    }

    private static long sentBytes(SimulatedCluster cluster, int agent) {
        return ((NodeMachine) Objects.requireNonNull(cluster.host(agent).machine()))
                .sentBytes()
                .getOrDefault("staleness", 0L);
    }
}
