package dev.grapevine.coordination;

import static dev.grapevine.coordination.Groups.group;
import static dev.grapevine.coordination.Groups.hang;
import static dev.grapevine.coordination.Groups.reasons;
import static dev.grapevine.coordination.Groups.start;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.grapevine.Grapevine;
import dev.grapevine.Meters;
import dev.grapevine.Metric;
import dev.grapevine.NodeHealth.Kind;
import dev.grapevine.RingOptions;
import dev.grapevine.coordination.JobStatus.Outcome;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.membership.Status;
import dev.grapevine.runtime.ExtensionHost;
import dev.grapevine.testkit.GrapevineTest;
import dev.grapevine.testkit.SimulatedCluster;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;

/** Jobs whose code hangs or throws, and occurrences that are not done. */
class FaultyJobsTest {
    private static final Schedule EVERY_SECOND = Schedule.fixedRate(ofSeconds(1));
    private static final Schedule DAILY = Schedule.cron("0 3 * * *", ZoneOffset.UTC);

    private record Start(String member, JobRun run) {}

    private static List<Start> deploy(
            SimulatedCluster cluster, Schedule schedule, JobOptions options, Consumer<Start> task) {
        List<Start> starts = new ArrayList<>();
        cluster.deploy(node -> group(node).jobs().schedule("j", schedule, options, run -> {
            starts.add(new Start(node.name(), run));
            task.accept(starts.getLast());
        }));
        start(cluster);
        return starts;
    }

    private static Jobs jobs(SimulatedCluster cluster) {
        return group(cluster.up().getFirst()).jobs();
    }

    private static List<Outcome> outcomes(SimulatedCluster cluster) {
        return jobs(cluster).list().getFirst().runs().reversed().stream()
                .map(JobStatus.Run::outcome)
                .toList();
    }

    private static void trigger(SimulatedCluster cluster, int seconds) {
        jobs(cluster).trigger("j").join();
        cluster.runFor(ofSeconds(seconds));
    }

    private static int indexOf(Start start) {
        return Integer.parseInt(start.member.substring("node-".length()));
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aRunThatIsLostIsReportedUntilTheNextSuccess(SimulatedCluster cluster) {
        List<Start> starts = deploy(cluster, DAILY, JobOptions.DEFAULT, start -> cluster.runFor(ofSeconds(5)));
        trigger(cluster, 2);

        cluster.restart(indexOf(starts.getFirst()));
        cluster.runFor(ofSeconds(15));
        assertThat(reasons(cluster, Kind.JOB_FAILING)).hasSize(3).allMatch(text -> text.contains("was lost with"));

        trigger(cluster, 8);
        assertThat(outcomes(cluster)).containsExactly(Outcome.LOST, Outcome.SUCCEEDED);
        assertThat(reasons(cluster, Kind.JOB_FAILING)).isEmpty();
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void allMembersShowAFinalFailureAlsoIfASuccessFollowsAtOnceAndItsMemberIsGone(SimulatedCluster cluster) {
        AtomicInteger toThrow = new AtomicInteger(1);
        deploy(cluster, EVERY_SECOND, JobOptions.DEFAULT.withRetries(1, Duration.ZERO), start -> {
            if (toThrow.getAndDecrement() > 0) throw new IllegalStateException("no connection");
        });
        Supplier<List<Double>> ages = () -> cluster.up().stream()
                .flatMap(node -> node.meters().read(Metric.JOB_SINCE_FAILURE::equals).stream())
                .map(Meters.Sample::value)
                .toList();
        cluster.runFor(ofSeconds(4));
        assertThat(ages.get()).as("the retry has done the work").isEmpty();

        toThrow.set(2);
        cluster.runFor(ofSeconds(4));
        cluster.crash(0);
        cluster.start(0);
        cluster.runFor(ofSeconds(20));

        assertThat(reasons(cluster, Kind.JOB_FAILING)).isEmpty();
        assertThat(ages.get()).hasSize(3).allMatch(seconds -> seconds > 20 && seconds <= 24);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aJobThatOnlyACrashedMemberHadIsReportedAndOneThatWasRetiredIsNot(SimulatedCluster cluster) {
        start(cluster);
        group(cluster, 2).jobs().schedule("orphaned", EVERY_SECOND, run -> {});
        Job retired = group(cluster, 1).jobs().schedule("retired", EVERY_SECOND, run -> {});
        cluster.runFor(ofSeconds(2));
        retired.stop(Duration.ZERO).join();

        cluster.crash(2);
        cluster.runFor(ofSeconds(65));

        assertThat(cluster.node(0)
                        .health()
                        .reason(Kind.JOB_OVERDUE)
                        .orElseThrow()
                        .affected())
                .containsExactly("orphaned");
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void suchAJobIsReportedAlsoIfItsMemberWasReapedBeforeItWasDue(SimulatedCluster cluster) {
        cluster.settings(i -> Grapevine.builder("node-" + i).reapFailedAfter(ofSeconds(20)));
        start(cluster);
        group(cluster, 2).jobs().schedule("orphaned", EVERY_SECOND, run -> {});
        cluster.runFor(ofSeconds(2));

        cluster.crash(2);
        cluster.runFor(ofSeconds(65));
        assertThat(cluster.node(0).members()).noneMatch(member -> member.status() == Status.FAILED);
        assertThat(reasons(cluster, Kind.JOB_OVERDUE)).isNotEmpty();

        jobs(cluster).pause("orphaned").join();
        cluster.runFor(ofSeconds(2));
        assertThat(reasons(cluster, Kind.JOB_OVERDUE)).isEmpty();
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aRunThatIgnoresItsTimeoutIsRetriedElsewhereAndItsLateEndChangesNothing(SimulatedCluster cluster) {
        JobOptions options = JobOptions.DEFAULT.withRetries(1, Duration.ZERO).withTimeout(ofSeconds(5));
        List<Boolean> mayCommit = new ArrayList<>();
        List<Start> starts = deploy(cluster, DAILY, options, start -> {
            if (start.run.attempt() == 1) hang(cluster, 25);
            mayCommit.add(catchThrowable(Lease::checkCurrentThread) == null);
        });

        trigger(cluster, 14);
        assertThat(starts).as("the job waits 10 s for the run to stop").hasSize(1);
        assertThat(starts.getFirst().run.isCancelled()).isTrue();
        cluster.runFor(ofSeconds(5));
        assertThat(reasons(cluster, Kind.JOB_STUCK)).singleElement().asString().contains("ignore their cancellation");
        cluster.runFor(ofSeconds(10));
        assertThat(reasons(cluster, Kind.JOB_STUCK)).isEmpty();

        assertThat(starts).extracting(Start::member).hasSize(2).doesNotHaveDuplicates();
        assertThat(starts).extracting(start -> start.run.fencingToken()).isSorted();
        assertThat(mayCommit).containsExactly(true, false);
        assertThat(outcomes(cluster)).containsExactly(Outcome.TIMED_OUT, Outcome.SUCCEEDED);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aRunThatIsFarLongerThanUsualIsReportedAndAnOperatorCancelsIt(SimulatedCluster cluster) {
        cluster.settings(i -> Grapevine.builder("node-" + i).allowManagementWrites());
        AtomicInteger seconds = new AtomicInteger(1);
        List<Start> starts = deploy(
                cluster,
                DAILY,
                JobOptions.DEFAULT.withRetries(3, Duration.ZERO),
                start -> cluster.runFor(ofSeconds(seconds.getAndSet(1_000))));
        trigger(cluster, 3);
        assertThatThrownBy(jobs(cluster).cancel("j")::join).hasMessageContaining("no run is under way");
        trigger(cluster, 55);
        assertThat(reasons(cluster, Kind.JOB_STUCK)).isEmpty();
        cluster.runFor(ofSeconds(10));
        assertThat(reasons(cluster, Kind.JOB_STUCK)).hasSize(1);

        ExtensionHost.of(cluster.node(0))
                .management("test")
                .ask(new ManagementRequest.ControlJob(
                        "", "j", ManagementRequest.JobAction.CANCEL, ManagementRequest.Mode.IF_SAFE));
        cluster.runFor(ofSeconds(4));

        assertThat(outcomes(cluster)).containsExactly(Outcome.SUCCEEDED, Outcome.CANCELLED);
        assertThat(starts).hasSize(2);
        assertThat(reasons(cluster, Kind.JOB_STUCK)).isEmpty();
        assertThat(reasons(cluster, Kind.JOB_FAILING)).hasSize(3);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aRunCanBeCancelledWhileItsMemberWaitsForItToStopTheJob(SimulatedCluster cluster) {
        start(cluster);
        Job job = group(cluster, 1).jobs().schedule("j", DAILY, run -> cluster.runFor(ofHours(1)));
        cluster.runFor(ofSeconds(1));
        trigger(cluster, 2);
        CompletableFuture<Void> stopped = job.stop(ofHours(1));

        jobs(cluster).cancel("j").join();
        cluster.runFor(ofSeconds(2));

        assertThat(outcomes(cluster)).containsExactly(Outcome.CANCELLED);
        assertThat(stopped).isCompleted();
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    @Tag("slow")
    void aFirstRunThatHangsAndRetriesThatNeverEndAreReportedAfterAnHour(SimulatedCluster cluster) {
        Jobs jobs = Coordination.open(cluster.node(0), "alone", RingOptions.exclusive(1))
                .jobs();
        jobs.schedule("hangs", DAILY, run -> cluster.runFor(ofHours(9)));
        jobs.schedule("throws", DAILY, JobOptions.DEFAULT.withRetries(100, ofSeconds(60)), run -> {
            throw new IOException("no database");
        });
        for (String job : List.of("hangs", "throws")) jobs.trigger(job).join();

        cluster.runFor(ofSeconds(3_590));
        assertThat(cluster.node(0).health().reasons()).isEmpty();
        cluster.runFor(ofSeconds(20));

        assertThat(reasons(cluster, Kind.JOB_STUCK)).singleElement().asString().contains("job hangs");
        assertThat(reasons(cluster, Kind.JOB_OVERDUE))
                .singleElement()
                .asString()
                .contains("job throws");
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void attemptsGoRoundUntilTheyFindTheMemberThatWorksAndStayThere(SimulatedCluster cluster) {
        String healthy = "node-" + cluster.random().nextInt(3);
        AtomicBoolean isFull = new AtomicBoolean();
        List<Start> starts = deploy(cluster, EVERY_SECOND, JobOptions.DEFAULT.withRetries(2, Duration.ZERO), start -> {
            if (isFull.get() && !start.member.equals(healthy)) throw new IllegalStateException("no space left");
        });
        cluster.runFor(ofSeconds(2)); // the last member to get its lease could not take the first attempts
        starts.clear();

        isFull.set(true);
        cluster.runFor(ofSeconds(15));

        assertThat(starts.stream().map(Start::member).filter(member -> !member.equals(healthy)))
                .doesNotHaveDuplicates();
        assertThat(starts).hasSizeGreaterThanOrEqualTo(15);
        assertThat(outcomes(cluster)).containsOnly(Outcome.SUCCEEDED);
    }

    @GrapevineTest(nodes = 2, seeds = 2)
    void aRetryGoesElsewhereAlsoIfItOvertakesOccurrencesThatAreLate(SimulatedCluster cluster) {
        JobOptions options = JobOptions.DEFAULT.withRetries(1, ofMillis(200));
        List<Start> starts = deploy(cluster, Schedule.fixedRate(ofSeconds(10)), options, start -> {
            cluster.runFor(ofSeconds(25));
            throw new IllegalStateException("no connection");
        });
        cluster.runFor(ofSeconds(900));

        assertThat(starts).filteredOn(start -> start.run.attempt() == 2).hasSizeGreaterThan(10);
        assertThat(starts.stream().map(start -> start.run.scheduledTime() + " on " + start.member))
                .doesNotHaveDuplicates();
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aMemberThatIsNotReadyRunsAJobOnlyIfNoOtherCan(SimulatedCluster cluster) {
        List<Start> starts = deploy(cluster, EVERY_SECOND, JobOptions.DEFAULT, start -> {});
        for (int ready = 0; ready <= 3; ready++) {
            for (int i = 0; i < 3; i++) group(cluster, i).setReady(i == ready);
            cluster.runFor(ofMillis(100));
            starts.clear();
            cluster.runFor(ofSeconds(5));

            assertThat(starts).hasSize(5);
            if (ready < 3) assertThat(starts).extracting(Start::member).containsOnly("node-" + ready);
        }
    }

    /** The others list it as failed, while the ring, which does not ask them, gives it a lease. */
    @GrapevineTest(nodes = 3, seeds = 1)
    void aMemberInQuarantineHoldsUpNoJob(SimulatedCluster cluster) {
        List<Start> starts = deploy(cluster, EVERY_SECOND, JobOptions.DEFAULT, start -> {});
        for (int flap = 0;
                flap < 9 && cluster.node(0).member("node-2").orElseThrow().isLive();
                flap++) {
            cluster.pause(2);
            cluster.eventually(
                    "it has failed",
                    ofSeconds(30),
                    () -> !cluster.node(0).member("node-2").orElseThrow().isLive());
            cluster.runFor(ofSeconds(1));
            cluster.resume(2);
            cluster.runFor(ofSeconds(5));
        }
        starts.clear();

        cluster.runFor(ofSeconds(10));

        assertThat(cluster.node(0).member("node-2").orElseThrow().isLive()).isFalse();
        assertThat(starts).hasSize(10);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void occurrencesThatAreSkippedInAPauseOrForBeingLateAreRecordedAndReported(SimulatedCluster cluster) {
        AtomicInteger seconds = new AtomicInteger();
        JobOptions options = JobOptions.DEFAULT.withMisfire(JobOptions.Misfire.SKIP, ofSeconds(1));
        List<Start> starts = deploy(
                cluster, Schedule.fixedRate(ofSeconds(10)), options, start -> hang(cluster, seconds.getAndSet(0)));
        starts.clear();
        cluster.eventually("it runs", ofSeconds(11), () -> !starts.isEmpty());
        jobs(cluster).pause("j").join();
        cluster.runFor(ofSeconds(22));
        jobs(cluster).resume("j").join();
        cluster.runFor(ofSeconds(3));
        Instant first = starts.getFirst().run.scheduledTime();
        assertThat(reasons(cluster, Kind.JOB_FAILING).getFirst())
                .contains("has skipped " + first.plusSeconds(10), "paused", "" + first.plusSeconds(20));

        seconds.set(13);
        cluster.runFor(ofSeconds(21));

        assertThat(outcomes(cluster)).endsWith(Outcome.SKIPPED, Outcome.SUCCEEDED, Outcome.SKIPPED);
        assertThat(reasons(cluster, Kind.JOB_FAILING).getFirst())
                .contains("has skipped " + first.plusSeconds(40), "late");
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aJobThatWaitsBecauseAllClocksWereAheadSaysSo(SimulatedCluster cluster) {
        deploy(cluster, EVERY_SECOND, JobOptions.DEFAULT, start -> {});
        for (int hours : new int[] {1, 0}) {
            for (int i = 0; i < 3; i++)
                cluster.simulation()
                        .setWallOffset(cluster.host(i), ofHours(hours).toMillis());
            cluster.runFor(ofSeconds(20));
        }

        assertThat(reasons(cluster, Kind.JOB_OVERDUE)).isNotEmpty().allMatch(text -> text.contains("set back"));
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    @Tag("slow")
    void membersThatDisagreeAboutAJobOrALimitSaySoUntilTheyAgree(SimulatedCluster cluster) {
        start(cluster);
        Job odd = group(cluster, 2).jobs().schedule("j", DAILY, JobOptions.DEFAULT.withTimeout(ofHours(1)), run -> {});
        for (int i = 0; i < 2; i++) group(cluster, i).jobs().schedule("j", DAILY, run -> {});
        for (int i = 0; i < 3; i++) group(cluster, i).rateLimiter("r", RateLimit.of(i == 2 ? 5 : 9, ofHours(1)));

        cluster.runFor(ofSeconds(62));
        assertThat(reasons(cluster, Kind.DEFINITIONS_DIFFER))
                .hasSize(3)
                .allSatisfy(text -> assertThat(text).contains("job j", "timeout 1h", "rate limiter r", "5 per 1h"));

        odd.stop(Duration.ZERO).join();
        group(cluster, 2).jobs().schedule("j", DAILY, run -> {});
        group(cluster, 2).rateLimiter("r", RateLimit.of(9, ofHours(1)));
        cluster.runFor(ofSeconds(62));
        assertThat(reasons(cluster, Kind.DEFINITIONS_DIFFER)).isEmpty();
    }
}
