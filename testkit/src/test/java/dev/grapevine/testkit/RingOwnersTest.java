package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.RingOwners;
import java.time.Duration;
import java.util.List;

class RingOwnersTest {
    @GrapevineTest(nodes = 5, seeds = 1)
    void aFailedMemberKeepsItsPlaceUntilItIsRemoved(SimulatedCluster cluster) {
        cluster.deploy(node -> node.ring("data"));
        cluster.runFor(Duration.ofSeconds(5));
        Grapevine node = cluster.node(0);
        List<String> all = node.ring("data").owners("key", 5);
        List<String> rest = all.stream().filter(name -> !name.equals("node-4")).toList();
        assertThat(RingOwners.of("data", node.members()).owners("key", 3)).isEqualTo(all.subList(0, 3));

        cluster.crash(4);
        cluster.awaitJoined();
        assertThat(RingOwners.of("data", node.members()).owners("key", 5)).isEqualTo(rest);
        assertThat(RingOwners.includingFailed("data", node.members()).owners("key", 5))
                .isEqualTo(all);

        node.forceLeave("node-4").join();
        assertThat(RingOwners.includingFailed("data", node.members()).owners("key", 5))
                .isEqualTo(rest);
    }
}
