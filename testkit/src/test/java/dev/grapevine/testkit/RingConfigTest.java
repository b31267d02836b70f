package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Grapevine;
import dev.grapevine.Ring;
import dev.grapevine.membership.Tags;
import dev.grapevine.sim.Simulation;
import dev.grapevine.swim.MemberCommand;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Tag filters, weights and quorums that are set late, differ between members, or do not fit the cluster. */
class RingConfigTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    @GrapevineTest(nodes = 1, seeds = 1)
    void settingsTakeEffectImmediately(SimulatedCluster cluster) {
        Ring one = cluster.node(0).ring("one");
        Ring other = cluster.node(0).ring("other");
        cluster.eventually("it owns all", TIMEOUT, () -> one.owns("a") && other.owns("a"));
        assertThat(one.tag("role", "worker").owns("a")).isFalse();
        assertThat(other.quorum(3).owns("a")).isFalse();
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aNodeOpensAtMostSixtyFourRings(SimulatedCluster cluster) {
        for (Grapevine node : cluster.nodes()) {
            node.setTags(Map.of("long", "x".repeat(Tags.MAX_BYTES - 10)));
            for (int i = 0; i < 64; i++) node.ring("ring-" + i);
        }
        cluster.eventually(
                "both take part",
                TIMEOUT,
                () -> cluster.node(0).ring("ring-63").owners("a", 2).size() == 2);
        assertThatThrownBy(() -> cluster.node(0).ring("another")).hasMessageContaining("at most 64 rings");
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aMismatchBetweenMembersIsReported(SimulatedCluster cluster) {
        Ring first = cluster.node(0).ring("r").quorum(3);
        Ring second = cluster.node(1).ring("r").quorum(5);
        Ring third = cluster.node(2).ring("r");
        cluster.always(
                "nobody owns a key",
                TIMEOUT.multipliedBy(2),
                () -> !first.owns("a") && !second.owns("a") && !third.owns("a"));
        assertThat(first.configWarning())
                .contains(
                        "ring r has quorum(3) here, but quorum(5) at node-1: the highest applies, and members without a quorum own nothing");
        second.quorum(3);
        third.quorum(3);
        cluster.eventually("it starts", TIMEOUT, first::isStable);
        assertThat(first.configWarning()).isEmpty();
    }

    @GrapevineTest(nodes = 5, seeds = 2)
    void theQuorumCanBeRaisedWhileTheRingRuns(SimulatedCluster cluster) {
        OwnershipMonitor monitor = new OwnershipMonitor(cluster, 3);
        monitor.awaitOwners(TIMEOUT);
        for (int i = 0; i < 5; i++) monitor.ring(i).quorum(5);
        monitor.runFor(TIMEOUT);
        cluster.crash(0);
        cluster.crash(1);
        monitor.awaitOwners(Duration.ofSeconds(6));
    }

    @GrapevineTest(nodes = 4, seeds = 2)
    void aMemberWithoutTheTagOnlyLooksUpOwners(SimulatedCluster cluster) {
        for (int i = 0; i < 3; i++) cluster.node(i).setTags(Map.of("role", "worker"));
        Deployment<Ring> rings =
                cluster.deploy(node -> node.ring("r").tag("role", "worker").quorum(3));
        cluster.eventually("it starts", TIMEOUT, rings.on(cluster.node(0))::isStable);
        assertThat(rings.on(cluster.node(3)).owners("a", 4))
                .hasSize(3)
                .isEqualTo(rings.on(cluster.node(0)).owners("a", 4));
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void anInvalidWeightIsRejected(SimulatedCluster cluster) {
        for (String text : List.of("2.5", "abc", "", "-1", "1001", "99999999999")) {
            String message = "tag weight must be an integer from 0 to 1000: \"" + text + "\"";
            assertThatThrownBy(() -> cluster.node(0).setTags(Map.of("weight", text)))
                    .hasMessage(message);
            assertThatThrownBy(() -> Grapevine.builder("a").tags(Map.of("weight", text)))
                    .hasMessage(message);
        }
        cluster.node(0).setTags(Map.of("weight", "1000")).join();
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aPeersInvalidWeightIsReported(SimulatedCluster cluster) {
        Simulation simulation = cluster.simulation();
        simulation.command(simulation.hosts().get(1), new MemberCommand.SetTags(Tags.of(Map.of("weight", "2.5"))));
        cluster.runFor(TIMEOUT);
        cluster.deploy(node -> node.ring("r"));
        cluster.runFor(TIMEOUT);
        assertThat(cluster.node(0).ring("r").configWarning())
                .contains(
                        "ring r gives node-1 the weight 1:" + " tag weight must be an integer from 0 to 1000: \"2.5\"");
    }
}
