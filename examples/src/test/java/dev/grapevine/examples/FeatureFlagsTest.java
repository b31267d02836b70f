package dev.grapevine.examples;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.membership.MembershipSettings.Profile;
import dev.grapevine.testkit.Deployment;
import dev.grapevine.testkit.Fault;
import dev.grapevine.testkit.GrapevineTest;
import dev.grapevine.testkit.SimulatedCluster;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

class FeatureFlagsTest {
    private static final Duration SOON = Duration.ofSeconds(30);

    @GrapevineTest(nodes = 10, seeds = 20)
    void everyNodeSeesAFlipEvenOneThatWasDownMeanwhile(SimulatedCluster cluster) {
        Deployment<FeatureFlags> flags = cluster.deploy(FeatureFlags::new);
        cluster.restart(7);
        cluster.crash(4);
        cluster.restart(0);
        cluster.awaitJoined(); // "everyone" is who a node knows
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
    void flipsOnBothSidesOfAPartitionEndInOneAnswer(SimulatedCluster cluster) {
        Deployment<FeatureFlags> flags = cluster.deploy(FeatureFlags::new);
        Fault split = cluster.partitionInHalves();
        cluster.loss(0.1);
        for (int i = 0; i < 10; i++) {
            int anyone = cluster.random().nextInt(cluster.size());
            flags.on(cluster.node(anyone)).set("beta", cluster.random().nextBoolean());
            cluster.runFor(Duration.ofMillis(cluster.random().nextInt(700)));
            if (i == 5) cluster.restart(anyone);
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

    @Test
    void theSameCodeRunsOnRealSockets() {
        try (Grapevine a = Grapevine.builder("a").profile(Profile.LOCAL).start();
                Grapevine b = Grapevine.builder("b")
                        .profile(Profile.LOCAL)
                        .seeds("127.0.0.1:" + a.port())
                        .start()) {
            b.awaitMembers(2, SOON);
            a.awaitMembers(2, SOON);
            new FeatureFlags(a).set("dark-mode", true).join().replicatedToAll().join();
            assertThat(new FeatureFlags(b).all()).isEqualTo(Map.of("dark-mode", true));
        }
    }
}
