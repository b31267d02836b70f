package dev.grapevine.spring.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.get;

import dev.grapevine.testkit.Fault;
import dev.grapevine.testkit.SimulatedCluster;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs failing tests, and reads their reports. */
@Tag("nightly")
class ReportTest {
    static class Eventful {
        @SimulatedClusterTest(classes = Office.class, shared = Diary.class)
        void run(SimulatedApplication office, SimulatedCluster cluster, Diary diary) {
            Fault partition = cluster.partition(2);
            cluster.runFor(Duration.ofSeconds(70));
            partition.heal();
            office.newBrowser().send(1, get("/slow")).join();
            office.redeploy(0);
            cluster.crash(1);
            cluster.runFor(Duration.ofMinutes(2));
            throw new AssertionError(
                    diary.timed + " after " + cluster.host(2).traffic().bytesSent() + " bytes");
        }
    }

    static class Misconfigured {
        @SimulatedClusterTest(classes = Office.class, shared = Diary.class, properties = "grapevine.fanout=0")
        void run(SimulatedApplication office) {}
    }

    @Test
    void aSeedRepeatsItsRunAndTheReportHasItsTimeline() {
        List<String> first = Launches.failures(Launches.run(selectClass(Eventful.class), "-Dgrapevine.seed=7"));
        assertThat(first)
                .singleElement()
                .asString()
                .containsSubsequence(
                        "seed 7, 3 nodes, 2 faults",
                        "office-0 has started",
                        "partition: [office-2]",
                        "healed",
                        "office-1 begins GET /slow",
                        "office-0 is redeployed",
                        "office-0 has exited",
                        "office-1 crashes",
                        "reproduce with: -Dgrapevine.seed=7");
        assertThat(Launches.failures(Launches.run(selectClass(Eventful.class), "-Dgrapevine.seed=7")))
                .isEqualTo(first);
    }

    @Test
    void anApplicationThatDoesNotStartFailsWithItsReason() {
        assertThat(Launches.failures(Launches.run(selectClass(Misconfigured.class))))
                .singleElement()
                .asString()
                .contains("grapevine.fanout", "seed 1");
    }
}
