package dev.grapevine.coordination;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.RingOptions;
import dev.grapevine.testkit.GrapevineTest;
import dev.grapevine.testkit.InMemoryArbiter;
import dev.grapevine.testkit.SimulatedCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node has just joined a group, as in a rollout. */
class NewcomerTest {
    private static Coordination group(Grapevine node) {
        return Coordination.open(node, "shop", RingOptions.exclusive());
    }

    /** @param syncsSlowly whether the first node has so much state that the initial sync of another takes seconds */
    private static void start(SimulatedCluster cluster, boolean syncsSlowly) {
        InMemoryArbiter store = new InMemoryArbiter();
        cluster.settings(i ->
                Grapevine.builder("node-" + i).arbiter(store.client(() -> true)).stateBytesPerSecond(100_000));
        cluster.deploy(NewcomerTest::group);
        group(cluster.node(0)).available(ofSeconds(30)).join();
        for (int key = 0; syncsSlowly && key < 40; key++) {
            byte[] value = new byte[20_000];
            cluster.random().nextBytes(value);
            cluster.node(0)
                    .state()
                    .lwwMap("m", Codec.BYTES)
                    .put("k" + key, value)
                    .join();
        }
        cluster.runFor(ofSeconds(3));
    }

    private static boolean isAllowed(Grapevine node) {
        return group(node)
                .rateLimiter("r", RateLimit.of(1, ofDays(1)).failClosed())
                .tryAcquire("ann")
                .join()
                .isAllowed();
    }

    @ParameterizedTest(name = "it syncs slowly: {0}")
    @ValueSource(booleans = {false, true})
    void itInheritsTheBucketsOfAnOwnerThatLeavesBeforeItHasALease(boolean syncsSlowly) {
        try (SimulatedCluster cluster = SimulatedCluster.of(1, 1)) {
            start(cluster, syncsSlowly);
            assertThat(isAllowed(cluster.node(0))).isTrue();
            Grapevine newcomer = cluster.add();
            cluster.runFor(ofMillis(100));
            assertThat(group(newcomer).isAvailable()).isFalse();

            cluster.node(0).close();
            group(newcomer).available(ofSeconds(30)).join();
            cluster.runFor(ofSeconds(2));

            assertThat(isAllowed(newcomer)).isFalse();
        }
    }

    @GrapevineTest(nodes = 2, seeds = 2)
    void withoutAQuorumItGivesAnotherBurstOnlyToTheKeysThatMoveToIt(SimulatedCluster cluster) {
        Function<Grapevine, RateLimiter> limiter = node ->
                Coordination.open(node, "shop", RingOptions.DEFAULT).rateLimiter("r", RateLimit.of(1, ofDays(1)));
        ToLongFunction<Grapevine> allowed = node -> IntStream.range(0, 100)
                .filter(key -> limiter.apply(node).tryAcquire("k" + key).join().isAllowed())
                .count();
        cluster.deploy(limiter::apply);
        cluster.runFor(ofSeconds(3));
        assertThat(allowed.applyAsLong(cluster.node(0))).isEqualTo(100);

        Grapevine newcomer = cluster.add();
        newcomer.initialSync().join();

        // A third of the keys move, with a standard deviation of 5.
        assertThat(allowed.applyAsLong(newcomer)).isLessThan(55);
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void itStartsNoRunBeforeItHasCaughtUp(SimulatedCluster cluster) {
        start(cluster, true);
        List<String> runs = new ArrayList<>();
        cluster.deploy(node ->
                group(node).jobs().schedule("j", Schedule.fixedRate(ofDays(365)), run -> runs.add(node.name())));
        Grapevine newcomer = cluster.add();
        group(newcomer).available(ofSeconds(30)).join();

        group(newcomer).jobs().trigger("j").join();
        cluster.runFor(ofSeconds(2));

        assertThat(newcomer.health().isReady()).isFalse();
        assertThat(runs).containsExactly("node-0");
    }
}
