package dev.grapevine.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The experiment of van Renesse et al. (LADIS 2008, §6): 128 participants with 64 keys each, gossip once a second, and
 * one update per second each. From 25 s to 75 s the rate doubles, and after 120 s there are no updates. In the paper,
 * an update reaches all nodes in 5 to 6 rounds.
 */
class ScuttlebuttExperimentTest {
    private static final int NODES = Integer.getInteger("grapevine.nodes", 32);
    private static final int KEYS = 64;
    private static final long SECOND = StateCluster.SECOND;

    /** The measurements at the end of a second. */
    record Sample(int second, double maxStaleness, double meanStaleness, double staleFraction, long bytes) {}

    static List<Sample> run(int nodes, long bytesPerSecond, long seed, int durationSeconds) {
        StateSettings settings = StateCluster.settings(SECOND, bytesPerSecond);
        return run(new StateCluster(nodes, settings, seed), durationSeconds);
    }

    static List<Sample> run(StateCluster cluster, int durationSeconds) {
        int nodes = cluster.nodes.length;
        cluster.checkInvariants = false;
        cluster.runFor(2 * SECOND);
        long[][] writtenAt = new long[nodes][600]; // when each version was written
        int[] versions = new int[nodes];
        int processedUpdates = 0;
        Map<Origin, Integer> owners = new HashMap<>();
        for (int i = 0; i < nodes; i++) owners.put(cluster.nodes[i].nodeStateOrigin(), i);
        List<Sample> samples = new ArrayList<>();
        for (int second = 0; second < durationSeconds; second++) {
            int rate = second >= 120 ? 0 : second >= 25 && second < 75 ? 2 : 1;
            long before = cluster.bytes;
            for (int part = 0; part < 10; part++) {
                for (int node = part; node < nodes; node += 10)
                    for (int i = 0; i < rate; i++)
                        cluster.put(
                                node,
                                cluster.nodeStateKey(
                                        node, "k" + cluster.random().nextInt(KEYS)),
                                new byte[8]);
                cluster.runFor(SECOND / 10);
                // Backpressure may delay writes.
                for (; processedUpdates < cluster.updates.size(); processedUpdates++) {
                    LocalWrite update = cluster.updates.get(processedUpdates);
                    int owner = owners.getOrDefault(update.origin(), 0);
                    if (update.version() <= versions[owner]) continue;
                    versions[owner] = (int) update.version();
                    writtenAt[owner][versions[owner]] = cluster.network.nowNanos() - SECOND / 10;
                }
            }
            double max = 0;
            double sum = 0;
            int stale = 0;
            for (StateReplica node : cluster.nodes)
                for (int owner = 0; owner < nodes; owner++) {
                    int visibleVersion = (int) node.store().visibleVersion(cluster.nodes[owner].nodeStateOrigin());
                    if (visibleVersion >= versions[owner]) continue;
                    double age = (cluster.network.nowNanos() - writtenAt[owner][visibleVersion + 1]) / (double) SECOND;
                    max = Math.max(max, age);
                    sum += age;
                    stale++;
                }
            samples.add(new Sample(
                    second, max, sum / Math.max(1, stale), stale / (double) (nodes * nodes), cluster.bytes - before));
        }
        return samples;
    }

    @Test
    @Tag("nightly")
    void updatesReachEveryNodeInAsManyRoundsAsInThePaper() {
        List<Sample> samples = run(NODES, 1 << 20, 1, 150);
        double max = 0;
        double mean = 0;
        for (Sample second : samples.subList(10, 120)) {
            max = Math.max(max, second.maxStaleness());
            mean += second.meanStaleness() / 110;
        }
        assertThat(mean).isLessThan(6);
        assertThat(max).isLessThan(16);
        assertThat(samples.getLast().maxStaleness()).isZero();
    }

    // Updates arrive some seconds late, and all have arrived soon after the last write.
    @Test
    @Tag("nightly")
    void writesArriveSlowlyIfTheBudgetIsTooSmall() {
        List<Sample> samples = run(NODES, 2048, 1, 150);
        double mean = 0;
        for (Sample second : samples.subList(10, 120)) mean += second.meanStaleness() / 110;
        assertThat(mean).isBetween(1.0, 8.0);
        assertThat(samples.getLast().staleFraction()).isZero();
    }
}
