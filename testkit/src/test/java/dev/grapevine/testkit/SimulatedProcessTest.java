package dev.grapevine.testkit;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Grapevine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class SimulatedProcessTest {
    @GrapevineTest(nodes = 3, seeds = 1)
    void aMainMethodPausesAndCrashesWithItsNode(SimulatedCluster cluster) {
        List<String> events = new ArrayList<>();
        cluster.launch(process -> {
            process.after(ofSeconds(1), () -> events.add("timer " + process.index()));
            process.onExit(() -> events.add("exit " + process.index()));
            process.startNode(Grapevine.builder("node-" + process.index()));
            try {
                cluster.runFor(ofSeconds(2));
            } finally {
                events.add("finally " + process.index());
            }
        });
        cluster.pause(1);
        cluster.crash(2);
        cluster.runFor(ofSeconds(5));
        assertThat(events).containsExactly("exit 2", "timer 0", "finally 0");

        events.clear();
        cluster.resume(1);
        cluster.start(2);
        cluster.runFor(ofSeconds(5));
        assertThat(events).containsExactly("timer 1", "finally 1", "timer 2", "finally 2");
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aMainMethodMustStartANode(SimulatedCluster cluster) {
        assertThatThrownBy(() -> cluster.launch(process -> {})).hasMessageContaining("has not started its node");
    }

    @Test
    @Tag("nightly") // takes 30 s of real time
    void aCallbackThatBlocksInRealTimeFailsTheTest() {
        try (SimulatedCluster cluster = SimulatedCluster.of(1, 1)) {
            cluster.after(0, Duration.ZERO, () -> new CompletableFuture<>().join());
            assertThatThrownBy(() -> cluster.runFor(ofSeconds(1)))
                    .hasMessageContaining("the simulation is stuck")
                    .cause()
                    .hasStackTraceContaining("CompletableFuture.join");
        }
    }
}
