package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.Ring;
import dev.grapevine.stack.NodeMachine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A ring without a quorum that is large enough for the convergecast. No running member is declared failed here. */
class LargeRingTest {
    private static final int MEMBERS = 70;
    private static final List<String> KEYS =
            IntStream.range(0, 200).mapToObj(i -> "key-" + i).toList();

    @AutoClose
    private final SimulatedCluster cluster = SimulatedCluster.of(MEMBERS, 1);

    private final Map<String, String> holders = new HashMap<>(); // by key, as the listeners were told
    private final List<String> violations = new ArrayList<>();
    private final Deployment<Ring> rings = cluster.deploy(this::open);

    private Ring open(Grapevine node) {
        holders.values().removeIf(node.name()::equals); // its earlier process has ended
        Ring ring = node.ring("jobs");
        ring.onAssigned(keys -> KEYS.stream().filter(keys).forEach(key -> {
            String before = holders.put(key, node.name());
            if (before != null) violations.add(key + " is with " + before + " and " + node.name());
        }));
        ring.onRevoked(keys -> KEYS.stream().filter(keys).forEach(key -> holders.remove(key, node.name())));
        return ring;
    }

    private void awaitStable(Duration limit) {
        for (long waited = 0; waited < limit.toMillis() && !isStable(); waited += 100)
            cluster.runFor(Duration.ofMillis(100));
        assertThat(isStable()).isTrue();
        assertThat(violations).isEmpty();
        assertThat(holders).hasSameSizeAs(KEYS);
    }

    private boolean isStable() {
        return cluster.nodes().stream()
                .map(rings::on)
                .allMatch(ring -> ring.isStable() && ring.size().orElse(0) == cluster.size());
    }

    private long ringBytes(int member) {
        return ((NodeMachine) cluster.host(member).machine()).sentBytes().get("ring");
    }

    @Test
    @Tag("slow")
    void aMemberThatEntersDoesNotWriteToEveryOther() {
        awaitStable(Duration.ofSeconds(3));
        cluster.add();
        awaitStable(Duration.ofSeconds(1));
        assertThat(ringBytes(MEMBERS))
                .as("less than a claim of 30 bytes to half of them")
                .isLessThan(15 * MEMBERS);
    }

    @Test
    @Tag("slow")
    void noKeyHasTwoOwnersWhileMembersEnterRestartAndChangeWeightUnderLoss() {
        awaitStable(Duration.ofSeconds(3));
        cluster.loss(0.05);
        for (int round = 0; round < 12; round++) {
            int member = cluster.random().nextInt(MEMBERS);
            if (round % 4 == 0) cluster.add();
            else if (round % 4 == 1) cluster.restart(member);
            else
                for (String weight : List.of("20", "1", "20")) {
                    cluster.node(member).setTags(Map.of("weight", weight)).join();
                    cluster.runFor(Duration.ofMillis(cluster.random().nextInt(300)));
                }
        }
        awaitStable(Duration.ofSeconds(10));
    }

    @Test
    @Tag("slow")
    void aSlowListenerDelaysOnlyItsOwnKeys() {
        awaitStable(Duration.ofSeconds(3));
        CompletableFuture<Void> released = cluster.node(5).newFuture();
        rings.on(cluster.node(5)).onRevoked(keys -> released.join());
        cluster.node(6).setTags(Map.of("weight", "100")).join();
        cluster.runFor(Duration.ofSeconds(3));

        Ring heavy = rings.on(cluster.node(6));
        assertThat(KEYS.stream().filter(heavy::owns).count()).isGreaterThan(KEYS.size() / 3);
        assertThat(heavy.isStable()).isFalse();
        released.complete(null);
        awaitStable(Duration.ofSeconds(5));
    }

    @Test
    @Tag("slow")
    void aFailureCostsNoMessage() {
        awaitStable(Duration.ofSeconds(3));
        long before = ringBytes(5);
        cluster.crash(6);
        holders.values().removeIf("node-6"::equals);
        cluster.eventually("its keys have moved", Duration.ofSeconds(30), () -> holders.size() == KEYS.size());
        cluster.runFor(Duration.ofSeconds(1));
        assertThat(ringBytes(5)).isEqualTo(before);
        assertThat(violations).isEmpty();
    }
}
