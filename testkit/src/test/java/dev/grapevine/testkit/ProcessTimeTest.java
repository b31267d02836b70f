package dev.grapevine.testkit;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Arbiter;
import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.PNCounter;
import dev.grapevine.Ring;
import dev.grapevine.RingOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** When the code of a simulated process runs, and that all its waits are in virtual time. */
@Timeout(60)
class ProcessTimeTest {
    private final SimulatedCluster cluster = SimulatedCluster.of(2, 1);
    private final List<String> ran = new ArrayList<>();

    @AfterEach
    void close() {
        cluster.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void readsTakeNoTimeWhileWritesWaitOnAPausedOrSlowNode(boolean isPaused) {
        cluster.awaitJoined();
        Grapevine node = cluster.node(0);
        PNCounter counter = node.state().counter("visits");
        var map = node.state().lwwMap("prices", Codec.STRING);
        var siblings = node.state().multiValueMap("carts", Codec.STRING);
        var set = node.state().set("tags", Codec.STRING);
        var own = node.state().nodeState(Codec.STRING);
        var topic = node.topic("news", Codec.STRING);
        Ring ring = node.ring("shards");
        counter.add(1).join(); // later increments are acknowledged before the machine has applied them
        cluster.runFor(ofSeconds(5));
        if (isPaused) cluster.pause(0);
        else cluster.simulation().slow(cluster.host(0), ofMillis(20));

        List<CompletableFuture<?>> writes = new ArrayList<>();
        for (int i = 1; i <= 20; i++) {
            writes.addAll(List.of(counter.add(1), map.put("k" + i, "v"), siblings.put("k", "v"), own.put("k", "v")));
            writes.addAll(List.of(topic.publish("m"), node.gossip(Codec.STRING, "r"), node.setTags(Map.of())));
            if (i > 10) writes.addAll(List.of(set.add("e" + i), map.remove("k1")));
            cluster.runFor(ofMillis(7));
            Duration before = cluster.now();
            assertThat(counter.value()).isBetween(2L, i + 1L);
            assertThat(List.of(map.get("k2"), map.keys(), siblings.get("k"), set.contains("e"), own.get("node-0", "k")))
                    .doesNotContainNull();
            assertThat(List.of(node.members(), node.health(), node.metrics(), node.why("node-1"), node.phi("node-1")))
                    .doesNotContainNull();
            assertThat(List.of(node.services(), ring.owner("k"), ring.owns("k")))
                    .doesNotContainNull();
            assertThat(cluster.now()).isEqualTo(before);
        }

        cluster.resume(0);
        writes.forEach(CompletableFuture::join);
        assertThat(counter.value()).isEqualTo(21);
    }

    @Test
    void aPausedProcessRunsNoneOfItsCode() {
        Grapevine node = cluster.node(0);
        CompletableFuture<String> signal = new CompletableFuture<>();
        node.every(ofSeconds(4), () -> ran.add("every"));
        node.<String>newFuture()
                .completeOnTimeout("timeout", 2, TimeUnit.SECONDS)
                .thenAccept(ran::add);
        cluster.after(0, ofSeconds(2), () -> ran.add("action"));
        cluster.after(0, Duration.ZERO, () -> ran.add(cluster.await(signal)));
        cluster.after(0, Duration.ZERO, () -> {
            cluster.runFor(ofSeconds(2));
            ran.add("sleep");
        });
        cluster.runFor(ofSeconds(1));

        cluster.pause(0);
        signal.complete("wait");
        cluster.runFor(ofSeconds(10));
        assertThat(ran).isEmpty();

        cluster.resume(0);
        cluster.runFor(ofMillis(1));
        assertThat(ran).containsExactlyInAnyOrder("every", "timeout", "action", "wait", "sleep");
    }

    @Test
    void aSuspendStopsTheClockOfTimers() {
        List<Duration> times = new ArrayList<>();
        cluster.after(0, ofSeconds(3), () -> times.add(cluster.now()));
        cluster.runFor(ofSeconds(1));
        cluster.simulation().suspend(cluster.host(0));
        cluster.runFor(ofSeconds(10));
        cluster.resume(0);
        cluster.runFor(ofSeconds(10));
        assertThat(times).containsExactly(ofSeconds(13));
    }

    @Test
    void anActionEndsWithItsProcess() {
        cluster.after(0, ofSeconds(2), () -> ran.add("late"));
        cluster.after(0, Duration.ZERO, () -> {
            cluster.runFor(ofSeconds(2));
            ran.add("woken");
        });
        cluster.runFor(ofSeconds(1));
        cluster.pause(0);
        cluster.runFor(ofSeconds(2));
        cluster.restart(0);
        cluster.runFor(ofSeconds(5));
        assertThat(ran).isEmpty();
    }

    @Test
    void anAsyncStageEndsWithTheProcessOfItsFuture() {
        // As in the constructor of a deployed object, the test's thread adds the stages.
        Grapevine node = cluster.node(0);
        node.newFuture().completeOnTimeout("", 2, TimeUnit.SECONDS).thenRunAsync(() -> ran.add("late"));
        node.newFuture().completeOnTimeout("", 0, TimeUnit.SECONDS).thenRunAsync(() -> {
            ran.add("begun");
            cluster.runFor(ofSeconds(2));
            ran.add("woken");
        });
        cluster.runFor(ofSeconds(1));
        node.setTags(Map.of()).whenCompleteAsync((result, error) -> ran.add("failed by the crash"));
        cluster.restart(0);
        cluster.runFor(ofSeconds(5));
        assertThat(ran).containsExactly("begun");
    }

    @Test
    void anAsyncStageWaitsForTheEndOfAPause() {
        CompletableFuture<String> signal = cluster.node(0).newFuture();
        signal.thenAcceptAsync(ran::add);
        cluster.pause(0);
        signal.complete("stage");
        cluster.runFor(ofSeconds(1));
        assertThat(ran).isEmpty();

        cluster.resume(0);
        cluster.runFor(ofMillis(1));
        assertThat(ran).containsExactly("stage");
    }

    @Test
    void aCallbackMayWaitForDays() {
        CompletableFuture<String> signal = new CompletableFuture<>();
        cluster.after(0, Duration.ZERO, () -> ran.add(cluster.await(signal)));
        cluster.runFor(ofSeconds(1));
        cluster.crash(1);
        cluster.pause(0);
        cluster.runFor(ofDays(2));
        cluster.resume(0);
        signal.complete("done");
        cluster.runFor(ofSeconds(1));
        assertThat(ran).containsExactly("done");
    }

    @Test
    void aSeedProviderThatHangsIsInterruptedAfterTenSeconds() {
        List<Duration> calls = new ArrayList<>();
        cluster.seedProvider(context -> {
            hang(calls);
            return List.of();
        });
        cluster.runFor(ofSeconds(25));
        assertThat(calls).hasSize(4).containsOnly(ofSeconds(10));
    }

    @Test
    void anArbiterThatHangsIsInterruptedAfterTenSeconds() {
        List<Duration> calls = new ArrayList<>();
        Arbiter arbiter = new Arbiter() {
            @Override
            public Optional<String> read(String key) {
                hang(calls);
                return Optional.empty();
            }

            @Override
            public boolean compareAndSet(String key, @Nullable String expected, String value) {
                hang(calls);
                return false;
            }
        };
        cluster.settings(index -> Grapevine.builder("node-" + index).arbiter(arbiter));
        for (Grapevine node : cluster.nodes())
            node.ring("jobs", RingOptions.exclusive(2).withGracePeriod(Duration.ZERO));
        cluster.runFor(ofSeconds(45));
        assertThat(calls).isNotEmpty().containsOnly(ofSeconds(10));
    }

    private void hang(List<Duration> calls) {
        Duration start = cluster.now();
        try {
            cluster.runFor(ofHours(1));
        } catch (IllegalStateException interrupted) {
            calls.add(cluster.now().minus(start));
            throw interrupted;
        }
    }
}
