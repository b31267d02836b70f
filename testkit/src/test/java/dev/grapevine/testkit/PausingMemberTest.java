package dev.grapevine.testkit;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.Ring;
import dev.grapevine.RingOptions;
import dev.grapevine.RpcMethod;
import dev.grapevine.membership.Member;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which pauses make a member give up its keys, though most of them are too short to cost it a lease. */
class PausingMemberTest {
    private static final List<String> KEYS =
            IntStream.range(0, 32).mapToObj(i -> "key-" + i).toList();
    private static final Duration START_UP = ofSeconds(30);

    private final SimulatedCluster cluster = SimulatedCluster.of(3, 1);
    private Deployment<Ring> rings;
    private int revocations;

    @AfterEach
    void close() {
        cluster.close();
    }

    private void start(RingOptions options, Duration runFor) {
        rings = cluster.deploy(node -> {
            method(node).onRequest(request -> request.respond(""));
            Ring ring = node.ring("orders", options);
            ring.onRevoked(keys -> revocations++);
            return ring;
        });
        cluster.runFor(runFor);
        revocations = 0;
    }

    private static RpcMethod<String, String> method(Grapevine node) {
        return node.rpc().method("orders", Codec.STRING, Codec.STRING);
    }

    private List<String> keysOf(int node) {
        return KEYS.stream().filter(rings.on(cluster.node(node))::owns).toList();
    }

    /** Pauses the nodes together, and then lets them run for three seconds. */
    private void pause(int times, long millis, int... nodes) {
        for (int i = 0; i < times; i++) {
            for (int node : nodes) cluster.pause(node);
            cluster.runFor(ofMillis(millis));
            for (int node : nodes) cluster.resume(node);
            cluster.runFor(ofSeconds(3));
        }
    }

    @ParameterizedTest(name = "exclusive: {0}, pauses of {1} ms")
    @CsvSource({"true, 2000", "true, 3000", "true, 4000", "false, 2000"})
    void requestsForTheKeysOfAMemberThatKeepsPausingAreFastAgain(boolean isExclusive, long millis) {
        start(isExclusive ? RingOptions.exclusive(3) : RingOptions.DEFAULT, START_UP);
        List<String> keys = keysOf(0);
        pause(3, millis, 0);

        List<Duration> latencies = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            String key = keys.get(i % keys.size());
            cluster.after(ofMillis(250L * i), () -> {
                Duration sent = cluster.now();
                method(cluster.node(1))
                        .requestOwner(key, "")
                        .thenRun(() -> latencies.add(cluster.now().minus(sent)));
            });
        }
        pause(3, millis, 0);
        assertThat(latencies).hasSize(40).allMatch(latency -> latency.toMillis() < 100);

        cluster.eventually(
                "it has its keys back", ofSeconds(65), () -> keysOf(0).equals(keys));
    }

    @ParameterizedTest(name = "{0} pauses of {1} ms")
    @CsvSource({"2, 2500", "6, 1000"})
    void fewOrShortPausesCostNoKey(int times, long millis) {
        start(RingOptions.exclusive(3), START_UP);
        pause(times, millis, 0);
        assertThat(revocations).isZero();
    }

    @Test
    void aPauseThatCostsTheLeaseCountsOnce() {
        start(RingOptions.exclusive(3), START_UP);
        pause(2, 7_000, 0);
        assertThat(keysOf(0)).isNotEmpty();
    }

    @Test
    void aSlowStartUpCostsNoKey() {
        start(RingOptions.exclusive(3), ofSeconds(8));
        pause(4, 2_000, 0);
        cluster.runFor(ofSeconds(10));
        pause(1, 2_000, 0);
        assertThat(revocations).isZero();
    }

    @Test
    void membersThatPauseTogetherKeepTheirKeys() {
        start(RingOptions.exclusive(3), START_UP);
        pause(5, 2_000, 0, 1, 2);
        assertThat(revocations).isZero();
    }

    @Test
    void membersThatPauseInTurnKeepTheirKeys() {
        start(RingOptions.exclusive(3), START_UP);
        for (int turn = 0; turn < 12; turn++) pause(1, 2_000, turn % 3);
        assertThat(revocations).isZero();
    }

    @Test
    void theLastMemberThatCanOwnKeysTakesThemThoughItKeepsPausing() {
        start(RingOptions.DEFAULT, START_UP);
        pause(3, 2_000, 0);
        assertThat(keysOf(0)).isEmpty();
        cluster.node(1).close();
        cluster.node(2).close();
        pause(2, 2_000, 0);
        assertThat(keysOf(0)).isEqualTo(KEYS);
    }

    /** No other member is left to vouch for its member list. The limit is that of the guarantee leave-handoff. */
    @ParameterizedTest(name = "graceful: {0}")
    @CsvSource({"true", "false"})
    void aMemberThatHasGivenUpItsKeysTakesOverAtOnceFromTheLastOther(boolean isGraceful) {
        start(RingOptions.DEFAULT, START_UP);
        cluster.node(2).close();
        pause(3, 2_000, 0);
        cluster.runFor(ofSeconds(15));
        assertThat(keysOf(0)).isEmpty();

        if (isGraceful) cluster.node(1).leave();
        else {
            cluster.crash(1);
            cluster.eventually(
                    "the failure",
                    ofSeconds(20),
                    () -> cluster.node(0).members().stream()
                                    .filter(Member::isLive)
                                    .count()
                            == 1);
        }
        cluster.runFor(ofMillis(500));
        assertThat(keysOf(0)).isEqualTo(KEYS);
    }
}
