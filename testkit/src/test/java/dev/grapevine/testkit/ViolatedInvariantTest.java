package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.runtime.ExtensionHost;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class ViolatedInvariantTest {
    /** The machine of a group runs inside futures, which would swallow the error. */
    @Test
    void aViolationThatAnExtensionReportsFailsTheTest() {
        try (SimulatedCluster cluster = SimulatedCluster.of(1, 1)) {
            assertThatThrownBy(() -> {
                        ExtensionHost.of(cluster.node(0)).driver().abort(new AssertionError("a lock has one holder"));
                        cluster.runFor(Duration.ofSeconds(1));
                    })
                    .isInstanceOf(AssertionError.class)
                    .hasMessageContaining("a lock has one holder");
        }
    }
}
