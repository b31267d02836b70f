package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.Ring;
import dev.grapevine.membership.MembershipEvent.Kind;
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
            cluster.node(i).ring("r").onGain(keys -> {
                if (keys.test(key)) story.add("gained");
            });
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    void aNodeThatLeavesHandsOverFirst(SimulatedCluster cluster) {
        String key = keyOfFirstNode(cluster);
        noteGains(cluster, key);
        cluster.node(0).ring("r").onLoss(keys -> {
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
        cluster.node(0).onCall("r", call -> {
            cluster.runFor(Duration.ofSeconds(5));
            story.add("handled");
        });
        var answer = cluster.node(1).askOwner("r", key, "");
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

    /** The member's join is overtaken by its own refutation. */
    @Test
    void aMemberThatWasCutOffForHoursHasNotRestarted() {
        try (SimulatedCluster cluster = SimulatedCluster.of(3, 1)) {
            cluster.settings(i -> Grapevine.named("node-" + i).key(new byte[32]));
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
