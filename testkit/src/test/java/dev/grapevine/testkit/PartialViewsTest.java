package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.grapevine.Grapevine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Clusters in which each node knows only a few others. */
@Tag("slow")
class PartialViewsTest {
    private static final long SEED = Long.getLong("grapevine.seed", 1);

    /** With five neighbors each, seven nodes have one other peer each, and eight have two. */
    @ParameterizedTest(name = "{0} nodes")
    @ValueSource(ints = {2, 6, 7, 8, 9, 12})
    void anAggregateCountsAllNodesHoweverFewAreNoNeighbors(int nodes) {
        try (SimulatedCluster cluster = SimulatedCluster.of(nodes, SEED)) {
            formOverlay(cluster);
            assertThatSumsAreExact(cluster);
        }
    }

    @ParameterizedTest(name = "{1} of {0} nodes")
    @CsvSource({"3, 3", "12, 1", "12, 6", "12, 12"})
    void nodesBehindPortMappingsKeepTheirNeighborsAndAggregateExactly(int nodes, int mapped) {
        try (SimulatedCluster cluster = SimulatedCluster.of(nodes, SEED)) {
            cluster.portMapping(IntStream.range(0, mapped).toArray());
            formOverlay(cluster);
            List<Object> changes = new ArrayList<>();
            for (Grapevine node : cluster.nodes()) node.onMember(changes::add);

            assertThatSumsAreExact(cluster);
            assertThat(changes).isEmpty();
        }
    }

    private static void formOverlay(SimulatedCluster cluster) {
        cluster.settings(i -> Grapevine.builder("node-" + i).partialView());
        cluster.runFor(Duration.ofMinutes(1));
    }

    private static void assertThatSumsAreExact(SimulatedCluster cluster) {
        List<Double> sums = new ArrayList<>();
        for (Grapevine node : cluster.nodes()) {
            node.aggregate("a").contribute(1);
            node.aggregate("a").onResult(result -> sums.add(result.sum()));
        }
        cluster.runFor(Duration.ofSeconds(70));
        int nodes = cluster.size();
        assertThat(sums).hasSize(4 * nodes).allSatisfy(sum -> assertThat(sum).isCloseTo(nodes, within(nodes * 1e-6)));
    }
}
