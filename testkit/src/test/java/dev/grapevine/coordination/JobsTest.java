package dev.grapevine.coordination;

import static dev.grapevine.coordination.Groups.group;
import static dev.grapevine.coordination.Groups.rollOut;
import static dev.grapevine.coordination.Groups.start;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth.Kind;
import dev.grapevine.testkit.Fault;
import dev.grapevine.testkit.GrapevineTest;
import dev.grapevine.testkit.InMemoryArbiter;
import dev.grapevine.testkit.SimulatedCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

class JobsTest {
    private static final Schedule EVERY_SECOND = Schedule.fixedRate(ofSeconds(1));
    private static final Schedule DAILY = Schedule.cron("0 3 * * *", ZoneId.of("UTC"));

    private static List<JobRun> deploy(SimulatedCluster cluster, Schedule schedule, JobOptions options, Job.Task task) {
        List<JobRun> runs = new ArrayList<>();
        cluster.deploy(node -> group(node).jobs().schedule("j", schedule, options, run -> {
            runs.add(run);
            task.run(run);
        }));
        start(cluster);
        return runs;
    }

    private static List<Long> gaps(List<JobRun> runs) {
        return IntStream.range(1, runs.size())
                .mapToObj(i -> Duration.between(
                                runs.get(i - 1).scheduledTime(), runs.get(i).scheduledTime())
                        .toSeconds())
                .toList();
    }

    private static JobStatus status(SimulatedCluster cluster) {
        return group(cluster.up().getFirst()).jobs().list().getFirst();
    }

    private static int runner(SimulatedCluster cluster) {
        return Integer.parseInt(status(cluster).runs().getFirst().member().substring("node-".length()));
    }

    private static void assertUpToDate(SimulatedCluster cluster, List<JobRun> runs) {
        assertThat(cluster.simulation().epochMillis(cluster.host(0))
                        - runs.getLast().scheduledTime().toEpochMilli())
                .isBetween(0L, 1_100L);
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    @Tag("slow")
    void noTickIsLostOrDoubledInARolloutACrashAndWithOneReplica(SimulatedCluster cluster) {
        InMemoryArbiter arbiter = new InMemoryArbiter();
        cluster.settings(i -> Grapevine.builder("node-" + i).arbiter(arbiter));
        List<JobRun> runs = deploy(cluster, EVERY_SECOND, JobOptions.DEFAULT, run -> cluster.runFor(ofMillis(300)));
        rollOut(cluster, 0, 1, 2);
        cluster.restart(runner(cluster));
        cluster.runFor(ofSeconds(10));
        cluster.node(1).close();
        cluster.powerOff(2);
        cluster.runFor(ofSeconds(40));
        assertThat(gaps(runs)).containsOnly(1L);
        assertThat(runs).extracting(JobRun::fencingToken).isSorted().doesNotHaveDuplicates();
        assertUpToDate(cluster, runs);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void membersWithoutTheJobLeaveItAloneAndCanPauseAndTriggerIt(SimulatedCluster cluster) {
        start(cluster);
        List<JobRun> runs = new ArrayList<>();
        group(cluster, 2).jobs().schedule("j", EVERY_SECOND, runs::add);
        rollOut(cluster, 0, 1);
        assertThat(gaps(runs)).containsOnly(1L);
        Jobs jobs = group(cluster, 0).jobs();
        jobs.pause("j").join();
        rollOut(cluster, 1, 2);
        runs.clear();
        group(cluster, 2).jobs().schedule("j", EVERY_SECOND, runs::add);
        jobs.trigger("j").join();
        cluster.runFor(ofSeconds(10));
        assertThat(runs).extracting(JobRun::isTriggered).containsExactly(true);
        assertThat(status(cluster).nextRun()).isEmpty();
        jobs.resume("j").join();
        cluster.runFor(ofSeconds(5));
        assertThat(runs).hasSize(6);
        assertThatThrownBy(jobs.trigger("typo")::join).hasMessageContaining("no such job; the group has [j]");
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aPendingRetrySurvivesARolloutAndTheLastFailureIsReported(SimulatedCluster cluster) {
        List<JobRun> runs = deploy(cluster, DAILY, JobOptions.DEFAULT.withRetries(2, ofSeconds(20)), run -> {
            throw new IOException("no database");
        });
        Optional<Instant> next = status(cluster).nextRun();
        group(cluster, 0).jobs().trigger("j").join();
        rollOut(cluster, 0, 1, 2);
        assertThat(cluster.node(0).health().reasons()).isEmpty();
        cluster.runFor(ofSeconds(60));
        assertThat(runs).extracting(JobRun::attempt).containsExactly(1, 2, 3);
        assertThat(gaps(runs)).containsOnly(0L);
        assertThat(status(cluster).nextRun()).isEqualTo(next);
        assertThat(cluster.node(0)
                        .health()
                        .reason(Kind.JOB_FAILING)
                        .orElseThrow()
                        .message())
                .contains("no database");
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void aRunThatIsCutOffIsInterruptedBeforeItsRetryStarts(SimulatedCluster cluster) {
        List<String> events = new ArrayList<>();
        deploy(cluster, DAILY, JobOptions.DEFAULT.withRetries(1, Duration.ZERO), run -> {
            events.add("start " + run.attempt());
            try {
                cluster.runFor(ofSeconds(20));
            } finally {
                events.add(run.isCancelled() ? "cancelled" : "done");
            }
        });
        group(cluster, 0).jobs().trigger("j").join();
        cluster.runFor(ofSeconds(2));
        Fault partition = cluster.partition(runner(cluster));
        cluster.runFor(ofSeconds(10));
        partition.heal();
        cluster.runFor(ofSeconds(30));
        assertThat(events).containsExactly("start 1", "cancelled", "start 2", "done");
        assertThat(status(cluster).runs())
                .extracting(JobStatus.Run::outcome)
                .containsExactly(JobStatus.Outcome.SUCCEEDED, JobStatus.Outcome.LOST);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void missedOccurrencesFollowThePolicy(SimulatedCluster cluster) {
        start(cluster);
        Map<JobOptions.Misfire, List<JobRun>> runs = new EnumMap<>(JobOptions.Misfire.class);
        for (JobOptions.Misfire policy : JobOptions.Misfire.values()) {
            List<JobRun> own = runs.computeIfAbsent(policy, absent -> new ArrayList<>());
            group(cluster, 0)
                    .jobs()
                    .schedule(
                            policy.name(),
                            Schedule.fixedRate(ofSeconds(10)),
                            JobOptions.DEFAULT.withMisfire(policy, ofSeconds(2)),
                            run -> {
                                own.add(run);
                                if (own.size() == 1) cluster.runFor(ofSeconds(45));
                            });
        }
        cluster.eventually(
                "they are overdue",
                ofSeconds(45),
                () -> cluster.node(0).health().has(Kind.JOB_OVERDUE));
        cluster.runFor(ofSeconds(35));
        assertThat(gaps(runs.get(JobOptions.Misfire.RUN_ONCE))).containsExactly(40L, 10L, 10L);
        assertThat(gaps(runs.get(JobOptions.Misfire.SKIP))).containsExactly(50L, 10L);
        assertThat(gaps(runs.get(JobOptions.Misfire.RUN_ALL))).hasSize(6).containsOnly(10L);
        assertThat(cluster.node(0).health().reasons()).isEmpty();
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void oneWrongClockRunsNothingEarly(SimulatedCluster cluster) {
        List<JobRun> runs = deploy(cluster, EVERY_SECOND, JobOptions.DEFAULT, run -> {});
        cluster.simulation().setWallOffset(cluster.host(1), ofHours(1).toMillis());
        cluster.runFor(ofSeconds(40));
        assertThat(gaps(runs)).containsOnly(1L);
        assertUpToDate(cluster, runs);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aJobGoesOnAfterAllClocksWereFarAhead(SimulatedCluster cluster) {
        List<JobRun> runs = deploy(cluster, EVERY_SECOND, JobOptions.DEFAULT, run -> {});
        for (int hours : new int[] {24, 0}) {
            for (int i = 0; i < 3; i++)
                cluster.simulation()
                        .setWallOffset(cluster.host(i), ofHours(hours).toMillis());
            cluster.runFor(ofSeconds(20));
            assertUpToDate(cluster, runs);
        }
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    @Tag("slow")
    void aDataDirectoryKeepsTheRecordThroughACrashOfAll(SimulatedCluster cluster, @TempDir Path folder) {
        cluster.settings(i -> Grapevine.builder("node-" + i).dataDirectory(folder.resolve("node-" + i)));
        List<JobRun> runs = deploy(cluster, EVERY_SECOND, JobOptions.DEFAULT, run -> {});
        cluster.runFor(ofSeconds(5));
        for (int i = 0; i < 3; i++) cluster.powerOff(i);
        cluster.runFor(ofSeconds(20));
        for (int i = 0; i < 3; i++) cluster.start(i);
        cluster.runFor(ofSeconds(20));
        assertThat(gaps(runs)).containsOnly(1L);
        assertUpToDate(cluster, runs);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void runsAcquisitionsAndDecisionsAreMetered(SimulatedCluster cluster) {
        start(cluster);
        Set<String> samples = new HashSet<>();
        cluster.node(0).meters().onSample(sample -> samples.add(sample.metric() + " " + sample.tags()));
        Coordination group = group(cluster, 0);
        group.jobs()
                .schedule(
                        "j",
                        EVERY_SECOND,
                        JobOptions.DEFAULT.withMisfire(JobOptions.Misfire.SKIP, ofSeconds(1)),
                        run -> {
                            group.lock("l").tryAcquire().join();
                            group.rateLimiter("r", RateLimit.of(1, ofHours(1)))
                                    .tryAcquire("k")
                                    .join();
                            cluster.runFor(ofSeconds(5));
                        });
        cluster.runFor(ofSeconds(7));
        cluster.partition(0);
        cluster.runFor(ofSeconds(6));
        assertThat(samples)
                .contains(
                        "JOB_RUNS [j, ok]",
                        "JOB_MISFIRES [j]",
                        "LOCK_ACQUISITIONS [shop, ok]",
                        "LOCK_ACQUISITIONS [shop, busy]",
                        "LOCKS_LOST [shop]",
                        "RATE_LIMIT_DECISIONS [r, allowed]",
                        "RATE_LIMIT_DECISIONS [r, denied]");
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void oneOfTwoClocksThatIsSetBackNeitherRepeatsNorStopsAJob(SimulatedCluster cluster) {
        List<JobRun> runs = deploy(cluster, EVERY_SECOND, JobOptions.DEFAULT, run -> {});
        cluster.node(2).close();
        for (int hours : new int[] {-1, -5}) {
            cluster.simulation().setWallOffset(cluster.host(1), ofHours(hours).toMillis());
            cluster.runFor(ofSeconds(20));
            assertThat(gaps(runs)).containsOnly(1L);
            assertUpToDate(cluster, runs);
        }
    }

    /** For a job that last ran long ago, the lower of two clocks has not been set back, and counts. */
    @GrapevineTest(nodes = 3, seeds = 1)
    void aRareJobDoesNotStopTheOthersOnAMemberWhoseClockWasSetBack(SimulatedCluster cluster) {
        start(cluster);
        cluster.node(2).close();
        List<JobRun> runs = new ArrayList<>();
        group(cluster, 1).jobs().schedule("j", EVERY_SECOND, runs::add);
        group(cluster, 1).jobs().schedule("rare", DAILY, run -> {});
        cluster.runFor(ofSeconds(40));
        cluster.simulation().setWallOffset(cluster.host(1), -ofSeconds(30).toMillis());
        cluster.runFor(ofMillis(5_500));

        group(cluster, 1).jobs().trigger("rare").join();
        cluster.runFor(ofSeconds(10));

        assertThat(gaps(runs)).containsOnly(1L);
        assertUpToDate(cluster, runs);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aClockThatIsSetBackByMinutesDoesNotHandTheScheduleToOneThatIsADayAhead(SimulatedCluster cluster) {
        List<JobRun> runs = deploy(cluster, EVERY_SECOND, JobOptions.DEFAULT, run -> {});
        cluster.node(2).close();
        cluster.simulation().setWallOffset(cluster.host(0), ofHours(24).toMillis());
        cluster.runFor(ofSeconds(10));
        cluster.simulation().setWallOffset(cluster.host(1), -ofSeconds(60).toMillis());
        cluster.runFor(ofSeconds(90));
        assertThat(gaps(runs)).containsOnly(1L);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    @Tag("slow")
    void aJobRunsOnTimeOnAMemberWhoseClockIsBehind(SimulatedCluster cluster) {
        start(cluster);
        List<JobRun> runs = new ArrayList<>();
        for (int member : new int[] {1, 2}) {
            cluster.simulation().setWallOffset(cluster.host(member), -ofHours(1).toMillis());
            Job job = group(cluster, member).jobs().schedule("j", EVERY_SECOND, runs::add);
            cluster.runFor(ofSeconds(20));
            assertThat(gaps(runs)).containsOnly(1L);
            assertUpToDate(cluster, runs);
            job.stop(Duration.ZERO).join();
            cluster.simulation().setWallOffset(cluster.host(member), 0);
        }
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aRunThatReturnsBecauseItIsCancelledIsRetried(SimulatedCluster cluster) {
        List<JobRun> runs = deploy(cluster, DAILY, JobOptions.DEFAULT.withRetries(1, Duration.ZERO), run -> {
            if (run.attempt() == 1)
                assertThat(catchThrowable(() -> cluster.runFor(ofHours(1)))).isNotNull();
        });
        group(cluster, 0).jobs().trigger("j").join();
        cluster.runFor(ofSeconds(2));
        cluster.node(runner(cluster)).close();
        cluster.runFor(ofSeconds(5));
        assertThat(runs).extracting(JobRun::attempt).containsExactly(1, 2);
    }
}
