package dev.grapevine.coordination;

import static dev.grapevine.coordination.Groups.group;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth.Kind;
import dev.grapevine.management.CoordinationReport;
import dev.grapevine.management.CoordinationReport.JobInfo;
import dev.grapevine.management.CoordinationReport.LimiterInfo;
import dev.grapevine.management.CoordinationReport.Part;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.ManagementRequest.Mode;
import dev.grapevine.management.Paging;
import dev.grapevine.management.WriteReport;
import dev.grapevine.runtime.ExtensionHost;
import dev.grapevine.testkit.GrapevineTest;
import dev.grapevine.testkit.SimulatedCluster;
import java.time.Instant;
import java.util.List;

/** What the CLI and the dashboard are told about a group that has stopped, and about jobs with different faults. */
class GroupReportsTest {
    private static CoordinationReport report(Grapevine node, Part part, String name) {
        return ExtensionHost.of(node)
                .management("test")
                .ask(new ManagementRequest.Coordination(part, "", name, Paging.FIRST));
    }

    private static JobInfo job(SimulatedCluster cluster, String name) {
        return report(cluster.node(0), Part.JOBS, name).jobs().getFirst();
    }

    private static WriteReport remove(SimulatedCluster cluster, Mode mode, String... names) {
        return ExtensionHost.of(cluster.node(0))
                .management("test")
                .ask(new ManagementRequest.ForceLeave(List.of(names), mode));
    }

    private static void start(SimulatedCluster cluster) {
        cluster.settings(i -> Grapevine.builder("node-" + i).allowManagementWrites());
        Groups.start(cluster);
    }

    private static void crashTheMajority(SimulatedCluster cluster) {
        cluster.crash(1);
        cluster.crash(2);
    }

    private static void scheduleFailing(SimulatedCluster cluster, String name) {
        group(cluster, 0).jobs().schedule(name, Schedule.fixedRate(ofSeconds(5)), run -> {
            throw new IllegalStateException(name + " has no database");
        });
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void aRemovalSaysHowManyNodesMustStartAndThenNobodyWaitsForTheRemoved(SimulatedCluster cluster) {
        start(cluster);
        crashTheMajority(cluster);
        for (int i = 0; i < 20; i++) group(cluster, 0).lock("lock-" + i).acquire(ofMinutes(5));
        cluster.runFor(ofSeconds(30));
        assertThat(cluster.node(0).health().has(Kind.COORDINATION_STALLED)).isTrue();
        assertThat(remove(cluster, Mode.DRY_RUN, "node-1").nextSteps())
                .anyMatch(step -> step.contains("may still wait for node-2"));

        for (Mode mode : List.of(Mode.DRY_RUN, Mode.FORCE))
            assertThat(remove(cluster, mode, "node-1", "node-2").nextSteps())
                    .singleElement()
                    .asString()
                    .contains("stays stopped until you start 1 more node,");
        cluster.runFor(ofSeconds(10));

        assertThat(cluster.node(0).health().reasons())
                .noneMatch(reason -> reason.message().matches(".*node-[12].*"));
        assertThat(cluster.node(0).health().has(Kind.RING_UNAVAILABLE)).isTrue();
        cluster.add();
        group(cluster, 0).available(ofSeconds(30)).join();
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void everyFallbackIsAlsoCountedAsAllowedOrDenied(SimulatedCluster cluster) {
        start(cluster);
        RateLimit limit = RateLimit.of(1000, ofMinutes(1));
        RateLimiter closed = group(cluster, 0).rateLimiter("closed", limit.failClosed());
        RateLimiter open = group(cluster, 0).rateLimiter("open", limit);
        crashTheMajority(cluster);
        cluster.runFor(ofSeconds(15));

        for (int i = 0; i < 5; i++) {
            closed.tryAcquire("ann");
            open.tryAcquire("ann");
            cluster.runFor(ofSeconds(6));
        }

        assertThat(report(cluster.node(0), Part.LIMITS, "").limiters())
                .containsExactly(
                        new LimiterInfo(
                                "shop", "closed", "node-0", limit.failClosed().toString(), 0, 5, 5, "failing_closed"),
                        new LimiterInfo("shop", "open", "node-0", limit.toString(), 5, 0, 5, "failing_open"));
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void aJobThatOverrunsItsPeriodIsLateAndNotFailingLikeItsNeighbor(SimulatedCluster cluster) {
        start(cluster);
        scheduleFailing(cluster, "broken");
        JobOptions options = JobOptions.DEFAULT.withMisfire(JobOptions.Misfire.RUN_ONCE, ofSeconds(1));
        group(cluster, 1)
                .jobs()
                .schedule("slow", Schedule.fixedRate(ofSeconds(5)), options, run -> cluster.runFor(ofSeconds(30)));
        cluster.runFor(ofSeconds(62));

        assertThat(cluster.node(1)
                        .health()
                        .reason(Kind.JOB_FAILING)
                        .orElseThrow()
                        .affected())
                .contains("slow");
        assertThat(job(cluster, "slow").status()).isEqualTo("running_late");
        assertThat(job(cluster, "broken").status()).isEqualTo("failing");
        assertThat(job(cluster, "broken").explanation())
                .contains("broken has no database")
                .doesNotContain("slow");
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void aFaultDoesNotInheritTheTimeOfOneThatHasEnded(SimulatedCluster cluster) {
        start(cluster);
        scheduleFailing(cluster, "first");
        cluster.runFor(ofSeconds(10));
        Instant between = Instant.ofEpochMilli(cluster.simulation().epochMillis(cluster.host(0)));
        assertThat(cluster.node(0)
                        .health()
                        .reason(Kind.JOB_FAILING)
                        .orElseThrow()
                        .since())
                .isBefore(between);
        scheduleFailing(cluster, "second");
        cluster.runFor(ofSeconds(10));

        group(cluster, 0).jobs().pause("first").join();
        cluster.runFor(ofSeconds(3));

        assertThat(cluster.node(0)
                        .health()
                        .reason(Kind.JOB_FAILING)
                        .orElseThrow()
                        .since())
                .isAfter(between);
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void theJobOfAStoppedGroupIsStoppedAndItsRunOnADeadNodeIsUnknown(SimulatedCluster cluster) {
        start(cluster);
        group(cluster, 2).jobs().schedule("j", Schedule.fixedRate(ofSeconds(5)), run -> cluster.runFor(ofMinutes(5)));
        cluster.runFor(ofSeconds(7));
        assertThat(job(cluster, "j").status()).isEqualTo("running");

        crashTheMajority(cluster);
        cluster.runFor(ofSeconds(30));

        assertThat(job(cluster, "j").status()).isEqualTo("stopped");
        assertThat(job(cluster, "j").explanation()).contains("Its group has stopped", "no quorum");
        assertThat(job(cluster, "j").runs().getFirst().outcome()).isEqualTo("unknown");
    }
}
