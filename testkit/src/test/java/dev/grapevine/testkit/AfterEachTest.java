package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AfterEach;

class AfterEachTest {
    @GrapevineTest(nodes = 3, seeds = 2)
    void aCheckAfterTheTestSeesTheClusterAsTheTestLeftIt(SimulatedCluster cluster) {
        cluster.crash(2);
    }

    @AfterEach
    void check(SimulatedCluster cluster) {
        assertThat(cluster.up()).hasSize(2);
    }
}
