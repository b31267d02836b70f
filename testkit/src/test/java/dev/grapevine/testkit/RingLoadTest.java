package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Ring;
import dev.grapevine.RingOptions;
import java.time.Duration;
import java.util.LongSummaryStatistics;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a ring costs on the network. The nightly profile uses the full sizes and prints the table in the docs. */
class RingLoadTest {
    private static final String NIGHTLY = "grapevine.nightly";

    /** Bytes sent per second and member, including headers and the membership protocol. */
    private record Load(LongSummaryStatistics idle, LongSummaryStatistics withRestarts) {}

    private static Load measure(int members, int expectedMembers) {
        try (SimulatedCluster cluster = SimulatedCluster.of(members, 1)) {
            cluster.awaitJoined();
            Deployment<Ring> rings = cluster.deploy(node -> expectedMembers == 0
                    ? node.ring("jobs")
                    : node.ring("jobs", RingOptions.exclusive(expectedMembers)));
            cluster.runFor(Duration.ofSeconds(20));
            LongSummaryStatistics idle = traffic(cluster, 10, () -> cluster.runFor(Duration.ofSeconds(10)));
            return new Load(idle, traffic(cluster, 30, () -> {
                for (int i = 1; i <= 3; i++) {
                    cluster.restart(members - i);
                    cluster.runFor(Duration.ofSeconds(10));
                    assertThat(cluster.nodes()).allMatch(node -> rings.on(node).isStable());
                }
            }));
        }
    }

    private static LongSummaryStatistics traffic(SimulatedCluster cluster, int seconds, Runnable activity) {
        long[] before = sent(cluster);
        activity.run();
        long[] after = sent(cluster);
        return IntStream.range(0, after.length)
                .mapToLong(i -> (after[i] - before[i]) / seconds)
                .summaryStatistics();
    }

    private static long[] sent(SimulatedCluster cluster) {
        return cluster.simulation().hosts().stream()
                .mapToLong(host -> host.traffic().bytesSent())
                .toArray();
    }

    @Test
    @Tag("nightly")
    void withoutAQuorumTheLoadAtMostDoublesFromTwentyFiveMembersUp() {
        int large = Boolean.getBoolean(NIGHTLY) ? 400 : 120;
        assertThat(measure(large, 0).withRestarts.getAverage())
                .isLessThan(2 * measure(25, 0).withRestarts.getAverage());
    }

    @Test
    @Tag("nightly")
    void withAQuorumTheBusiestMemberSendsAtMostThreeTimesAsMuchInALargerRing() {
        int small = Boolean.getBoolean(NIGHTLY) ? 100 : 30;
        int large = Boolean.getBoolean(NIGHTLY) ? 1000 : 120;
        assertThat(measure(large, 5).withRestarts.getMax())
                .isLessThan(3 * measure(small, 5).withRestarts.getMax());
    }

    @Test
    @Tag("nightly")
    void printsTheCostByClusterSize() {
        int[][] rings = {{25, 0}, {3, 3}, {5, 5}, {15, 15}, {25, 25}, {25, 5}, {100, 5}, {100, 100}, {400, 5}};
        for (int[] ring : rings) {
            Load load = measure(ring[0], ring[1]);
            System.out.printf(
                    "| %d | %s | %,.0f | %,d | %,.0f | %,d |%n",
                    ring[0],
                    ring[1] == 0 ? "none" : ring[1],
                    load.idle.getAverage(),
                    load.idle.getMax(),
                    load.withRestarts.getAverage(),
                    load.withRestarts.getMax());
        }
    }
}
