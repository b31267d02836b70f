package dev.grapevine.examples;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.testkit.Deployment;
import dev.grapevine.testkit.Fault;
import dev.grapevine.testkit.GrapevineTest;
import dev.grapevine.testkit.SimulatedCluster;
import java.time.Duration;
import org.junit.jupiter.api.Tag;

class FeatureFlagsTest {
    private static final Duration SOON = Duration.ofSeconds(30);

    @GrapevineTest(nodes = 10, seeds = 20)
    @Tag("slow")
    void everyNodeSeesAChangeIncludingOneThatWasDown(SimulatedCluster cluster) {
        Deployment<FeatureFlags> flags = cluster.deploy(FeatureFlags::new);
        cluster.restart(7);
        cluster.crash(4);
        cluster.restart(0);
        cluster.awaitJoined(); // "all" means the members that a node knows
        flags.on(cluster.node(0))
                .set("dark-mode", true)
                .join()
                .replicatedToAll()
                .join();
        assertThat(cluster.up()).allMatch(node -> flags.on(node).isOn("dark-mode"));
        cluster.start(4);
        cluster.eventually(
                "the one that was down sees it",
                SOON,
                () -> flags.on(cluster.node(4)).isOn("dark-mode"));
    }

    @GrapevineTest(nodes = 8, seeds = 20)
    @Tag("slow")
    void conflictingWritesConvergeAfterAPartition(SimulatedCluster cluster) {
        Deployment<FeatureFlags> flags = cluster.deploy(FeatureFlags::new);
        Fault split = cluster.partitionInHalves();
        cluster.loss(0.1);
        for (int i = 0; i < 10; i++) {
            int writer = cluster.random().nextInt(cluster.size());
            flags.on(cluster.node(writer)).set("beta", cluster.random().nextBoolean());
            cluster.runFor(Duration.ofMillis(cluster.random().nextInt(700)));
            if (i == 5) cluster.restart(writer);
        }
        split.heal();
        cluster.eventually(
                "all agree",
                SOON,
                () -> cluster.nodes().stream()
                                .map(node -> flags.on(node).all())
                                .distinct()
                                .count()
                        == 1);
    }
}
