package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.WriteResult;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A replication wait that begins before its node has joined counts the members that it then learns of. */
class WaitBeforeJoinTest {
    @ParameterizedTest
    @CsvSource({"true", "false"})
    void theJoinItselfCompletesNoWait(boolean waitsForAll) {
        try (SimulatedCluster cluster = SimulatedCluster.of(1, 1)) {
            WriteResult write = cluster.add()
                    .state()
                    .lwwMap("config", Codec.STRING)
                    .put("mode", "blue")
                    .join();
            (waitsForAll ? write.replicatedToAll() : write.replicatedToQuorum()).join();
            assertThat(cluster.node(0).state().lwwMap("config", Codec.STRING).get("mode"))
                    .contains("blue");
        }
    }
}
