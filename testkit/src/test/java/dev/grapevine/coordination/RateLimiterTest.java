package dev.grapevine.coordination;

import static dev.grapevine.coordination.Groups.group;
import static dev.grapevine.coordination.Groups.rollOut;
import static dev.grapevine.coordination.Groups.start;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.NodeHealth.Kind;
import dev.grapevine.testkit.Fault;
import dev.grapevine.testkit.GrapevineTest;
import dev.grapevine.testkit.SimulatedCluster;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;

class RateLimiterTest {
    private static final RateLimit DAILY = RateLimit.of(10, Duration.ofDays(1));

    private static RateLimiter.Decision ask(SimulatedCluster cluster, int index, RateLimit limit, String key) {
        return group(cluster, index).rateLimiter("r", limit).tryAcquire(key).join();
    }

    /** Asks 30 times for each of 20 keys, and returns how often each was allowed. */
    private static List<Long> exhaust(SimulatedCluster cluster, RateLimit limit) {
        return IntStream.range(0, 20)
                .mapToObj(key -> IntStream.range(0, 30)
                        .filter(i -> ask(cluster, i % 2, limit, "k" + key).isAllowed())
                        .count())
                .toList();
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void noFractionOfATokenIsLost(SimulatedCluster cluster) {
        start(cluster);
        RateLimit limit = RateLimit.of(10, ofSeconds(1));
        Duration until = cluster.now().plusSeconds(30);
        int allowed = 0;
        for (int i = 0; cluster.now().compareTo(until) < 0; i++) {
            if (ask(cluster, i % 3, limit, "k").isAllowed()) allowed++;
            cluster.runFor(ofMillis(90));
        }
        assertThat(allowed).isEqualTo(10 + 299);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    @Tag("slow")
    void aChangedLimitHoldsAtOnceAndADenialSaysWhenToRetry(SimulatedCluster cluster) {
        start(cluster);
        assertThat(exhaust(cluster, DAILY)).containsOnly(10L);
        assertThat(exhaust(cluster, RateLimit.of(25, Duration.ofDays(1)))).containsOnly(15L);
        RateLimit lowered = RateLimit.of(2, ofSeconds(2));
        Duration wait = ask(cluster, 0, lowered, "k0").retryAfter();
        assertThat(wait)
                .as("what was taken stays taken, but the next token that returns is available")
                .isBetween(ofMillis(1), ofSeconds(1));
        cluster.runFor(wait);
        assertThat(ask(cluster, 1, lowered, "k0")).isEqualTo(new RateLimiter.Decision(true, 0, Duration.ZERO, false));
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    @Tag("slow")
    void bucketsSurviveARolloutAndACrashCostsOneBurst(SimulatedCluster cluster) {
        start(cluster);
        exhaust(cluster, DAILY);
        rollOut(cluster, 0, 1, 2);
        assertThat(exhaust(cluster, DAILY)).containsOnly(0L);
        cluster.powerOff(2);
        Duration crashed = cluster.now();
        assertThat(exhaust(cluster, DAILY.failClosed())).containsOnly(0L);
        assertThat(cluster.now().minus(crashed))
                .as("each of the two members waits for one timeout")
                .isLessThan(ofSeconds(3));
        cluster.runFor(ofSeconds(5));
        assertThat(exhaust(cluster, DAILY)).containsOnly(0L, 10L);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aMinorityDecidesByItselfAndSaysSo(SimulatedCluster cluster) {
        start(cluster);
        Fault partition = cluster.partition(0);
        cluster.node(0).every(ofSeconds(1), () -> ask(cluster, 0, DAILY, "k"));
        cluster.runFor(ofSeconds(30));
        assertThat(exhaust(cluster, DAILY.failClosed())).containsOnly(10L);
        assertThat(ask(cluster, 0, DAILY, "k0")).isEqualTo(new RateLimiter.Decision(true, 9, Duration.ZERO, true));
        assertThat(ask(cluster, 0, DAILY, "k").isAllowed()).isFalse();
        assertThat(ask(cluster, 0, DAILY.failClosed(), "new").isAllowed()).isFalse();
        assertThat(cluster.node(0).health().has(Kind.RATE_LIMIT_FAILING)).isTrue();
        partition.heal();
        cluster.eventually(
                "it is healthy",
                ofSeconds(60),
                () -> cluster.node(0).health().reasons().isEmpty());
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void twoLimitsOnOneKeyAsInARolloutPassNoMoreThanTheHigher(SimulatedCluster cluster) {
        start(cluster);
        List<RateLimit> limits = List.of(DAILY, RateLimit.of(5, Duration.ofDays(1)));
        assertThat(IntStream.range(0, 100)
                        .filter(i -> ask(cluster, i % 2, limits.get(i % 2), "k").isAllowed()))
                .hasSize(10);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aLowerLimitThatIsAskedAfterAPauseDoesNotRefillAHigherOne(SimulatedCluster cluster) {
        start(cluster);
        RateLimit high = RateLimit.of(100, Duration.ofDays(1));
        RateLimit low = RateLimit.of(2, ofSeconds(2));
        group(cluster, 0).rateLimiter("r", high).tryAcquire("k", 100).join();
        cluster.runFor(ofSeconds(3));

        assertThat(IntStream.range(0, 50).filter(i -> ask(cluster, 1, low, "k").isAllowed()))
                .hasSize(2);
        assertThat(IntStream.range(0, 50).filter(i -> ask(cluster, 0, high, "k").isAllowed()))
                .as("the third token that has returned")
                .hasSize(1);
    }
}
