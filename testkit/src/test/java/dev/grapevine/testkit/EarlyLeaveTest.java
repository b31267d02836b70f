package dev.grapevine.testkit;

import static java.time.Duration.ofNanos;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.transport.TransportMode;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A process that is closed right after its start leaves as gracefully as any other. */
class EarlyLeaveTest {
    @ParameterizedTest
    @CsvSource({"1, AUTO", "3, AUTO", "1, TCP"})
    void aNodeThatLeavesBeforeItHearsOfItsAdmissionIsNotDeclaredFailed(int nodes, TransportMode transport) {
        try (SimulatedCluster cluster = SimulatedCluster.of(nodes, 1)) {
            cluster.settings(index -> Grapevine.builder("node-" + index).transport(transport));
            cluster.awaitJoined();
            cluster.runFor(ofSeconds(2));
            Grapevine seed = cluster.node(0);
            List<Kind> changes = new ArrayList<>();
            seed.onMember(change -> changes.add(change.kind()));

            Grapevine newcomer = cluster.add();
            // The steps are shorter than the trip of the seed's answer.
            for (int step = 0; step < 1_000 && seed.liveMembers() == nodes; step++) cluster.runFor(ofNanos(20_000));
            assertThat(newcomer.liveMembers()).isOne();
            newcomer.close();
            cluster.runFor(ofSeconds(10));

            assertThat(changes).containsExactly(Kind.JOINED, Kind.LEFT);
        }
    }
}
