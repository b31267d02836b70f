package dev.grapevine.coordination;

import static dev.grapevine.coordination.Groups.group;
import static dev.grapevine.coordination.Groups.rollOut;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Arbiter;
import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth.Kind;
import dev.grapevine.RingOptions;
import dev.grapevine.runtime.ExtensionHost;
import dev.grapevine.testkit.GrapevineTest;
import dev.grapevine.testkit.InMemoryArbiter;
import dev.grapevine.testkit.SimulatedCluster;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;

/** With an arbiter, the records of jobs outlast all members. */
class RecordsInArbiterTest {
    private static final Schedule EVERY_FIVE_SECONDS = Schedule.fixedRate(ofSeconds(5));
    private static final Schedule ON_LEAP_DAYS = Schedule.cron("0 0 29 2 *", ZoneOffset.UTC);
    private static final JobOptions RUN_ALL = JobOptions.DEFAULT.withMisfire(JobOptions.Misfire.RUN_ALL, ofMinutes(1));

    /** A store whose calls for jobs a test can delay or fail, while those for the ring go on. */
    private static final class Store {
        private final InMemoryArbiter records = new InMemoryArbiter();
        boolean isUp = true;
        IntConsumer beforeJobCall = member -> {};

        Store(SimulatedCluster cluster) {
            this(cluster, () -> true);
        }

        /** @param isGiven whether a process that starts now has the arbiter */
        Store(SimulatedCluster cluster, BooleanSupplier isGiven) {
            cluster.settings(member -> {
                Grapevine.Builder builder = Grapevine.builder("node-" + member);
                return isGiven.getAsBoolean() ? builder.arbiter(client(member)) : builder;
            });
        }

        private Arbiter client(int member) {
            Arbiter client = records.client(() -> isUp);
            return new Arbiter() {
                @Override
                public Optional<String> read(String key) throws Exception {
                    if (key.contains("/jobs/")) beforeJobCall.accept(member);
                    return client.read(key);
                }

                @Override
                public boolean compareAndSet(String key, @Nullable String expected, String value) throws Exception {
                    if (key.contains("/jobs/")) beforeJobCall.accept(member);
                    return client.compareAndSet(key, expected, value);
                }
            };
        }
    }

    /** Opens the group everywhere, with a job whose runs are returned. */
    private static List<JobRun> schedule(SimulatedCluster cluster, String job, Schedule schedule, JobOptions options) {
        List<JobRun> runs = new ArrayList<>();
        cluster.deploy(node -> group(node).jobs().schedule(job, schedule, options, runs::add));
        awaitGroup(cluster);
        return runs;
    }

    private static void awaitGroup(SimulatedCluster cluster) {
        for (Grapevine node : cluster.up()) group(node).available(ofMinutes(2)).join();
        cluster.runFor(ofSeconds(1));
    }

    private static Instant now(SimulatedCluster cluster) {
        return Instant.ofEpochMilli(cluster.simulation().epochMillis(cluster.host(0)));
    }

    private static Schedule dailyAt(Instant time) {
        return Schedule.cron(
                DateTimeFormatter.ofPattern("s m H '* * *'").format(time.atOffset(ZoneOffset.UTC)), ZoneOffset.UTC);
    }

    private static void assertEachOccurrenceRanOnce(SimulatedCluster cluster, List<JobRun> runs) {
        Instant first = runs.getFirst().scheduledTime();
        assertThat(runs)
                .extracting(JobRun::scheduledTime)
                .isEqualTo(IntStream.range(0, runs.size())
                        .mapToObj(index -> first.plusSeconds(5L * index))
                        .toList());
        assertThat(runs.getLast().scheduledTime()).isAfter(now(cluster).minusSeconds(6));
    }

    /** Stops all members for 20 s, shortly before a daily job is due, and while another job is paused. */
    private static void assertAStopLosesNothing(SimulatedCluster cluster, Runnable stop, Runnable start) {
        new Store(cluster);
        List<JobRun> purges = schedule(cluster, "purge", EVERY_FIVE_SECONDS, JobOptions.DEFAULT);
        List<JobRun> invoices =
                schedule(cluster, "invoices", dailyAt(now(cluster).plusSeconds(10)), JobOptions.DEFAULT);
        group(cluster, 0).jobs().pause("purge").join();
        stop.run();
        purges.clear();
        cluster.runFor(ofSeconds(20));
        assertThat(invoices).isEmpty();
        start.run();
        awaitGroup(cluster);
        cluster.runFor(ofSeconds(10));
        assertThat(invoices).hasSize(1);
        assertThat(purges).isEmpty();
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void whenTheOnlyMemberRestartsADueJobRunsLateAndAPausedOneStaysPaused(SimulatedCluster cluster) {
        assertAStopLosesNothing(cluster, () -> cluster.crash(0), () -> cluster.start(0));
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void soTheyDoWhenAllMembersLeaveAndAnotherComes(SimulatedCluster cluster) {
        assertAStopLosesNothing(cluster, () -> cluster.up().forEach(Grapevine::close), cluster::add);
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aPendingRetryAndATriggerSurviveACrash(SimulatedCluster cluster) {
        new Store(cluster);
        List<Integer> attempts = new ArrayList<>();
        JobOptions retried = JobOptions.DEFAULT.withRetries(1, ofSeconds(30));
        cluster.deploy(node -> group(node).jobs().schedule("j", ON_LEAP_DAYS, retried, run -> {
            attempts.add(run.attempt());
            if (attempts.size() == 1) throw new IOException("no database");
            if (attempts.size() == 2) cluster.runFor(ofHours(1));
        }));
        awaitGroup(cluster);
        for (int i = 0; i < 3; i++) {
            group(cluster, 0).jobs().trigger("j").join();
            cluster.runFor(ofSeconds(1));
        }
        assertThat(attempts).as("one has failed, one runs and one waits").containsExactly(1, 1);
        cluster.restart(0);
        awaitGroup(cluster);
        cluster.runFor(ofSeconds(35));
        assertThat(attempts).containsExactly(1, 1, 1, 2, 2);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aRolloutThatAddsTheArbiterBringsAPauseIntoItsStore(SimulatedCluster cluster) {
        AtomicBoolean isGiven = new AtomicBoolean();
        new Store(cluster, isGiven::get);
        List<JobRun> runs = schedule(cluster, "j", EVERY_FIVE_SECONDS, JobOptions.DEFAULT);
        group(cluster, 0).jobs().pause("j").join();
        isGiven.set(true);
        rollOut(cluster, 0, 1, 2);
        cluster.runFor(ofSeconds(11));
        cluster.up().forEach(Grapevine::close);
        runs.clear();
        cluster.add();
        awaitGroup(cluster);
        cluster.runFor(ofSeconds(6));
        assertThat(runs).isEmpty();
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void slashesInNamesDoNotMixUpTheRecordsOfTwoGroups(SimulatedCluster cluster) {
        new Store(cluster);
        Jobs first =
                Coordination.open(cluster.node(0), "a", RingOptions.exclusive()).jobs();
        Jobs second = Coordination.open(cluster.node(0), "a/r", RingOptions.exclusive())
                .jobs();
        first.schedule("r/j", EVERY_FIVE_SECONDS, run -> {});
        cluster.eventually(
                "a run", ofSeconds(30), () -> !first.list().getFirst().runs().isEmpty());
        assertThatThrownBy(second.trigger("j")::join).hasMessageContaining("no such job");
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void anOutageCancelsNoRunAndOnlyDelaysOccurrencesAndAPause(SimulatedCluster cluster) {
        Store store = new Store(cluster);
        List<JobRun> ticks = schedule(cluster, "tick", EVERY_FIVE_SECONDS, JobOptions.DEFAULT);
        Jobs jobs = group(cluster, 0).jobs();
        jobs.schedule("long", ON_LEAP_DAYS, run -> cluster.runFor(ofSeconds(20)));
        jobs.trigger("long").join();
        cluster.runFor(ofSeconds(5));
        store.isUp = false;
        cluster.runFor(ofSeconds(25));
        assertThat(jobs.list().getFirst().runs())
                .extracting(JobStatus.Run::outcome)
                .containsExactly(JobStatus.Outcome.SUCCEEDED);
        CompletableFuture<Void> pause = jobs.pause("long");
        cluster.runFor(ofSeconds(15));
        assertThat(pause).isNotDone();
        store.isUp = true;
        cluster.runFor(ofSeconds(5));
        assertThat(pause).isCompleted();
        assertEachOccurrenceRanOnce(cluster, ticks);
        assertThat(cluster.up()).allMatch(node -> node.health().reasons().isEmpty());
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    @Tag("slow")
    void nothingStartsTwiceIfAllMembersCrashDuringAnOutage(SimulatedCluster cluster) {
        Store store = new Store(cluster);
        List<JobRun> runs = schedule(cluster, "j", EVERY_FIVE_SECONDS, RUN_ALL);
        cluster.runFor(ofSeconds(6));
        store.isUp = false;
        cluster.runFor(ofSeconds(15));
        cluster.crash(0);
        cluster.crash(1);
        store.isUp = true;
        cluster.runFor(ofSeconds(10));
        cluster.start(0);
        cluster.start(1);
        awaitGroup(cluster);
        assertEachOccurrenceRanOnce(cluster, runs);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aMemberWhoseCallsHangSaysSoKeepsItsLocksAndLeavesTheJobToOthers(SimulatedCluster cluster) {
        Store store = new Store(cluster);
        List<JobRun> runs = schedule(cluster, "j", EVERY_FIVE_SECONDS, JobOptions.DEFAULT);
        Lease lease = group(cluster, 0).lock("l").acquire(ofSeconds(5)).join();
        store.beforeJobCall = member -> cluster.runFor(member == 2 ? Duration.ZERO : ofHours(1));
        assertThatThrownBy(group(cluster, 0).jobs().pause("j")::join).hasMessageContaining("did not answer");
        cluster.runFor(ofSeconds(25));
        assertEachOccurrenceRanOnce(cluster, runs);
        assertThat(lease.isHeld()).isTrue();
        assertThat(cluster.node(0).health().reason(Kind.ARBITER_FAILING))
                .hasValueSatisfying(reason -> assertThat(reason.message()).contains("job j", "did not answer"));
        assertThat(cluster.node(2).health().reasons()).isEmpty();
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void jobsGoOnIfEveryCallTakesAlmostItsTimeout(SimulatedCluster cluster) {
        Store store = new Store(cluster);
        store.beforeJobCall = member -> cluster.runFor(ofSeconds(9));
        List<JobRun> runs = schedule(cluster, "j", EVERY_FIVE_SECONDS, RUN_ALL);
        cluster.eventually("three runs", ofSeconds(90), () -> runs.size() == 3);
        store.beforeJobCall = member -> {};
        cluster.runFor(ofSeconds(12));
        assertEachOccurrenceRanOnce(cluster, runs);
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aRunCostsTwoCallsOfASlowStore(SimulatedCluster cluster) {
        Store store = new Store(cluster);
        List<JobRun> runs = schedule(cluster, "j", Schedule.fixedRate(ofSeconds(23)), JobOptions.DEFAULT);
        List<Integer> calls = new ArrayList<>();
        cluster.runFor(ofSeconds(1));
        runs.clear();
        store.beforeJobCall = member -> {
            cluster.runFor(ofSeconds(9));
            calls.add(member);
        };
        cluster.eventually("four runs", ofSeconds(105), () -> runs.size() == 4);
        assertThat(calls).as("four claims and three outcomes").hasSize(7);
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aNodeThatIsIsolatedForATestLeavesTheRecordsAlone(SimulatedCluster cluster) {
        List<Integer> callers = new ArrayList<>();
        new Store(cluster).beforeJobCall = callers::add;
        ExtensionHost.of(cluster.node(0)).expectNoPeers();
        List<JobRun> runs = schedule(cluster, "j", EVERY_FIVE_SECONDS, JobOptions.DEFAULT);
        cluster.runFor(ofSeconds(6));
        assertThat(runs).isNotEmpty();
        assertThat(callers).isEmpty();
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void anotherMemberStoresTheOutcomeThatItsRunnerCouldNot(SimulatedCluster cluster) {
        Store store = new Store(cluster);
        List<JobRun> runs = new ArrayList<>();
        JobOptions retried = JobOptions.DEFAULT.withRetries(1, Duration.ZERO);
        cluster.deploy(node -> group(node).jobs().schedule("j", ON_LEAP_DAYS, retried, run -> {
            runs.add(run);
            store.beforeJobCall = member -> {
                if (node.name().equals("node-" + member)) throw new IllegalStateException("no route");
            };
        }));
        awaitGroup(cluster);
        group(cluster, 0).jobs().trigger("j").join();
        cluster.runFor(ofSeconds(12));
        cluster.up().forEach(Grapevine::close);
        cluster.add();
        awaitGroup(cluster);
        assertThat(runs).hasSize(1);
        assertThat(group(cluster, 2).jobs().list().getFirst().runs())
                .extracting(JobStatus.Run::outcome)
                .containsExactly(JobStatus.Outcome.SUCCEEDED);
    }

    @GrapevineTest(nodes = 3)
    void aResumptionThatHasLostItsLockDoesNotUndoALaterPause(SimulatedCluster cluster) {
        Store store = new Store(cluster);
        List<JobRun> runs = schedule(cluster, "purge", EVERY_FIVE_SECONDS, JobOptions.DEFAULT);
        group(cluster, 0).jobs().pause("purge").join();
        store.beforeJobCall = member -> {
            store.beforeJobCall = later -> {};
            cluster.after(Duration.ZERO, () -> cluster.pause(0));
        };
        CompletableFuture<Void> resumed = group(cluster, 0).jobs().resume("purge");
        cluster.runFor(ofSeconds(7));
        group(cluster, 1).jobs().pause("purge").join();
        runs.clear();
        cluster.resume(0);
        cluster.runFor(ofSeconds(40));
        assertThat(resumed).isCompletedExceptionally();
        assertThat(runs).isEmpty();
    }
}
