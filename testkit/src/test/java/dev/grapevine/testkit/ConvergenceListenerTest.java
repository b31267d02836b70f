package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.core.Convergence;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ConvergenceListenerTest {
    /** A node tracks its writes for a minute after the last change of the state, and settings change less often. */
    @Test
    @Tag("slow")
    void aListenerHearsThatAMemberWhichJoinsAQuietClusterHasCaughtUp() {
        try (SimulatedCluster cluster = SimulatedCluster.of(2, 1)) {
            List<Convergence> heard = new ArrayList<>();
            cluster.node(0).state().status().onConvergence(heard::add);
            cluster.node(0).state().lwwMap("config", Codec.STRING).put("mode", "blue");
            cluster.runFor(Duration.ofSeconds(70));
            assertThat(heard.getLast()).isEqualTo(new Convergence(2, 2, 0));

            cluster.add();
            cluster.runFor(Duration.ofSeconds(10));

            assertThat(heard.getLast()).isEqualTo(new Convergence(3, 3, 0));
        }
    }
}
