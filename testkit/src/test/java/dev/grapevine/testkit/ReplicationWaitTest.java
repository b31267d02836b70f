package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.ClusterTimeoutException;
import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.ReplicatedState;
import dev.grapevine.WriteResult;
import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.sim.IpStack;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Tag;

/** Every wait ends, with a result or with the names of the members that it lacked. */
class ReplicationWaitTest {
    private static WriteResult write(SimulatedCluster cluster) {
        return cluster.node(0)
                .state()
                .lwwMap("config", Codec.STRING)
                .put("mode", "blue")
                .join();
    }

    private static void assertTimesOut(CompletableFuture<?> wait, String... missing) {
        assertThatThrownBy(wait::join).cause().isInstanceOfSatisfying(ClusterTimeoutException.class, timeout -> {
            assertThat(timeout.missing()).containsExactly(missing);
            assertThat(timeout).hasMessageContainingAll(missing);
        });
    }

    @GrapevineTest(nodes = 5, seeds = 1)
    void aMinorityThatRestartsWithItsDisksHasNoQuorum(SimulatedCluster cluster) {
        cluster.simulateDisks();
        cluster.settings(i -> Grapevine.builder("node-" + i).dataDirectory(Path.of("node-" + i)));
        cluster.runFor(Duration.ofSeconds(15));
        Fault partition = cluster.partition(0, 1);
        for (int i = 0; i < 2; i++) cluster.crash(i);
        cluster.runFor(Duration.ofSeconds(1));
        for (int i = 0; i < 2; i++) cluster.start(i);

        WriteResult write = write(cluster);
        assertTimesOut(write.replicatedToQuorum(Duration.ofSeconds(5)), "node-2", "node-3", "node-4");

        partition.heal();
        assertThat(write.replicatedToQuorum(Duration.ofMinutes(1)).join().count())
                .isGreaterThanOrEqualTo(3);
    }

    /** When a partition heals, a node may meet the third of five well before it hears of the other two. */
    @GrapevineTest(nodes = 5, seeds = 1)
    void aRestartedNodeThatHasJustMetAMajorityStillCountsTheOthers(SimulatedCluster cluster) {
        cluster.simulateDisks();
        cluster.settings(i -> Grapevine.builder("node-" + i).dataDirectory(Path.of("node-" + i)));
        cluster.runFor(Duration.ofSeconds(15));
        for (int i = 0; i < 5; i++) cluster.crash(i);
        for (int i = 0; i < 3; i++) cluster.start(i);
        cluster.runUntil(() -> cluster.node(0).liveMembers() == 3, Duration.ofSeconds(10));
        cluster.crash(2);

        WriteResult write = write(cluster);
        assertTimesOut(write.replicatedToQuorum(Duration.ofSeconds(30)), "node-2", "node-3", "node-4");
        // By then the three count as the cluster.
        assertThat(write.replicatedToQuorum(Duration.ofMinutes(1)).join().count())
                .isEqualTo(2);
    }

    /** A StatefulSet starts its next pod only when the last one is ready, and that may write first. */
    @GrapevineTest(nodes = 3, seeds = 1)
    void theFirstNodeToRestartCanWaitForAllButNotForAQuorum(SimulatedCluster cluster) {
        cluster.simulateDisks();
        cluster.settings(i -> Grapevine.builder("node-" + i).dataDirectory(Path.of("node-" + i)));
        cluster.runFor(Duration.ofSeconds(15));
        for (int i = 0; i < 3; i++) cluster.crash(i);
        cluster.start(0);

        WriteResult write = write(cluster);
        assertThat(write.replicatedToAll().join().members()).containsExactly("node-0");
        assertThatThrownBy(write.replicatedToQuorum()::join).hasCauseInstanceOf(ClusterTimeoutException.class);
    }

    /** A client retries a removal on another node, which has the first one already. */
    @GrapevineTest(nodes = 3, seeds = 2)
    void aRepeatedRemovalIsReplicatedOnlyOnceEveryMemberHasIt(SimulatedCluster cluster) {
        cluster.awaitJoined();
        ReplicatedState first = cluster.node(0).state();
        ReplicatedState second = cluster.node(1).state();
        first.set("tokens", Codec.STRING).add("t").join().replicatedToAll().join();
        cluster.partition(2);
        first.set("tokens", Codec.STRING).remove("t").join().replicatedTo(2).join();

        WriteResult removal = second.set("tokens", Codec.STRING).remove("t").join();
        assertTimesOut(removal.replicatedToAll(Duration.ofMillis(100)), "node-2");
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void aRetriedClearIsReplicatedOnlyOnceEveryMemberHasTheFirst(SimulatedCluster cluster) {
        cluster.awaitJoined();
        var tokens = cluster.node(0).state().set("tokens", Codec.STRING);
        tokens.add("t").join().replicatedToAll().join();
        Fault partition = cluster.partition(2);
        assertTimesOut(tokens.clear().join().replicatedToAll(Duration.ofMillis(100)), "node-2");
        assertTimesOut(tokens.clear().join().replicatedToAll(Duration.ofMillis(100)), "node-2");

        partition.heal();
        tokens.clear().join().replicatedToAll().join();
        assertThat(cluster.node(2).state().set("tokens", Codec.STRING).contains("t"))
                .isFalse();
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void podsThatReturnAtTheirAddressUnderNewNamesBlockNoWait(SimulatedCluster cluster) {
        int[] starts = {0};
        cluster.settings(i -> Grapevine.builder("pod-" + starts[0]++));
        for (int kills = 0; kills < 5; kills++) {
            cluster.runFor(Duration.ofSeconds(20));
            cluster.crash(1 + kills % 2);
            cluster.runFor(Duration.ofSeconds(10));
            cluster.start(1 + kills % 2).initialSync().join();
            assertThat(write(cluster).replicatedToAll().join().count()).isEqualTo(3);
            write(cluster).replicatedToQuorum().join();
        }
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void podsThatReturnAtNewAddressesBlockOnlyAQuorumUntilTheOldOnesAreRemoved(SimulatedCluster cluster) {
        for (int killed = 1; killed <= 4; killed++) {
            cluster.crash(killed);
            cluster.add().initialSync().join();
            cluster.runFor(Duration.ofSeconds(10));
        }
        assertThat(write(cluster).replicatedToAll().join().count()).isEqualTo(3);
        assertTimesOut(write(cluster).replicatedToQuorum(), "node-1", "node-2", "node-3", "node-4");
        for (int killed = 1; killed <= 4; killed++) cluster.node(0).forceLeave("node-" + killed);
        write(cluster).replicatedToQuorum().join();
    }

    @GrapevineTest(nodes = 5, seeds = 1)
    void membersThatWereReplacedDuringAPauseBlockNoWait(SimulatedCluster cluster) {
        Grapevine node = cluster.node(0);
        cluster.pause(0);
        for (int i = 0; i < 2; i++) cluster.add().initialSync().join();
        cluster.runFor(Duration.ofSeconds(30));
        // Only now, or it might hear of their failure together with their successors.
        for (int i = 1; i < 5; i++) cluster.powerOff(i);
        cluster.resume(0);
        cluster.eventually("it lists old and new members", Duration.ofSeconds(10), () -> node.liveMembers() > 5);
        cluster.awaitJoined();

        assertThat(write(cluster).replicatedToAll().join().count()).isEqualTo(3);
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aWaitFollowsAMemberToItsNewAddress(SimulatedCluster cluster) {
        write(cluster).replicatedToAll().join();
        Address moved = IpStack.IPV4.addresses(9).getFirst();
        List<MemberChanged.Kind> changes = new ArrayList<>();
        cluster.node(0).onMember(change -> changes.add(change.kind()));
        cluster.simulation().move(cluster.host(1), moved);
        cluster.node(1).setAdvertised(moved).join();
        cluster.runFor(Duration.ofSeconds(2));
        assertThat(cluster.node(0).member("node-1").map(Member::address)).contains(moved);
        assertThat(changes).as("the live members stay the same").doesNotContain(MemberChanged.Kind.FAILED);

        assertThat(write(cluster).replicatedToAll().join().count()).isEqualTo(2);
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aTimeoutNamesAMemberThatIsGoneByThen(SimulatedCluster cluster) {
        cluster.crash(1);
        CompletableFuture<?> wait = write(cluster).replicatedTo(2);
        cluster.awaitJoined();
        cluster.node(0).forceLeave("node-1").join();
        assertThat(wait).isNotDone();

        assertTimesOut(wait, "node-1");
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aWriteCanBeAwaitedWhileAnEarlierOneIsBeingReplacedByALargeValue(SimulatedCluster cluster) {
        write(cluster).replicatedToAll().join();
        cluster.simulation().bandwidth(cluster.host(1), 100_000);
        LwwMap<String> map = cluster.node(0).state().lwwMap("config", Codec.STRING);
        cluster.node(1).state().lwwMap("config", Codec.STRING).put("mode", "x".repeat(200_000));
        cluster.runFor(Duration.ofMillis(500));
        assertThat(map.get("mode")).as("the large value is on its way").contains("blue");

        assertThat(map.put("other", "v").join().replicatedToAll().join().count())
                .isEqualTo(2);
    }

    @GrapevineTest(nodes = 5, seeds = 2)
    void aMinorityPartitionTimesOutAfterThirtySeconds(SimulatedCluster cluster) {
        cluster.partition(0, 1);
        cluster.runFor(Duration.ofMinutes(2));
        WriteResult write = write(cluster);
        Duration start = cluster.now();
        assertTimesOut(write.replicatedToAll(), "node-2", "node-3", "node-4");
        assertThat(cluster.now().minus(start)).isEqualTo(Duration.ofSeconds(30));
        assertTimesOut(write.replicatedToQuorum(Duration.ofSeconds(2)), "node-2", "node-3", "node-4");
        assertThatThrownBy(() -> cluster.node(0).awaitMembers(5))
                .hasMessageEndingWith("missing: node-2, node-3, node-4");
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    @Tag("slow")
    void aSlowMemberIsNamedAndBlocksOnlyTheWaitsThatNeedIt(SimulatedCluster cluster) {
        SlowState.limit(cluster);
        for (int i = 0; i < 15; i++)
            cluster.node(0)
                    .state()
                    .lwwMap("m", Codec.BYTES)
                    .put("large" + i, new byte[1_000_000])
                    .join()
                    .replicatedToAll(Duration.ofMinutes(2))
                    .join();
        cluster.add().awaitMembers(4);
        cluster.awaitJoined();
        assertTimesOut(write(cluster).replicatedToAll(Duration.ofSeconds(2)), "node-3");
        for (int i = 0; i < 12; i++)
            write(cluster).replicatedTo(2, Duration.ofSeconds(3)).join();
    }

    @GrapevineTest(nodes = 6, seeds = 2)
    void aClusterThatShrinksOneCrashAtATimeStillReplicatesToAll(SimulatedCluster cluster) {
        for (int i = 0; i < 4; i++) {
            cluster.crash(i);
            cluster.runFor(Duration.ofSeconds(30));
        }
        cluster.node(4)
                .state()
                .lwwMap("m", Codec.STRING)
                .put("k", "v")
                .join()
                .replicatedToAll()
                .join();
    }

    @GrapevineTest(nodes = 2, seeds = 2)
    void convergenceDoesNotCountANewMemberThatLacksOlderWrites(SimulatedCluster cluster) {
        SlowState.limit(cluster);
        for (int i = 0; i < 10; i++)
            cluster.node(0)
                    .state()
                    .lwwMap("m", Codec.BYTES)
                    .put("k" + i, new byte[500_000])
                    .join()
                    .replicatedToAll()
                    .join();
        Grapevine newcomer = cluster.add();
        cluster.runFor(Duration.ofSeconds(1));
        assertThat(newcomer.state().lwwMap("m", Codec.BYTES).keys()).hasSizeLessThan(10);
        assertThat(cluster.node(0).state().status().convergence().upToDate()).isLessThan(3);
        cluster.eventually(
                "all have it",
                Duration.ofSeconds(20),
                () -> cluster.node(0).state().status().convergence().upToDate() == 3);
    }

    private static long stateBytes(SimulatedCluster cluster, Runnable operation) {
        LongSupplier sent = () -> cluster.nodes().stream()
                .mapToLong(node -> node.metrics().getOrDefault("sent_bytes_state", 0L))
                .sum();
        for (int i = 0; i < 100; i++) operation.run();
        long before = sent.getAsLong();
        for (int i = 0; i < 100; i++) {
            operation.run();
            cluster.runFor(Duration.ofMillis(2));
        }
        return sent.getAsLong() - before;
    }

    /** The writer and its four followers need two more for a quorum of twelve, and seven more for all. */
    @GrapevineTest(nodes = 12, seeds = 2)
    @Tag("slow")
    void aStreamOfQuorumWaitsAsksOnlyTheMembersThatItNeeds(SimulatedCluster cluster) {
        long withoutAsking =
                stateBytes(cluster, () -> write(cluster).replicatedTo(2).join());
        long forAll = stateBytes(cluster, () -> write(cluster).replicatedToAll().join()) - withoutAsking;
        long forQuorum =
                stateBytes(cluster, () -> write(cluster).replicatedToQuorum().join()) - withoutAsking;
        assertThat(forQuorum).isLessThan(forAll / 2);
    }

    @GrapevineTest(nodes = 12, seeds = 2)
    @Tag("slow")
    void aStreamOfQuorumWaitsDoesNotDependOnAnyOneMember(SimulatedCluster cluster) {
        for (int paused = 1; paused < cluster.size(); paused++) {
            for (int i = 0; i < 60; i++) write(cluster).replicatedToQuorum().join();
            cluster.pause(paused);
            for (int i = 0; i < 10; i++)
                write(cluster).replicatedToQuorum(Duration.ofSeconds(3)).join();
            cluster.resume(paused);
        }
    }
}
