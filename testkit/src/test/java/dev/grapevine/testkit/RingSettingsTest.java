package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Ring;
import java.time.Duration;

/** Tags and quorums that come late, differ between members, or do not fit the cluster. */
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
        assertThat(first.problem())
                .contains("the ring r has no tag and quorum(3) here, but no tag and quorum(5) at node-1:"
                        + " a key may have two owners, or none");
        first.tag("role", "worker");
        second.tag("role", "worker").quorum(3);
        cluster.runFor(SOON);
        assertThat(first.problem()).isEmpty();
        assertThat(cluster.node(2).ring("r").problem().orElseThrow())
                .contains("has no tag and no quorum here, but the tag role=worker and quorum(3) at node-0");
    }

    @GrapevineTest(nodes = 4, seeds = 1)
    void aMemberSaysThatTwoHalvesWouldBothHaveAQuorum(SimulatedCluster cluster) {
        assertThat(cluster.node(0).ring("r").quorum(4).problem()).isEmpty();
        assertThat(cluster.node(0).ring("r").quorum(3).problem())
                .contains("the ring r expects 3 members, but 4 take part: both sides of a partition may have a quorum");
    }
}
