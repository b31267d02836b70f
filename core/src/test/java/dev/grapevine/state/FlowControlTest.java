package dev.grapevine.state;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests flow control with bursts of 1 kB writes. A budget of 1 MiB/s replicates about 500 writes per second to two
 * peers.
 */
class FlowControlTest {
    private static final long SECOND = StateCluster.SECOND;

    private int keysWritten;

    private static StateCluster cluster(int nodes, long bytesPerSecond) {
        StateCluster cluster = new StateCluster(nodes, StateCluster.settings(SECOND / 5, bytesPerSecond), 1);
        cluster.checkInvariants = false;
        cluster.runFor(2 * SECOND);
        return cluster;
    }

    private void burst(StateCluster cluster, int node, int writes) {
        for (int i = 0; i < writes; i++)
            cluster.put(node, cluster.nodeStateKey(node, "k" + keysWritten++), new byte[1000]);
    }

    @ParameterizedTest(name = "{0} writers, {1} writes each")
    @CsvSource({"1, 9000", "1, 11000", "3, 6000"})
    void aBurstDrainsAtAboutTheBandwidthBudget(int writers, int writes) {
        StateCluster cluster = cluster(3, 1 << 20);
        for (int node = 0; node < writers; node++) burst(cluster, node, writes);
        cluster.runFor(25 * SECOND);
        assertThat(cluster.updates.size()).isEqualTo(keysWritten);
        assertThat(cluster.isConverged()).isTrue();
    }

    @Test
    void everyNodeRecoversItsFullRateAfterAnIdlePeriod() {
        StateCluster cluster = cluster(3, 1 << 20);
        burst(cluster, 0, 9000);
        cluster.runFor(600 * SECOND);
        for (int node = 0; node < 3; node++) burst(cluster, node, 500);
        assertThat(cluster.updates.size()).isEqualTo(keysWritten);
    }

    @Test
    void aNodeThatLosesItsPeersAppliesItsQueuedWrites() {
        StateCluster cluster = cluster(3, 1 << 20);
        burst(cluster, 0, 11_000);
        cluster.runFor(5 * SECOND);
        assertThat(cluster.updates.size()).isLessThan(keysWritten);
        cluster.crash(1);
        cluster.crash(2);
        cluster.runFor(10 * SECOND);
        assertThat(cluster.updates.size()).isEqualTo(keysWritten);
    }

    @ParameterizedTest(name = "{0} nodes")
    @ValueSource(ints = {2, 3})
    void writesWaitAsLongAsPeersAreBehind(int nodes) {
        StateCluster cluster = cluster(nodes, 16 << 10);
        burst(cluster, 0, 3000);
        cluster.runFor(30 * SECOND);
        int applied = cluster.updates.size();
        burst(cluster, 0, 3000);
        cluster.runFor(60 * SECOND);
        assertThat(cluster.isConverged()).isFalse();
        assertThat(cluster.updates.size() - applied).isLessThan(60);
    }
}
