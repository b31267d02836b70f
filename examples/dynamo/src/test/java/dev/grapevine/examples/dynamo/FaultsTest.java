package dev.grapevine.examples.dynamo;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.examples.dynamo.Simulation.Sabotage;
import dev.grapevine.testkit.GrapevineTest;
import dev.grapevine.testkit.SimulatedCluster;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The README's two promises under partitions, kills, lost and full disks, and joins. */
class FaultsTest {
    @GrapevineTest(nodes = 5, seeds = 6)
    @Tag("slow")
    void noAcknowledgedWriteIsLostAndSiblingsAreExactlyTheConcurrentWrites(SimulatedCluster cluster) {
        new Simulation(cluster, Sabotage.NONE).run();
    }

    @ParameterizedTest
    @CsvSource({"DISKS_DROP_WRITES, has lost", "ACTORS_ARE_REUSED, has lost", "CONTEXTS_ARE_IGNORED, not concurrent"})
    @Tag("slow")
    void theChecksFindADefect(Sabotage sabotage, String finding) {
        assertThatThrownBy(() -> {
                    for (int seed = 1; seed <= 24; seed++)
                        try (SimulatedCluster cluster = SimulatedCluster.of(5, seed)) {
                            cluster.awaitJoined();
                            new Simulation(cluster, sabotage).run();
                        }
                })
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining(finding);
    }
}
