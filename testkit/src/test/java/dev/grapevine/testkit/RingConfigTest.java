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
        assertThatThrownBy(() -> one.tag("k", "v".repeat(300)))
                .hasMessage("ring tag must be at most 250 bytes of UTF-8: 302");
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aMismatchBetweenMembersIsReported(SimulatedCluster cluster) {
        Ring first = cluster.node(0).ring("r").quorum(3);
        Ring second = cluster.node(1).ring("r").quorum(5);
        cluster.runFor(TIMEOUT);
        assertThat(first.configWarning())
                .contains("ring r has no tag and quorum(3) here, but no tag and quorum(5) at node-1:"
                        + " a key may have two owners, or none");
        for (Grapevine node : cluster.nodes()) node.setTags(Map.of("role", "worker"));
        first.tag("role", "worker");
        second.tag("role", "worker").quorum(3);
        cluster.runFor(TIMEOUT);
        assertThat(first.configWarning()).isEmpty();
        assertThat(cluster.node(2).ring("r").configWarning().orElseThrow())
                .contains("has no tag and no quorum here, but the tag role=worker and quorum(3) at node-0");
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
        assertThat(cluster.node(0).ring("r").configWarning())
                .contains(
                        "ring r gives node-1 the weight 1:" + " tag weight must be an integer from 0 to 1000: \"2.5\"");
    }

    @GrapevineTest(nodes = 4, seeds = 1)
    void aQuorumThatAllowsSplitBrainIsReported(SimulatedCluster cluster) {
        assertThat(cluster.node(0).ring("r").quorum(4).configWarning()).isEmpty();
        assertThat(cluster.node(0).ring("r").quorum(3).configWarning())
                .contains("ring r expects 3 members, but 4 are live: both sides of a partition may have a quorum");
    }
}
