package dev.grapevine.coordination;

import static dev.grapevine.coordination.Groups.group;
import static dev.grapevine.coordination.Groups.start;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.grapevine.Grapevine;
import dev.grapevine.RingOptions;
import dev.grapevine.testkit.GrapevineTest;
import dev.grapevine.testkit.InMemoryArbiter;
import dev.grapevine.testkit.SimulatedCluster;
import java.util.concurrent.atomic.AtomicInteger;

/** A name that a call accepts works with every store. */
class LongNamesTest {
    private static final Schedule EVERY_SECOND = Schedule.fixedRate(ofSeconds(1));

    @GrapevineTest(nodes = 3, seeds = 1)
    void aJobNameThatIsTooLongForReplicatedStateIsRefusedBeforeAnythingChanges(SimulatedCluster cluster) {
        start(cluster);
        Jobs jobs = group(cluster, 0).jobs();
        String name = "é".repeat(127);

        assertThatIllegalArgumentException()
                .isThrownBy(() -> jobs.schedule(name, EVERY_SECOND, run -> {}))
                .withMessageContainingAll("job name", "253");
        assertThatIllegalArgumentException().isThrownBy(() -> jobs.trigger(name));
        assertThatIllegalArgumentException().isThrownBy(() -> jobs.pause(name));

        cluster.runFor(ofSeconds(3));
        assertThat(jobs.list()).isEmpty();
        assertThat(cluster.node(0).health().reasons()).isEmpty();
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void theLongestNamesWorkWithoutAnArbiter(SimulatedCluster cluster) {
        useLongestNames(cluster);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void theLongestNamesWorkWithAnArbiter(SimulatedCluster cluster) {
        InMemoryArbiter store = new InMemoryArbiter();
        cluster.settings(i -> Grapevine.builder("node-" + i).arbiter(store.client(() -> true)));
        useLongestNames(cluster);
    }

    private static Coordination longestGroup(Grapevine node) {
        return Coordination.open(node, "/".repeat(63), RingOptions.exclusive(3));
    }

    private static void useLongestNames(SimulatedCluster cluster) {
        String job = "j".repeat(253);
        String name = "n".repeat(1_024);
        RateLimit limit = RateLimit.of(1, ofHours(1));
        AtomicInteger runs = new AtomicInteger();
        cluster.deploy(node -> longestGroup(node).jobs().schedule(job, EVERY_SECOND, run -> runs.incrementAndGet()));
        cluster.runFor(ofSeconds(15));
        Coordination first = longestGroup(cluster.node(0));
        Coordination second = longestGroup(cluster.node(1));

        first.jobs().pause(job).join();
        first.lock(name)
                .withLock(ofSeconds(5), lease -> lease.reserve(ofHours(1)).join())
                .join();
        assertThat(first.rateLimiter(name, limit).tryAcquire(name).join().isAllowed())
                .isTrue();

        assertThat(runs).hasPositiveValue();
        assertThat(second.jobs().list().getFirst().isPaused()).isTrue();
        assertThat(second.lock(name).tryAcquire().join()).isEmpty();
        assertThat(second.rateLimiter(name, limit).tryAcquire(name).join().isAllowed())
                .isFalse();
        cluster.runFor(ofSeconds(62)); // the members compare their definitions
        for (Grapevine node : cluster.nodes())
            assertThat(node.health().reasons()).isEmpty();
    }
}
