package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DisseminationTest {
    /** With eight transmissions each, an update misses one of N members with a probability below N e^-8, here 0.4 %. */
    @ParameterizedTest(name = "{0} members")
    @ValueSource(ints = {4, 7, 9, 10})
    @Tag("slow")
    void gossipAloneReachesAllMembersOfASmallCluster(int members) {
        try (SimulatedCluster cluster = SimulatedCluster.of(members, 1)) {
            cluster.awaitJoined();
            int incomplete = 0;
            for (int update = 0; update < 250; update++) {
                cluster.runFor(Duration.ofSeconds(2));
                cluster.node(0).setTags(Map.of("update", "" + update)).join();
                cluster.runFor(Duration.ofMillis(500)); // three gossip rounds
                if (cluster.up().stream()
                                .map(node -> node.member("node-0").orElseThrow().tags())
                                .distinct()
                                .count()
                        > 1) incomplete++;
            }
            assertThat(incomplete).isLessThanOrEqualTo(4); // a mean of at most 1, and three standard deviations
        }
    }
}
