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

/** Tags, weights and quorums that come late, differ between members, or do not fit the cluster. */
class RingSettingsTest {
    private static final Duration SOON = Duration.ofSeconds(5);

    @GrapevineTest(nodes = 1, seeds = 1)
    void aChoiceCountsAtOnce(SimulatedCluster cluster) {
        Ring one = cluster.node(0).ring("one");
        Ring other = cluster.node(0).ring("other");
        cluster.eventually("it owns all", SOON, () -> one.owns("a") && other.owns("a"));
        assertThat(one.tag("role", "worker").owns("a")).isFalse();
        assertThat(other.quorum(3).owns("a")).isFalse();
        assertThatThrownBy(() -> one.tag("k", "v".repeat(300)))
                .hasMessage("the tag of a ring has up to 250 bytes of UTF-8, not 302");
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aMemberSaysThatAnotherOneHasChosenDifferently(SimulatedCluster cluster) {
        Ring first = cluster.node(0).ring("r").quorum(3);
        Ring second = cluster.node(1).ring("r").quorum(5);
        cluster.runFor(SOON);
        assertThat(first.configWarning())
                .contains("the ring r has no tag and quorum(3) here, but no tag and quorum(5) at node-1:"
                        + " a key may have two owners, or none");
        for (Grapevine node : cluster.nodes()) node.setTags(Map.of("role", "worker"));
        first.tag("role", "worker");
        second.tag("role", "worker").quorum(3);
        cluster.runFor(SOON);
        assertThat(first.configWarning()).isEmpty();
        assertThat(cluster.node(2).ring("r").configWarning().orElseThrow())
                .contains("has no tag and no quorum here, but the tag role=worker and quorum(3) at node-0");
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aWeightThatIsNoneIsRefused(SimulatedCluster cluster) {
        for (String text : List.of("2.5", "abc", "", "-1", "1001", "99999999999")) {
            String sentence = "the tag weight is a whole number from 0 to 1000, not \"" + text + "\"";
            assertThatThrownBy(() -> cluster.node(0).setTags(Map.of("weight", text)))
                    .hasMessage(sentence);
            assertThatThrownBy(() -> Grapevine.builder("a").tags(Map.of("weight", text)))
                    .hasMessage(sentence);
        }
        cluster.node(0).setTags(Map.of("weight", "1000")).join();
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aMemberSaysThatAnotherOneHasAnUnreadableWeight(SimulatedCluster cluster) {
        Simulation simulation = cluster.simulation();
        simulation.command(simulation.hosts().get(1), new MemberCommand.SetTags(Tags.of(Map.of("weight", "2.5"))));
        cluster.runFor(SOON);
        assertThat(cluster.node(0).ring("r").configWarning())
                .contains("the ring r gives node-1 the weight 1:"
                        + " the tag weight is a whole number from 0 to 1000, not \"2.5\"");
    }

    @GrapevineTest(nodes = 4, seeds = 1)
    void aMemberSaysThatTwoHalvesWouldBothHaveAQuorum(SimulatedCluster cluster) {
        assertThat(cluster.node(0).ring("r").quorum(4).configWarning()).isEmpty();
        assertThat(cluster.node(0).ring("r").quorum(3).configWarning())
                .contains("the ring r expects 3 members, but 4 take part: both sides of a partition may have a quorum");
    }
}
