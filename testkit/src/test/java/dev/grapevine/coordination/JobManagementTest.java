package dev.grapevine.coordination;

import static dev.grapevine.coordination.Groups.group;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Grapevine;
import dev.grapevine.management.CoordinationReport;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.Paging;
import dev.grapevine.management.WriteReport;
import dev.grapevine.runtime.ExtensionHost;
import dev.grapevine.testkit.Fault;
import dev.grapevine.testkit.GrapevineTest;
import dev.grapevine.testkit.SimulatedCluster;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;

/** What {@code grapevine jobs} shows and does in a rollout and in an outage. */
class JobManagementTest {
    private static final Schedule AT_THREE = Schedule.cron("0 3 * * *", ZoneOffset.UTC);
    private static final Schedule AT_TWO = Schedule.cron("0 2 * * *", ZoneOffset.UTC);

    private static CoordinationReport.JobInfo shown(Grapevine node) {
        var request = new ManagementRequest.Coordination(CoordinationReport.Part.JOBS, "", "", Paging.FIRST);
        return ExtensionHost.of(node).management("test").ask(request).jobs().getFirst();
    }

    private static WriteReport trigger(Grapevine node, ManagementRequest.Mode mode) {
        return ExtensionHost.of(node)
                .management("test")
                .ask(new ManagementRequest.ControlJob("", "j", ManagementRequest.JobAction.TRIGGER, mode));
    }

    private static List<JobRun> deploy(SimulatedCluster cluster) {
        List<JobRun> runs = new ArrayList<>();
        cluster.settings(i -> Grapevine.builder("node-" + i).allowManagementWrites());
        cluster.deploy(node -> group(node).jobs().schedule("j", AT_THREE, runs::add));
        Groups.start(cluster);
        return runs;
    }

    @GrapevineTest(nodes = 3)
    @Tag("slow")
    void theScheduleOfACanaryIsShownUntilItIsWithdrawn(SimulatedCluster cluster) {
        Groups.start(cluster);
        group(cluster, 1).jobs().schedule("j", AT_THREE, run -> {});
        cluster.runFor(ofSeconds(5));
        Job canary = group(cluster, 2).jobs().schedule("j", AT_TWO, run -> {});
        cluster.runFor(ofSeconds(5));
        assertThat(shown(cluster.node(0)).schedule()).contains("0 2 ", "0 3 ");
        assertThat(shown(cluster.node(0)).nextRun()).endsWith("T02:00:00Z");

        canary.stop(ofSeconds(1)).join();

        assertThat(shown(cluster.node(0)).schedule()).contains("0 3 ").doesNotContain("0 2 ");
        assertThat(shown(cluster.node(0)).nextRun()).endsWith("T03:00:00Z");
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    @Tag("slow")
    void aCanaryWithARarerScheduleDropsNoOccurrenceThatAnOutageDelays(SimulatedCluster cluster) {
        Groups.start(cluster);
        List<JobRun> runs = new ArrayList<>();
        group(cluster, 1).jobs().schedule("j", Schedule.cron("*/3 * * * *", ZoneOffset.UTC), runs::add);
        cluster.eventually("it has run", ofSeconds(200), () -> runs.size() == 1);
        cluster.runFor(ofSeconds(5));
        group(cluster, 2).jobs().schedule("j", Schedule.cron("0 0 29 2 *", ZoneOffset.UTC), run -> {});
        cluster.runFor(ofSeconds(160));
        Fault outage = cluster.partition(1);
        cluster.runFor(ofSeconds(100)); // longer than the misfire threshold
        assertThat(runs).hasSize(1);

        outage.heal();

        cluster.runFor(ofSeconds(60));
        assertThat(runs).hasSize(2);
    }

    @GrapevineTest(nodes = 3)
    @Tag("slow")
    void aTriggerWithoutAQuorumIsRefusedAndDoesNotRunLater(SimulatedCluster cluster) {
        List<JobRun> runs = deploy(cluster);
        Fault outage = cluster.partition(0);
        cluster.runFor(ofSeconds(20));

        for (ManagementRequest.Mode mode : ManagementRequest.Mode.values())
            assertThatThrownBy(() -> trigger(cluster.node(0), mode))
                    .hasMessageContainingAll("group shop is not available", "nothing was changed");
        outage.heal();
        cluster.runFor(ofSeconds(60));
        assertThat(runs).isEmpty();

        assertThat(trigger(cluster.node(0), ManagementRequest.Mode.IF_SAFE).failures())
                .isEmpty();
        cluster.runFor(ofSeconds(5));
        assertThat(runs).hasSize(1);
    }

    @GrapevineTest(nodes = 3)
    @Tag("slow")
    void aTriggerAtTheStartOfAnOutageSaysInTimeThatItMayStillRun(SimulatedCluster cluster) {
        deploy(cluster);
        cluster.partition(0);
        long startMillis = cluster.simulation().epochMillis(cluster.host(0));

        assertThat(trigger(cluster.node(0), ManagementRequest.Mode.IF_SAFE).failures())
                .singleElement()
                .asString()
                .contains("may still happen");
        assertThat(cluster.simulation().epochMillis(cluster.host(0)) - startMillis)
                .as("the CLI waits 20 s")
                .isLessThan(20_000);
    }
}
