package dev.grapevine.coordination;

import static dev.grapevine.coordination.Groups.hang;
import static dev.grapevine.coordination.Groups.reasons;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth.Kind;
import dev.grapevine.RingOptions;
import dev.grapevine.testkit.GrapevineTest;
import dev.grapevine.testkit.InMemoryArbiter;
import dev.grapevine.testkit.SimulatedCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** A group in which only the nodes with a tag take part. */
@SuppressWarnings("FutureReturnValueIgnored") // the events show each outcome
class TaggedGroupTest {
    private static final Map<String, String> WORKER = Map.of("role", "worker");
    private static final Schedule EVERY_SECOND = Schedule.fixedRate(ofSeconds(1));
    private static final Duration WAIT = ofSeconds(60);

    private final List<String> events = new ArrayList<>();

    private static Coordination group(SimulatedCluster cluster, int index) {
        return Coordination.open(
                cluster.node(index), "shop", RingOptions.exclusive(3).withTag("role", "worker"));
    }

    /** The last of the four nodes gets these tags. */
    private static void start(SimulatedCluster cluster, Map<String, String> tags) {
        for (int i = 0; i < 4; i++) {
            cluster.node(i).setTags(i == 3 ? tags : WORKER);
            group(cluster, i);
        }
        cluster.runFor(ofSeconds(15));
    }

    private static void useArbiter(SimulatedCluster cluster) {
        InMemoryArbiter store = new InMemoryArbiter();
        cluster.settings(i -> Grapevine.builder("node-" + i).arbiter(store.client(() -> true)));
    }

    /** The last node holds a lock that the first one waits for, and then drops its tag. */
    private void dropTagOfHolder(SimulatedCluster cluster, int secondsToStop) {
        Lease lease = group(cluster, 3).lock("l").acquire(WAIT).join();
        lease.onLost(() -> {
            hang(cluster, secondsToStop);
            events.add("stopped");
        });
        group(cluster, 0).lock("l").acquire(WAIT).thenRun(() -> events.add("next"));
        cluster.node(3).setTags(Map.of());
        cluster.runFor(ofSeconds(1));
        assertThat(lease.isHeld()).isFalse();
    }

    @GrapevineTest(nodes = 4, seeds = 2)
    void theNextHolderWaitsForOneThatHasDroppedTheTag(SimulatedCluster cluster) {
        start(cluster, WORKER);

        dropTagOfHolder(cluster, 8);
        assertThat(group(cluster, 1).lock("other").tryAcquire().join()).isPresent();
        cluster.runFor(ofSeconds(8));

        assertThat(events).containsExactly("stopped", "next");
    }

    @GrapevineTest(nodes = 4, seeds = 2)
    void itWaitsAlsoWithAnArbiterAndForAHolderThatOwnsNoKeys(SimulatedCluster cluster) {
        useArbiter(cluster);
        start(cluster, Map.of("role", "worker", "weight", "0"));

        dropTagOfHolder(cluster, 8);
        cluster.runFor(ofSeconds(8));

        assertThat(events).containsExactly("stopped", "next");
    }

    @GrapevineTest(nodes = 4, seeds = 2)
    void itWaitsAlsoIfThatNodeIsThenClosed(SimulatedCluster cluster) {
        start(cluster, WORKER);

        dropTagOfHolder(cluster, 8);
        cluster.node(3).close();
        cluster.runFor(ofSeconds(8));

        assertThat(events).containsExactly("stopped", "next");
    }

    @GrapevineTest(nodes = 4, seeds = 2)
    void itWaitsAlsoIfTheTagReturnsAndThatNodeThenTakesPartAgain(SimulatedCluster cluster) {
        start(cluster, WORKER);

        dropTagOfHolder(cluster, 8);
        cluster.node(3).setTags(WORKER);
        cluster.runFor(ofSeconds(8));

        assertThat(events).containsExactly("stopped", "next");
        assertThat(group(cluster, 3).lock("other").tryAcquire().join()).isPresent();
    }

    @GrapevineTest(nodes = 4, seeds = 1)
    void itWaitsTenSecondsAtMostAndTheGroupThenDoesWithoutThatNode(SimulatedCluster cluster) {
        start(cluster, WORKER);

        dropTagOfHolder(cluster, 30);
        cluster.runFor(ofSeconds(8));
        assertThat(events).isEmpty();
        cluster.runFor(ofSeconds(3));
        assertThat(events).containsExactly("next");

        Lease lease = group(cluster, 1).lock("other").acquire(WAIT).join();
        cluster.crash(3);
        CompletableFuture<Void> knownToAllMembers = lease.reserve(WAIT);
        cluster.runFor(ofSeconds(1));
        assertThat(knownToAllMembers).isCompleted();
    }

    @GrapevineTest(nodes = 4, seeds = 2)
    void theNextRunWaitsForOneWhoseNodeHasDroppedTheTag(SimulatedCluster cluster) {
        start(cluster, WORKER);
        group(cluster, 3).jobs().schedule("j", EVERY_SECOND, run -> {
            events.add("began");
            hang(cluster, 8);
            events.add("stopped");
        });
        cluster.eventually("it runs", ofSeconds(5), () -> !events.isEmpty());
        group(cluster, 0).jobs().schedule("j", EVERY_SECOND, run -> events.add("next"));

        cluster.node(3).setTags(Map.of());
        cluster.runFor(ofSeconds(10));

        assertThat(events).startsWith("began", "stopped", "next");
    }

    @GrapevineTest(nodes = 4, seeds = 1)
    void aNodeThatGetsNoRecordsReportsNoJobAsOverdueAlsoWhileItJoins(SimulatedCluster cluster) {
        useArbiter(cluster);
        start(cluster, Map.of());
        for (int i = 0; i < 4; i++) group(cluster, i).jobs().schedule("j", EVERY_SECOND, run -> {});

        cluster.runFor(ofSeconds(70));
        assertThat(reasons(cluster, Kind.JOB_OVERDUE)).isEmpty();

        cluster.node(3).setTags(WORKER);
        for (int second = 0; second < 5; second++) {
            cluster.runFor(ofSeconds(1));
            assertThat(reasons(cluster, Kind.JOB_OVERDUE)).isEmpty();
        }
    }

    @GrapevineTest(nodes = 4, seeds = 1)
    void aNodeReportsAFailingJobOnlyWhileItGetsItsRecord(SimulatedCluster cluster) {
        useArbiter(cluster);
        start(cluster, WORKER);
        for (int i = 0; i < 4; i++)
            group(cluster, i).jobs().schedule("j", EVERY_SECOND, run -> {
                throw new IllegalStateException("no connection");
            });
        cluster.runFor(ofSeconds(5));
        assertThat(reasons(cluster, Kind.JOB_FAILING)).hasSize(4);

        cluster.node(3).setTags(Map.of());
        cluster.runFor(ofSeconds(5));
        assertThat(reasons(cluster, Kind.JOB_FAILING)).hasSize(3);

        cluster.node(3).setTags(WORKER);
        cluster.runFor(ofSeconds(10));
        assertThat(reasons(cluster, Kind.JOB_FAILING)).hasSize(4);
    }

    @GrapevineTest(nodes = 4, seeds = 1)
    void withoutAnArbiterANodeWithoutTheTagReportsAJobThatNobodyRuns(SimulatedCluster cluster) {
        start(cluster, Map.of());
        group(cluster, 3).jobs().schedule("j", EVERY_SECOND, run -> {});

        cluster.runFor(ofSeconds(70));

        assertThat(reasons(cluster, Kind.JOB_OVERDUE)).hasSize(1);
    }
}
