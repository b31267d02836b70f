package dev.grapevine.coordination;

import static dev.grapevine.coordination.Groups.group;
import static dev.grapevine.coordination.Groups.hang;
import static dev.grapevine.coordination.Groups.reasons;
import static dev.grapevine.coordination.Groups.start;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Arbiter;
import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth.Kind;
import dev.grapevine.coordination.JobStatus.Outcome;
import dev.grapevine.testkit.GrapevineTest;
import dev.grapevine.testkit.InMemoryArbiter;
import dev.grapevine.testkit.SimulatedCluster;
import java.io.IOException;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A run that an operator has cancelled is not retried, however it ends. */
class CancelledJobsTest {
    private static final Schedule ON_LEAP_DAYS = Schedule.cron("0 0 29 2 *", ZoneOffset.UTC);
    private static final JobOptions RETRIED = JobOptions.DEFAULT.withRetries(3, ofSeconds(1));

    private final List<Integer> runners = new ArrayList<>();

    /** Returns the jobs of a member other than the one on which the run has begun. */
    private Jobs startRun(SimulatedCluster cluster, JobOptions options, Job.Task task) {
        cluster.deploy(node -> group(node).jobs().schedule("j", ON_LEAP_DAYS, options, run -> {
            runners.add(Integer.parseInt(node.name().substring("node-".length())));
            task.run(run);
        }));
        start(cluster);
        group(cluster, 0).jobs().trigger("j").join();
        cluster.eventually("it runs", ofSeconds(5), () -> !runners.isEmpty());
        return group(cluster, (runners.getFirst() + 1) % 3).jobs();
    }

    private static List<Outcome> outcomes(Jobs jobs) {
        return jobs.list().getFirst().runs().reversed().stream()
                .map(JobStatus.Run::outcome)
                .toList();
    }

    /** A cancellation then reaches the members three seconds after it has found the run. */
    private static void delayRequestsInArbiter(SimulatedCluster cluster) {
        Arbiter store = new InMemoryArbiter().client(() -> true);
        cluster.settings(i -> Grapevine.builder("node-" + i).arbiter(new Arbiter() {
            @Override
            public Optional<String> read(String key) throws Exception {
                return store.read(key);
            }

            @Override
            public boolean compareAndSet(String key, @Nullable String expected, String value) throws Exception {
                if (key.endsWith("/c/j")) cluster.runFor(ofSeconds(3));
                return store.compareAndSet(key, expected, value);
            }
        }));
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void itsMemberIsKilledWhileItStops(SimulatedCluster cluster) {
        Jobs jobs = startRun(cluster, RETRIED, run -> hang(cluster, 9));

        jobs.cancel("j").join();
        cluster.runFor(ofSeconds(2));
        cluster.restart(runners.getFirst());
        cluster.runFor(ofSeconds(20));

        assertThat(outcomes(jobs)).containsExactly(Outcome.CANCELLED);
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void itsMemberIsPausedBeforeItNoticesTheCancellation(SimulatedCluster cluster) {
        Jobs jobs = startRun(cluster, RETRIED, run -> hang(cluster, 9));

        jobs.cancel("j").join();
        cluster.pause(runners.getFirst());
        cluster.runFor(ofSeconds(10));
        cluster.resume(runners.getFirst());
        cluster.runFor(ofSeconds(20));

        assertThat(outcomes(jobs)).containsExactly(Outcome.CANCELLED);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void itHasTimedOutAndIsStillStopping(SimulatedCluster cluster) {
        Jobs jobs = startRun(cluster, RETRIED.withTimeout(ofSeconds(1)), run -> hang(cluster, 9));
        cluster.runFor(ofSeconds(2));

        jobs.cancel("j").join();
        cluster.runFor(ofSeconds(20));

        assertThat(outcomes(jobs)).containsExactly(Outcome.CANCELLED);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void itFailsWhileTheCancellationIsOnItsWay(SimulatedCluster cluster) {
        delayRequestsInArbiter(cluster);
        Jobs jobs = startRun(cluster, JobOptions.DEFAULT.withRetries(3, ofHours(1)), run -> {
            cluster.runFor(ofMillis(1_500));
            throw new IOException("no database");
        });

        jobs.cancel("j").join();
        cluster.runFor(ofSeconds(3));

        assertThat(outcomes(jobs)).containsExactly(Outcome.FAILED);
        assertThat(jobs.list().getFirst().retries()).isEmpty();
        assertThat(reasons(cluster, Kind.JOB_FAILING)).hasSize(3);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aRetryThatBeginsWhileTheCancellationIsOnItsWayIsCancelledToo(SimulatedCluster cluster) {
        delayRequestsInArbiter(cluster);
        Jobs jobs = startRun(cluster, JobOptions.DEFAULT.withRetries(3, Duration.ZERO), run -> {
            cluster.runFor(run.attempt() == 1 ? ofMillis(1_500) : ofHours(1));
            throw new IOException("no database");
        });

        jobs.cancel("j").join();
        cluster.runFor(ofSeconds(3));

        assertThat(outcomes(jobs)).containsExactly(Outcome.FAILED, Outcome.CANCELLED);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aLaterOccurrenceIsRetried(SimulatedCluster cluster) {
        Jobs jobs = startRun(cluster, RETRIED, run -> {
            if (runners.size() == 1) cluster.runFor(ofHours(1));
            if (run.attempt() == 1) throw new IOException("no database");
        });

        jobs.cancel("j").join();
        jobs.trigger("j").join();
        cluster.runFor(ofSeconds(10));

        assertThat(outcomes(jobs)).containsExactly(Outcome.CANCELLED, Outcome.FAILED, Outcome.SUCCEEDED);
    }
}
