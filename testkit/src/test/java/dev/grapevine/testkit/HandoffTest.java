package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.Ring;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Ring hand-off stays ordered, whatever the application does meanwhile. */
class HandoffTest {
    private final List<String> events = new ArrayList<>();

    private static String keyOfFirstNode(SimulatedCluster cluster) {
        for (Grapevine node : cluster.nodes()) node.ring("r").quorum(3);
        cluster.runFor(Duration.ofSeconds(5));
        Ring ring = cluster.node(0).ring("r");
        return IntStream.range(0, 100)
                .mapToObj(i -> "key-" + i)
                .filter(ring::owns)
                .findFirst()
                .orElseThrow();
    }

    private void recordAssignments(SimulatedCluster cluster, String key) {
        for (int i = 1; i < 3; i++)
            cluster.node(i).ring("r").onAssigned(keys -> {
                if (keys.test(key)) events.add("assigned");
            });
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    void aLeavingNodeHandsOffFirst(SimulatedCluster cluster) {
        String key = keyOfFirstNode(cluster);
        recordAssignments(cluster, key);
        cluster.node(0).ring("r").onRevoked(keys -> {
            cluster.runFor(Duration.ofSeconds(5));
            events.add("released");
        });
        cluster.node(0).leave().join();
        cluster.runFor(Duration.ofSeconds(5));
        assertThat(events).containsExactly("released", "assigned");
        assertThat(cluster.node(0).ring("r").owns(key)).isFalse();
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    void theNextOwnerWaitsForARunningRequest(SimulatedCluster cluster) {
        String key = keyOfFirstNode(cluster);
        recordAssignments(cluster, key);
        cluster.node(0).rpc().onRequest("r", request -> {
            cluster.runFor(Duration.ofSeconds(5));
            events.add("handled");
        });
        var response = cluster.node(1).rpc().requestOwner("r", key, "");
        cluster.runFor(Duration.ofSeconds(1));
        cluster.node(0).close();
        cluster.runFor(Duration.ofSeconds(5));
        assertThat(events).containsExactly("handled", "assigned");
        assertThat(response.join().member()).isEqualTo("node-0");
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    void aListenerThatBlocksKeepsNoKeyOutsideTheQuorum(SimulatedCluster cluster) {
        String key = keyOfFirstNode(cluster);
        cluster.node(0).onRumor(rumor -> cluster.runFor(Duration.ofMinutes(5)));
        cluster.node(0).gossip("wait");
        cluster.runFor(Duration.ofSeconds(1));
        cluster.crash(1);
        cluster.crash(2);
        cluster.runFor(Duration.ofSeconds(60));
        assertThat(cluster.node(0).ring("r").owns(key)).isFalse();
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void aHandlerMayCloseItsNode(SimulatedCluster cluster) {
        String key = keyOfFirstNode(cluster);
        recordAssignments(cluster, key);
        cluster.node(0).rpc().onRequest("r", request -> {
            cluster.node(0).close();
            cluster.runFor(Duration.ofSeconds(3));
            events.add("handled");
        });
        assertThat(cluster.node(1).rpc().requestOwner("r", key, "").join().member())
                .isEqualTo("node-0");
        cluster.runFor(Duration.ofSeconds(5));
        assertThat(events).containsExactly("handled", "assigned");
        assertThat(cluster.node(1).member("node-0").orElseThrow().status()).isEqualTo(Status.LEFT);
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void aListenerMayCloseItsNode(SimulatedCluster cluster) {
        keyOfFirstNode(cluster);
        cluster.node(0).ring("r").onRevoked(keys -> cluster.node(0).close());
        cluster.add().ring("r").quorum(3);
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
        cluster.node(0).ring("r").onRevoked(keys -> {
            cluster.runFor(Duration.ofSeconds(30));
            events.add("released");
        });
        cluster.after(Duration.ZERO, cluster.node(0)::close);
        cluster.runFor(Duration.ofSeconds(1));
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void aNodeThatHasStoppedOwnsNothing(SimulatedCluster cluster) {
        String key = keyOfFirstNode(cluster);
        Ring ring = cluster.node(0).ring("r");
        ring.onRevoked(keys -> events.add("lost " + keys.test(key)));
        cluster.node(0).kill();
        assertThat(ring.owns(key)).isFalse();
        assertThat(ring.isStable()).isFalse();
        cluster.runFor(Duration.ofSeconds(1));
        assertThat(events).containsExactly("lost true");
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void keysMoveDespiteAWriteBacklog(SimulatedCluster cluster) {
        String key = keyOfFirstNode(cluster);
        recordAssignments(cluster, key);
        for (int i = 0; i < 9_000; i++) cluster.node(1).state().lwwMap("load").put("key-" + i, new byte[1_000]);
        cluster.runFor(Duration.ofSeconds(1));
        cluster.node(0).close();
        cluster.eventually("the key has its next owner", Duration.ofSeconds(1), () -> !events.isEmpty());
    }

    /** The member's refutation overtakes its join. */
    @Test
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
