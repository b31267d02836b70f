package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.Ring;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.Status;
import dev.grapevine.membership.Tags;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Keys change hands in order, whatever the application does meanwhile. */
class HandOverTest {
    private final List<String> story = new ArrayList<>();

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

    private void noteGains(SimulatedCluster cluster, String key) {
        for (int i = 1; i < 3; i++)
            cluster.node(i).ring("r").onAssigned(keys -> {
                if (keys.test(key)) story.add("gained");
            });
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    void aNodeThatLeavesHandsOverFirst(SimulatedCluster cluster) {
        String key = keyOfFirstNode(cluster);
        noteGains(cluster, key);
        cluster.node(0).ring("r").onRevoked(keys -> {
            cluster.runFor(Duration.ofSeconds(5));
            story.add("released");
        });
        cluster.node(0).leave().join();
        cluster.runFor(Duration.ofSeconds(5));
        assertThat(story).containsExactly("released", "gained");
        assertThat(cluster.node(0).ring("r").owns(key)).isFalse();
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    void aNodeWhoseTagsHaveNoRoomForAWeightHandsOverToo(SimulatedCluster cluster) {
        cluster.node(0).setTags(Map.of("long", "x".repeat(Tags.MAX_BYTES - 10))).join();
        aNodeThatLeavesHandsOverFirst(cluster);
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    void theNextOwnerWaitsForACallThatRuns(SimulatedCluster cluster) {
        String key = keyOfFirstNode(cluster);
        noteGains(cluster, key);
        cluster.node(0).rpc().onRequest("r", call -> {
            cluster.runFor(Duration.ofSeconds(5));
            story.add("handled");
        });
        var answer = cluster.node(1).rpc().requestOwner("r", key, "");
        cluster.runFor(Duration.ofSeconds(1));
        cluster.node(0).close();
        cluster.runFor(Duration.ofSeconds(5));
        assertThat(story).containsExactly("handled", "gained");
        assertThat(answer.join().member()).isEqualTo("node-0");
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
        noteGains(cluster, key);
        cluster.node(0).rpc().onRequest("r", call -> {
            cluster.node(0).close();
            cluster.runFor(Duration.ofSeconds(3));
            story.add("handled");
        });
        assertThat(cluster.node(1).rpc().requestOwner("r", key, "").join().member())
                .isEqualTo("node-0");
        cluster.runFor(Duration.ofSeconds(5));
        assertThat(story).containsExactly("handled", "gained");
        assertThat(cluster.node(1).member("node-0").orElseThrow().status()).isEqualTo(Status.LEFT);
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void aListenerMayCloseItsNode(SimulatedCluster cluster) {
        keyOfFirstNode(cluster);
        cluster.node(0).ring("r").onRevoked(keys -> cluster.node(0).close());
        cluster.add();
        cluster.runFor(Duration.ofSeconds(10));
        assertThat(cluster.node(1).member("node-0").orElseThrow().status()).isEqualTo(Status.LEFT);
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void aSecondCloseWaitsForTheHandOver(SimulatedCluster cluster) {
        beginSlowClose(cluster);
        cluster.node(0).close();
        assertThat(story).containsExactly("released");
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void aKillDoesNotWaitForTheHandOver(SimulatedCluster cluster) {
        beginSlowClose(cluster);
        cluster.node(0).kill();
        cluster.runFor(Duration.ofSeconds(20));
        assertThat(cluster.node(1).member("node-0").orElseThrow().status()).isEqualTo(Status.FAILED);
    }

    private void beginSlowClose(SimulatedCluster cluster) {
        keyOfFirstNode(cluster);
        cluster.node(0).ring("r").onRevoked(keys -> {
            cluster.runFor(Duration.ofSeconds(30));
            story.add("released");
        });
        cluster.after(Duration.ZERO, cluster.node(0)::close);
        cluster.runFor(Duration.ofSeconds(1));
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void aNodeThatHasStoppedOwnsNothing(SimulatedCluster cluster) {
        String key = keyOfFirstNode(cluster);
        Ring ring = cluster.node(0).ring("r");
        ring.onRevoked(keys -> story.add("lost " + keys.test(key)));
        cluster.node(0).kill();
        assertThat(ring.owns(key)).isFalse();
        assertThat(ring.isStable()).isFalse();
        cluster.runFor(Duration.ofSeconds(1));
        assertThat(story).containsExactly("lost true");
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void aRingIsNotSettledWhileAnotherMemberHasAnotherView(SimulatedCluster cluster) {
        keyOfFirstNode(cluster);
        assertThat(cluster.node(0).ring("r").isStable()).isTrue();
        long life = cluster.node(1).member("node-1").orElseThrow().generation();
        cluster.node(1).state().nodeState().put("ring/", life + " abc released uses");
        cluster.eventually(
                "it doubts",
                Duration.ofSeconds(2),
                () -> !cluster.node(0).ring("r").isStable());
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void keysMoveWhileWritesWaitForTheirTurn(SimulatedCluster cluster) {
        String key = keyOfFirstNode(cluster);
        noteGains(cluster, key);
        for (int i = 0; i < 9_000; i++) cluster.node(1).state().lwwMap("load").put("key-" + i, new byte[1_000]);
        cluster.runFor(Duration.ofSeconds(1));
        cluster.node(0).close();
        cluster.eventually("the key has its next owner", Duration.ofSeconds(30), () -> !story.isEmpty());
    }

    /** The member's join is overtaken by its own refutation. */
    @Test
    void aMemberThatWasCutOffForHoursHasNotRestarted() {
        try (SimulatedCluster cluster = SimulatedCluster.of(3, 1)) {
            cluster.settings(i -> Grapevine.builder("node-" + i).encryptionKey(new byte[32]));
            cluster.awaitJoined();
            Fault cut = cluster.partition(2);
            cluster.runFor(Duration.ofHours(13));
            List<Kind> seen = new ArrayList<>();
            cluster.node(0).onMember(change -> seen.add(change.kind()));
            cut.heal();
            cluster.runFor(Duration.ofMinutes(2));
            assertThat(seen).contains(Kind.RETURNED).doesNotContain(Kind.RESTARTED);
        }
    }
}
