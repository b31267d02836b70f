package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;

/** The members that forward the most topic messages die in the middle of a burst. */
class BurstTest {
    private static final int NODES = 50;
    private static final int PUBLISHER = 3;
    private static final int VICTIMS = 3;
    private static final int MESSAGES = 500;

    /** The minimum delay before a node requests an announced message, unless its parent in the tree has gone silent. */
    private static final Duration GRAFT_DELAY = Duration.ofMillis(400);

    /** No packet loss here, since a lost announcement or request would add its own delay. */
    @GrapevineTest(nodes = NODES, seeds = 4)
    @Tag("slow")
    void subtreesRecoverBeforeTheFailureIsDetected(SimulatedCluster cluster) {
        int[] delivered = subscribe(cluster);
        Duration[] killed = new Duration[1];
        List<Integer> survivors = burst(cluster, victim -> {
            cluster.powerOff(victim); // a crash would cause a TCP reset and immediate failure detection
            killed[0] = cluster.now();
        });
        int wellPastTheKill = MESSAGES * 3 / 4;
        assertThat(survivors)
                .as("a subtree is cut off")
                .anyMatch(node -> node != PUBLISHER && delivered[node] <= MESSAGES / 2);

        cluster.runFor(killed[0].plus(GRAFT_DELAY).minus(cluster.now()));
        assertThat(cluster.up()).as("no failure declared yet").allMatch(node -> node.liveMembers() == cluster.size());
        assertThat(survivors)
                .as("every subtree receives messages again")
                .allMatch(node -> delivered[node] > wellPastTheKill);

        cluster.runFor(Duration.ofSeconds(5));
        assertThat(survivors).allMatch(node -> delivered[node] == MESSAGES);
    }

    @GrapevineTest(nodes = NODES, seeds = 4)
    @Tag("slow")
    void survivorsGetEveryMessageAlsoIfPacketsAreLost(SimulatedCluster cluster) {
        int[] delivered = subscribe(cluster);
        cluster.loss(0.05);
        List<Integer> survivors = burst(cluster, cluster::crash);
        cluster.runFor(Duration.ofSeconds(5));
        assertThat(survivors).allMatch(node -> delivered[node] == MESSAGES);
    }

    /** Returns the counts of delivered messages, by node. */
    private static int[] subscribe(SimulatedCluster cluster) {
        cluster.runFor(Duration.ofSeconds(5));
        int[] delivered = new int[cluster.size()];
        for (int i = 0; i < cluster.size(); i++) {
            int node = i;
            cluster.node(node).topic("t", Codec.BYTES).onMessage(message -> delivered[node]++);
        }
        return delivered;
    }

    /** Publishes all messages and kills the busiest members halfway. Returns the survivors. */
    private static List<Integer> burst(SimulatedCluster cluster, IntConsumer kill) {
        List<Integer> survivors =
                new ArrayList<>(IntStream.range(0, cluster.size()).boxed().toList());
        long[] before = bytesSent(cluster);
        publishHalf(cluster);
        long[] after = bytesSent(cluster);
        List<Integer> victims = survivors.stream()
                .filter(node -> node != PUBLISHER)
                .sorted(Comparator.comparingLong(node -> before[node] - after[node]))
                .limit(VICTIMS)
                .toList();
        victims.forEach(kill::accept);
        survivors.removeAll(victims);
        publishHalf(cluster);
        return survivors;
    }

    private static void publishHalf(SimulatedCluster cluster) {
        for (int i = 0; i < MESSAGES / 2; i++) {
            cluster.node(PUBLISHER).topic("t", Codec.BYTES).publish(new byte[128]);
            if (i % 4 == 3) cluster.runFor(Duration.ofMillis(1));
        }
    }

    private static long[] bytesSent(SimulatedCluster cluster) {
        return cluster.simulation().hosts().stream()
                .mapToLong(host -> host.traffic().bytesSent())
                .toArray();
    }
}
