package dev.grapevine.coordination;

import static dev.grapevine.coordination.Groups.group;
import static dev.grapevine.coordination.Groups.start;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.RejectedException;
import dev.grapevine.RingOptions;
import dev.grapevine.sim.Latency;
import dev.grapevine.sim.Link;
import dev.grapevine.testkit.Fault;
import dev.grapevine.testkit.GrapevineTest;
import dev.grapevine.testkit.SimulatedCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Rate limits while members are away, and without a quorum. */
@SuppressWarnings("FutureReturnValueIgnored") // a decision never fails
class LimiterFallbackTest {
    private static final RateLimit LIMIT = RateLimit.of(2, ofHours(1));
    private static final int KEYS = 12;

    /** Every member that runs asks for each key and for a new one, and all new ones must pass. Returns the passes by key. */
    private static int[] flood(SimulatedCluster cluster, List<RateLimiter> limiters, int seconds) {
        int[] passed = new int[KEYS];
        List<CompletableFuture<RateLimiter.Decision>> ofOthers = new ArrayList<>();
        for (int step = 0; step < 4 * seconds; step++) {
            for (RateLimiter limiter : limiters) {
                IntStream.range(0, KEYS)
                        .forEach(key -> limiter.tryAcquire("k" + key)
                                .thenAccept(decision -> passed[key] += decision.isAllowed() ? 1 : 0));
                ofOthers.add(limiter.tryAcquire("user-" + cluster.random().nextLong()));
            }
            cluster.runFor(ofMillis(250));
        }
        assertThat(ofOthers).allMatch(decision -> decision.join().isAllowed());
        return passed;
    }

    private static List<RateLimiter> limiters(SimulatedCluster cluster, int from, int to) {
        return IntStream.range(from, to)
                .mapToObj(index -> group(cluster, index).rateLimiter("r", LIMIT))
                .toList();
    }

    /** With seven members, a share of one request each would be too much. */
    @ParameterizedTest
    @ValueSource(strings = {"crash", "pause", "partition"})
    @Tag("slow")
    void throughOneFaultAtMostTwiceTheLimitPasses(String fault) {
        try (SimulatedCluster cluster = SimulatedCluster.of(7, 1)) {
            start(cluster);
            List<RateLimiter> limiters = limiters(cluster, fault.equals("partition") ? 0 : 1, 7);
            for (int i = 0; i < 2 * KEYS; i++)
                limiters.getLast().tryAcquire("k" + i % KEYS).join(); // none is refused

            switch (fault) {
                case "crash" -> cluster.powerOff(0);
                case "pause" -> {
                    cluster.pause(0);
                    cluster.after(ofSeconds(2), () -> cluster.resume(0));
                }
                default -> cluster.partition(0);
            }

            assertThat(IntStream.of(flood(cluster, limiters, 15)))
                    .allMatch(passed -> passed <= 2)
                    .contains(2);
        }
    }

    /** Each side lacks the first owners of some keys. If each of its members let one request pass, that would be too much. */
    @Test
    @Tag("slow")
    void theSideOfAPartitionThatLacksTheFirstOwnersOfAKeyStillSharesOneBucket() {
        try (SimulatedCluster cluster = SimulatedCluster.of(7, 1)) {
            start(cluster);
            List<RateLimiter> limiters = limiters(cluster, 0, 7);
            for (int key = 0; key < 8; key++) { // one at a time, or they would tell each other who is away
                Fault partition = cluster.partition(0, 1, 2);
                String name = "k" + key;
                var decisions = limiters.stream()
                        .map(limiter -> limiter.tryAcquire(name))
                        .toList();
                assertThat(decisions)
                        .filteredOn(decision -> decision.join().isAllowed())
                        .hasSize(4);
                partition.heal();
                cluster.runFor(ofSeconds(15));
            }
        }
    }

    /** A JVM that has just started and has little CPU is as slow. The hand-over of its buckets takes over half of the timeout. */
    @GrapevineTest(nodes = 3, seeds = 2)
    void noRequestFallsBackInARolloutIfTheTimeoutIsEightRoundTrips(SimulatedCluster cluster) {
        start(cluster);
        long oneWayNanos = LIMIT.timeout().toNanos() / 8 / 2;
        cluster.link(Link.LAN.latency(new Latency.Uniform(oneWayNanos * 9 / 10, oneWayNanos)));
        RateLimiter limiter = group(cluster, 0).rateLimiter("r", LIMIT);
        List<CompletableFuture<RateLimiter.Decision>> decisions = new ArrayList<>();
        cluster.node(0).every(ofMillis(20), () -> decisions.add(limiter.tryAcquire("k" + decisions.size())));

        Groups.rollOut(cluster, 1, 2);

        assertThat(List.copyOf(decisions)).noneMatch(decision -> decision.join().isFallback());
    }

    /** Its RPC handlers and listeners may still run then. */
    @GrapevineTest(nodes = 3, seeds = 2)
    void aNodeThatLeavesDoesNotWaitForTheLeaseThatItHasGivenUp(SimulatedCluster cluster) {
        start(cluster);
        Coordination group = group(cluster, 0);
        RateLimiter limiter = group.rateLimiter("r", LIMIT);
        RateLimiter strict = group.rateLimiter("strict", LIMIT.failClosed());
        for (int i = 0; i < 2; i++) limiter.tryAcquire("k").join();
        cluster.node(0).leave();
        cluster.runFor(ofMillis(100));
        Duration start = cluster.now();

        assertThat(limiter.tryAcquire("k").join()).matches(decision -> decision.isFallback() && !decision.isAllowed());
        assertThat(limiter.tryAcquire("new").join().isAllowed()).isTrue();
        assertThat(strict.tryAcquire("new").join().isAllowed()).isFalse();
        assertThat(cluster.now().minus(start)).isLessThan(LIMIT.timeout().dividedBy(4));
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aClientThatWasRefusedStaysRefusedWhenItsBucketIsLost(SimulatedCluster cluster) {
        start(cluster);
        List<RateLimiter> limiters = limiters(cluster, 1, 3);
        assertThat(flood(cluster, limiters, 1)).containsOnly(2);

        cluster.powerOff(0);

        assertThat(flood(cluster, limiters, 8)).containsOnly(0);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void limitsHoldInAGroupThatLacksItsQuorumAndInOneThatNeedsNone(SimulatedCluster cluster) {
        for (RingOptions options : List.of(RingOptions.exclusive(9), RingOptions.DEFAULT)) {
            List<Coordination> groups = cluster.nodes().stream()
                    .map(node -> Coordination.open(node, "g" + options.isExclusive(), options))
                    .toList();
            cluster.runFor(ofSeconds(3));
            List<RateLimiter> limiters =
                    groups.stream().map(group -> group.rateLimiter("r", LIMIT)).toList();

            assertThat(flood(cluster, limiters, 1)).containsOnly(2);
            assertThat(limiters.getFirst().tryAcquire("k0").join().isFallback()).isEqualTo(options.isExclusive());
        }
        Coordination onlyLimits = Coordination.open(cluster.node(0), "gfalse", RingOptions.DEFAULT);
        assertThatThrownBy(() -> onlyLimits.lock("l")).hasMessageContaining("RingOptions.exclusive");
        assertThatThrownBy(() -> onlyLimits.rateLimiter("r", LIMIT.failClosed()))
                .isInstanceOf(RejectedException.class);
    }

    /** A group without a quorum never has a lease, so there is no owner to wait for. */
    @Test
    void aGroupThatNeedsNoQuorumDecidesAtOnceOnANodeThatHasJustStarted() {
        try (SimulatedCluster cluster = SimulatedCluster.of(1, 1)) {
            RateLimiter limiter = Coordination.open(cluster.node(0), "g", RingOptions.DEFAULT)
                    .rateLimiter("r", LIMIT.withTimeout(ofSeconds(10)));

            CompletableFuture<RateLimiter.Decision> decision = limiter.tryAcquire("k");
            cluster.runFor(ofSeconds(1));

            assertThat(decision).isCompletedWithValueMatching(RateLimiter.Decision::isAllowed);
        }
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aChangedLimitLeavesNoDebtBeyondOnePeriod(SimulatedCluster cluster) {
        start(cluster);
        RateLimiter daily = group(cluster, 0).rateLimiter("r", RateLimit.of(5_000, ofHours(24)));
        RateLimiter raised = group(cluster, 1).rateLimiter("r", RateLimit.of(10, ofSeconds(10)));
        for (String key : List.of("impatient", "patient"))
            daily.tryAcquire(key, 5_000).join();

        Duration wait = raised.tryAcquire("impatient").join().retryAfter();
        assertThat(wait).isBetween(ofMillis(1), ofSeconds(1));
        cluster.runFor(ofSeconds(10));

        for (String key : List.of("impatient", "patient")) {
            assertThat(raised.tryAcquire(key, 10).join().isAllowed()).isTrue();
            assertThat(raised.tryAcquire(key).join().isAllowed()).isFalse();
        }
    }
}
