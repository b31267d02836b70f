package dev.grapevine.coordination;

import static dev.grapevine.coordination.Groups.group;
import static dev.grapevine.coordination.Groups.start;
import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.RingOptions;
import dev.grapevine.testkit.Fault;
import dev.grapevine.testkit.GrapevineTest;
import dev.grapevine.testkit.SimulatedCluster;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;

/** Jobs' records and reservations pass from one epoch to the next through a majority of the three voters. */
class RecordsWithoutArbiterTest {
    private static final Schedule DAILY = Schedule.fixedRate(ofDays(1));
    private static final JobOptions RETRY_IN_AN_HOUR = JobOptions.DEFAULT.withRetries(1, ofHours(1));

    /** Cuts everybody off from everybody until all have given up their places, and heals that along with an earlier fault. */
    private static void isolateAllAndHeal(SimulatedCluster cluster, Fault earlier) {
        List<Fault> faults =
                IntStream.range(0, cluster.size()).mapToObj(cluster::partition).toList();
        cluster.runFor(ofSeconds(10).plusMillis(cluster.random().nextInt(1_000)));
        faults.forEach(Fault::heal);
        earlier.heal();
    }

    @GrapevineTest(nodes = 3, seeds = 4)
    @Tag("slow")
    void aVoterThatHasMissedRunsAndReturnsFirstRepeatsNone(SimulatedCluster cluster) {
        start(cluster);
        List<Instant> runs = new ArrayList<>();
        cluster.deploy(node -> group(node)
                .jobs()
                .schedule("j", Schedule.fixedRate(ofSeconds(5)), run -> runs.add(run.scheduledTime())));
        cluster.runFor(ofSeconds(2));
        Fault first = cluster.partition(0);
        cluster.runFor(ofSeconds(12));
        isolateAllAndHeal(cluster, first);
        int before = runs.size();
        cluster.runFor(ofSeconds(8));
        assertThat(runs).doesNotHaveDuplicates().hasSizeGreaterThan(before);
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void aVoterThatHasMissedAReservationAndReturnsFirstRespectsIt(SimulatedCluster cluster) {
        start(cluster);
        Fault first = cluster.partition(0);
        CompletableFuture<Lease> waiting = reserveWithout(cluster, 0);
        isolateAllAndHeal(cluster, first);
        assertOnlyOtherLocksAreFree(cluster, waiting);
    }

    @GrapevineTest(nodes = 3, seeds = 4)
    @Tag("slow")
    void membersThatHaveMissedAReservationDoNotReplaceTheVotersThatKnowOfIt(SimulatedCluster cluster) {
        start(cluster);
        cluster.add();
        cluster.add();
        cluster.runFor(ofSeconds(2));
        Fault first = cluster.partition(3, 4);
        CompletableFuture<Lease> waiting = reserveWithout(cluster, 3);
        isolateAllAndHeal(cluster, first);
        assertOnlyOtherLocksAreFree(cluster, waiting);
    }

    @GrapevineTest(nodes = 5, seeds = 1)
    @Tag("slow")
    void aMemberThatHasMissedAResumptionDoesNotBringThePauseBack(SimulatedCluster cluster) {
        start(cluster);
        Jobs jobs = group(cluster, 0).jobs();
        List<String> names = List.of("a", "b", "c", "d"); // so that no member is among the first owners of all
        for (String name : names) jobs.schedule(name, DAILY, run -> {});
        for (String name : names) jobs.pause(name).join();
        Fault away = cluster.partition(4);
        cluster.runFor(ofSeconds(10));
        for (String name : names) jobs.resume(name).join();
        away.heal();
        cluster.runFor(ofSeconds(10));

        passDays(cluster, 36);

        assertThat(jobs.list()).hasSize(4).noneMatch(JobStatus::isPaused);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    @Tag("slow")
    void aPauseOfOverAMonthHoldsRetriesBack(SimulatedCluster cluster) {
        List<JobRun> runs = new ArrayList<>();
        cluster.deploy(node -> group(node).jobs().schedule("j", DAILY, RETRY_IN_AN_HOUR, run -> {
            runs.add(run);
            if (run.attempt() == 1) throw new IllegalStateException("the database is down");
        }));
        start(cluster);
        Jobs jobs = group(cluster, 0).jobs();
        jobs.trigger("j").join();
        cluster.runFor(ofSeconds(2));
        Instant firstPaused = DAILY.next(runs.getFirst().scheduledTime()).orElseThrow();
        jobs.pause("j").join();

        passDays(cluster, 36);
        assertThat(runs).hasSize(1);
        jobs.resume("j").join();
        cluster.runFor(ofSeconds(5));

        assertThat(runs).extracting(JobRun::attempt).containsExactly(1, 2);
        assertThat(jobs.list().getFirst().runs())
                .as("the first occurrence of the pause is recorded as skipped")
                .anyMatch(run -> run.outcome() == JobStatus.Outcome.SKIPPED
                        && run.scheduledTime().equals(firstPaused));
    }

    /** Takes steps that are shorter than {@code maxSeparation}. */
    private static void passDays(SimulatedCluster cluster, int days) {
        for (int day = 0; day < days; day += 3) {
            cluster.skip(ofDays(3));
            cluster.runFor(ofSeconds(15));
        }
    }

    /** A newcomer has a lease but no weight while it loads the replicated state. The tag prolongs that time. */
    @GrapevineTest(nodes = 1, seeds = 1)
    void aReservationOutlastsTheLastOwnerThatLeavesBeforeItsSuccessorOwnsKeys(SimulatedCluster cluster) {
        Function<Grapevine, Coordination> group = node -> Coordination.open(node, "shop", RingOptions.exclusive(1));
        cluster.settings(i -> Grapevine.builder("node-" + i).tags(Map.of("weight", i == 0 ? "1" : "0")));
        cluster.deploy(group::apply);
        group.apply(cluster.node(0))
                .lock("l")
                .withLock(ofSeconds(30), lease -> lease.reserve(ofHours(1)).join())
                .join();

        Coordination successor = group.apply(cluster.add());
        successor.available(ofSeconds(30)).join();
        cluster.node(0).close();
        cluster.node(1).setTags(Map.of("weight", "1"));

        successor.lock("other").acquire(ofSeconds(10)).join();
        assertThat(successor.lock("l").tryAcquire().join()).isEmpty();
    }

    /** Reserves a lock once a member that is cut off has lost its place, and lets that member wait for the lock. */
    private static CompletableFuture<Lease> reserveWithout(SimulatedCluster cluster, int cutOff) {
        cluster.runFor(ofSeconds(6));
        try (Lease lease = group(cluster, 1).lock("l").acquire(ofSeconds(10)).join()) {
            lease.reserve(ofHours(1)).join();
        }
        return group(cluster, cutOff).lock("l").acquire(ofHours(2));
    }

    private static void assertOnlyOtherLocksAreFree(SimulatedCluster cluster, CompletableFuture<Lease> waiting) {
        cluster.runFor(ofSeconds(8));
        assertThat(waiting).isNotDone();
        assertThat(group(cluster, 0).lock("other").tryAcquire().join()).isPresent();
    }
}
