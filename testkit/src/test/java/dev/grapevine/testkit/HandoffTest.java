package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.Ring;
import dev.grapevine.RingOptions;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Ring hand-off stays ordered, whatever the application does meanwhile. */
class HandoffTest {
    private final List<String> events = new ArrayList<>();

    private static Ring ring(Grapevine node) {
        return node.ring("r", RingOptions.exclusive(3));
    }

    private static String keyOfFirstNode(SimulatedCluster cluster) {
        for (Grapevine node : cluster.nodes()) ring(node);
        cluster.runFor(Duration.ofSeconds(5));
        Ring ring = ring(cluster.node(0));
        return IntStream.range(0, 100)
                .mapToObj(i -> "key-" + i)
                .filter(ring::owns)
                .findFirst()
                .orElseThrow();
    }

    private void recordAssignments(SimulatedCluster cluster, String key) {
        for (int i = 1; i < 3; i++)
            ring(cluster.node(i)).onAssigned(keys -> {
                if (keys.test(key)) events.add("assigned");
            });
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    void aLeavingNodeHandsOffFirst(SimulatedCluster cluster) {
        String key = keyOfFirstNode(cluster);
        recordAssignments(cluster, key);
        ring(cluster.node(0)).onRevoked(keys -> {
            cluster.runFor(Duration.ofSeconds(5));
            events.add("released");
        });
        cluster.node(0).leave().join();
        cluster.runFor(Duration.ofSeconds(5));
        assertThat(events).containsExactly("released", "assigned");
        assertThat(ring(cluster.node(0)).owns(key)).isFalse();
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    void theNextOwnerWaitsForARunningRequest(SimulatedCluster cluster) {
        String key = keyOfFirstNode(cluster);
        recordAssignments(cluster, key);
        cluster.node(0).rpc().method("r", Codec.STRING, Codec.STRING).onRequest(request -> {
            cluster.runFor(Duration.ofSeconds(5));
            events.add("handled");
            request.respond("");
        });
        var response =
                cluster.node(1).rpc().method("r", Codec.STRING, Codec.STRING).requestOwner(key, "");
        cluster.runFor(Duration.ofSeconds(1));
        cluster.node(0).close();
        cluster.runFor(Duration.ofSeconds(5));
        assertThat(events).containsExactly("handled", "assigned");
        assertThat(response.join().member()).isEqualTo("node-0");
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    void aListenerThatBlocksKeepsNoKeyOutsideTheQuorum(SimulatedCluster cluster) {
        String key = keyOfFirstNode(cluster);
        cluster.node(0).onRumor(Codec.BYTES, rumor -> cluster.runFor(Duration.ofMinutes(5)));
        cluster.node(0).gossip(Codec.STRING, "wait");
        cluster.runFor(Duration.ofSeconds(1));
        cluster.crash(1);
        cluster.crash(2);
        cluster.runFor(Duration.ofSeconds(60));
        assertThat(ring(cluster.node(0)).owns(key)).isFalse();
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void aHandlerMayCloseItsNode(SimulatedCluster cluster) {
        String key = keyOfFirstNode(cluster);
        recordAssignments(cluster, key);
        cluster.node(0).rpc().method("r", Codec.STRING, Codec.STRING).onRequest(request -> {
            cluster.node(0).close();
            cluster.runFor(Duration.ofSeconds(3));
            events.add("handled");
            request.respond("");
        });
        assertThat(cluster.node(1)
                        .rpc()
                        .method("r", Codec.STRING, Codec.STRING)
                        .requestOwner(key, "")
                        .join()
                        .member())
                .isEqualTo("node-0");
        cluster.runFor(Duration.ofSeconds(5));
        assertThat(events).containsExactly("handled", "assigned");
        assertThat(cluster.node(1).member("node-0").orElseThrow().status()).isEqualTo(Status.LEFT);
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void aListenerMayCloseItsNode(SimulatedCluster cluster) {
        keyOfFirstNode(cluster);
        ring(cluster.node(0)).onRevoked(keys -> cluster.node(0).close());
        ring(cluster.add());
        cluster.runFor(Duration.ofSeconds(10));
        assertThat(cluster.node(1).member("node-0").orElseThrow().status()).isEqualTo(Status.LEFT);
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void aSecondCloseWaitsForTheHandoff(SimulatedCluster cluster) {
        beginSlowClose(cluster);
        cluster.node(0).close();
        assertThat(events).containsExactly("released");
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void aKillDoesNotWaitForTheHandoff(SimulatedCluster cluster) {
        beginSlowClose(cluster);
        cluster.node(0).kill();
        cluster.runFor(Duration.ofSeconds(20));
        assertThat(cluster.node(1).member("node-0").orElseThrow().status()).isEqualTo(Status.FAILED);
    }

    private void beginSlowClose(SimulatedCluster cluster) {
        keyOfFirstNode(cluster);
        ring(cluster.node(0)).onRevoked(keys -> {
            cluster.runFor(Duration.ofSeconds(30));
            events.add("released");
        });
        cluster.after(Duration.ZERO, cluster.node(0)::close);
        cluster.runFor(Duration.ofSeconds(1));
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void aNodeThatHasStoppedOwnsNothing(SimulatedCluster cluster) {
        String key = keyOfFirstNode(cluster);
        Ring ring = ring(cluster.node(0));
        ring.onRevoked(keys -> events.add("lost " + keys.test(key)));
        cluster.node(0).kill();
        assertThat(ring.owns(key)).isFalse();
        assertThat(ring.isStable()).isFalse();
        cluster.runFor(Duration.ofSeconds(1));
        assertThat(events).containsExactly("lost true");
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    @Tag("slow")
    void keysMoveDespiteAWriteBacklog(SimulatedCluster cluster) {
        String key = keyOfFirstNode(cluster);
        recordAssignments(cluster, key);
        for (int i = 0; i < 9_000; i++)
            cluster.node(1).state().lwwMap("load", Codec.BYTES).put("key-" + i, new byte[1_000]);
        cluster.runFor(Duration.ofSeconds(1));
        cluster.node(0).close();
        cluster.eventually("the key has its next owner", Duration.ofSeconds(1), () -> !events.isEmpty());
    }

    /** The member's refutation overtakes its join. */
    @Test
    @Tag("slow")
    void aMemberThatWasCutOffForHoursHasNotRestarted() {
        try (SimulatedCluster cluster = SimulatedCluster.of(3, 1)) {
            cluster.settings(i -> Grapevine.builder("node-" + i).encryptionKey(new byte[32]));
            cluster.awaitJoined();
            Fault partition = cluster.partition(2);
            cluster.runFor(Duration.ofHours(13));
            List<Kind> seen = new ArrayList<>();
            cluster.node(0).onMember(change -> seen.add(change.kind()));
            partition.heal();
            cluster.runFor(Duration.ofMinutes(2));
            assertThat(seen).contains(Kind.RETURNED).doesNotContain(Kind.RESTARTED);
        }
    }
}
