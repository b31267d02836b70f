package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Arbiter;
import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth;
import dev.grapevine.Ring;
import dev.grapevine.RingOptions;
import dev.grapevine.core.Limit;
import java.time.Duration;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;

/** A ring on pods that are restarted under new names. Every test also checks for second owners and falling tokens. */
abstract class RingOnPods {
    static final List<String> KEYS =
            IntStream.range(0, 64).mapToObj(i -> "key-" + i).toList();
    static final RingOptions THREE = RingOptions.exclusive(3);

    final InMemoryArbiter arbiter = new InMemoryArbiter();
    final Map<String, Long> tokens = new HashMap<>();
    final BitSet deleted = new BitSet();
    IntPredicate reachesArbiter = index -> true;
    IntFunction<Map<String, String>> tags = index -> Map.of();
    IntPredicate hasArbiter = index -> true;
    RingOptions options = THREE;
    Map<Limit, Integer> limits = Map.of();
    SimulatedCluster cluster;
    Deployment<Ring> rings;
    private int starts;
    int revocations;

    @AfterEach
    void close() {
        cluster.close();
    }

    void start(int pods, long seed) {
        cluster = SimulatedCluster.of(pods, seed);
        cluster.shrinkLimits(limits);
        cluster.seedProvider(node -> IntStream.range(0, cluster.size())
                .filter(index -> !deleted.get(index))
                .mapToObj(index -> cluster.host(index).address().toString())
                .toList());
        cluster.settings(index -> {
            Grapevine.Builder builder = Grapevine.builder("pod-" + starts++).tags(tags.apply(index));
            return hasArbiter.test(index) ? builder.arbiter(arbiterOf(index)) : builder;
        });
        rings = cluster.deploy(this::open);
        run(30);
        assertOwnedWithin(0);
        revocations = 0;
    }

    Arbiter arbiterOf(int index) {
        return arbiter.client(() -> reachesArbiter.test(index));
    }

    private Ring open(Grapevine node) {
        Ring ring = node.ring("jobs", options);
        ring.onRevoked(keys -> revocations++);
        ring.onAssigned(assigned -> KEYS.stream()
                .filter(assigned)
                .forEach(key -> ring.fencingToken(key).ifPresent(token -> {
                    assertThat(owners(key)).as("owners of " + key).isEqualTo(1);
                    assertThat(token).isGreaterThanOrEqualTo(tokens.getOrDefault(key, 0L));
                    tokens.put(key, token);
                })));
        return ring;
    }

    long owners(String key) {
        return cluster.up().stream().filter(node -> rings.on(node).owns(key)).count();
    }

    long keysOf(int index) {
        return KEYS.stream().filter(rings.on(cluster.node(index))::owns).count();
    }

    void run(int seconds) {
        cluster.runFor(Duration.ofSeconds(seconds));
    }

    void assertOwnedWithin(int seconds) {
        cluster.eventually(
                "every key has an owner",
                Duration.ofSeconds(seconds),
                () -> KEYS.stream().allMatch(key -> owners(key) == 1));
    }

    String reason(int index, NodeHealth.Kind kind) {
        return cluster.node(index).health().reason(kind).orElseThrow().message();
    }

    void replace(int index) {
        cluster.add().initialSync().join();
        cluster.node(index).close();
        deleted.set(index);
    }
}
