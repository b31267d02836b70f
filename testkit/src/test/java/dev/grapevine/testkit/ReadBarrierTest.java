package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.core.Address;
import dev.grapevine.runtime.ExtensionHost;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

class ReadBarrierTest {
    private static LwwMap<String> map(SimulatedCluster cluster, int index) {
        return cluster.node(index).state().lwwMap("m", Codec.STRING);
    }

    private static String read(SimulatedCluster cluster, int index) {
        ExtensionHost.of(cluster.node(index)).readBarrier(Duration.ofSeconds(3)).join();
        return map(cluster, index).get("k").orElse("");
    }

    @GrapevineTest(nodes = 7, seeds = 3)
    void aReadSeesAWriteThatAnotherMemberHasJustAccepted(SimulatedCluster cluster) {
        for (int i = 0; i < 50; i++) {
            map(cluster, i % 7).put("k", "v" + i).join();
            assertThat(read(cluster, (i + 1) % 7)).isEqualTo("v" + i);
        }
    }

    @GrapevineTest(nodes = 5, seeds = 5)
    @Tag("slow")
    void aMinorityNeverReadsAnOldValue(SimulatedCluster cluster) {
        map(cluster, 4).put("k", "old").join().replicatedToAll().join();
        Fault partition = cluster.partition(0, 1);
        map(cluster, 4).put("k", "new").join();
        assertThat(read(cluster, 2)).isEqualTo("new");
        for (int i = 0; i < 10; i++)
            assertThatThrownBy(() -> read(cluster, 0)).hasMessageContaining("only 2 of 5 members");

        partition.heal();
        ExtensionHost.of(cluster.node(0)).readBarrier(Duration.ofMinutes(1)).join();
        assertThat(map(cluster, 0).get("k")).contains("new");
    }

    @GrapevineTest(nodes = 5, seeds = 2)
    void aMinorityCatchesUpWithThoseThatRespond(SimulatedCluster cluster) {
        cluster.partition(0, 1);
        for (int i = 0; i < 20; i++) { // before and after the others are declared failed
            map(cluster, 1).put("k", "v" + i).join();
            ExtensionHost.of(cluster.node(0)).catchUp(Duration.ofSeconds(3)).join();
            assertThat(map(cluster, 0).get("k")).contains("v" + i);
            cluster.runFor(Duration.ofSeconds(2));
        }
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void aNodeThatWaitsForStateStillReachesTheMajority(SimulatedCluster cluster) {
        cluster.settings(i -> Grapevine.builder("node-" + i).stateBytesPerSecond(1_024));
        cluster.awaitJoined();
        for (int i = 0; i < 16; i++)
            map(cluster, 1).put("k" + i, "v".repeat(64 << 10)).join();
        ExtensionHost lagging = ExtensionHost.of(cluster.node(0));
        CompletableFuture<Void> barrier = lagging.readBarrier(Duration.ofSeconds(10));
        cluster.runFor(Duration.ofMillis(10));

        lagging.contactMajority(Duration.ofSeconds(1)).join();

        assertThat(barrier).isNotDone();
    }

    @GrapevineTest(nodes = 5, seeds = 2)
    void aPauseDoesNotUseUpTheTimeThatTheOthersHaveToRespond(SimulatedCluster cluster) {
        cluster.awaitJoined();
        ExtensionHost host = ExtensionHost.of(cluster.node(0));
        for (Duration pause : List.of(Duration.ofMillis(1_200), Duration.ofSeconds(30))) {
            Fault full = cluster.partition(0); // as when its socket's buffer overflows
            CompletableFuture<Void> contact = host.contactMajority(Duration.ofSeconds(1));
            CompletableFuture<Void> catchUp = host.catchUp(Duration.ofSeconds(5));
            cluster.runFor(Duration.ofMillis(10));
            cluster.pause(0);
            map(cluster, 1).put("k", pause.toString()).join();
            cluster.runFor(pause);
            full.heal();
            cluster.resume(0);

            catchUp.join();
            assertThat(map(cluster, 0).get("k")).contains(pause.toString());
            contact.join();
            cluster.runFor(Duration.ofMinutes(1));
        }
    }

    @GrapevineTest(nodes = 5, seeds = 1)
    void membersThatFailOneByOneDoNotCostTheMajorityForWrites(SimulatedCluster cluster) {
        for (int i = 4; i >= 2; i--) {
            cluster.powerOff(i);
            ExtensionHost.of(cluster.node(0))
                    .contactMajority(Duration.ofSeconds(3))
                    .join();
            cluster.runFor(Duration.ofMinutes(1));
        }
        cluster.powerOff(1);
        assertThatThrownBy(ExtensionHost.of(cluster.node(0)).contactMajority(Duration.ofSeconds(3))::join)
                .hasMessageContaining("only 1 of 5");
    }

    @GrapevineTest(nodes = 5, seeds = 2)
    @Tag("slow")
    void aMinorityThatRestartsDoesNotTakeItselfForTheCluster(SimulatedCluster cluster, @TempDir Path folder) {
        cluster.settings(i -> Grapevine.builder("node-" + i).dataDirectory(folder.resolve("node-" + i)));
        cluster.node(0).initialSync().join();
        cluster.runFor(Duration.ofMinutes(1));
        Fault partition = cluster.partition(0, 1);
        cluster.runFor(Duration.ofMinutes(2));
        for (int i = 0; i < 2; i++) cluster.crash(i);
        for (int i = 0; i < 2; i++) cluster.start(i);
        cluster.runFor(Duration.ofMinutes(1));
        assertThatThrownBy(() -> read(cluster, 0)).hasMessageContaining("since the start");
        assertThatThrownBy(ExtensionHost.of(cluster.node(1)).contactMajority(Duration.ofSeconds(3))::join)
                .hasMessageContaining("since the start");
        partition.heal();
        ExtensionHost.of(cluster.node(0)).readBarrier(Duration.ofMinutes(2)).join();
    }

    @GrapevineTest(nodes = 5, seeds = 1)
    void aRestartedNodeThatHasJustMetAMajorityStillCountsTheOthers(SimulatedCluster cluster) {
        cluster.simulateDisks();
        cluster.settings(i -> Grapevine.builder("node-" + i).dataDirectory(Path.of("node-" + i)));
        cluster.runFor(Duration.ofSeconds(15));
        for (int i = 0; i < 5; i++) cluster.crash(i);
        for (int i = 0; i < 3; i++) cluster.start(i);
        cluster.runUntil(() -> cluster.node(0).liveMembers() == 3, Duration.ofSeconds(10));
        cluster.crash(2);

        assertThatThrownBy(() -> read(cluster, 0)).hasMessageContainingAll("only 2 of 5", "node-3", "node-4");
        ExtensionHost.of(cluster.node(0)).readBarrier(Duration.ofMinutes(2)).join();
    }

    @GrapevineTest(nodes = 5, seeds = 1)
    void aMinorityKeepsAndNamesItsMissingPeersHoweverOftenItRestarts(SimulatedCluster cluster, @TempDir Path folder) {
        cluster.settings(i -> Grapevine.builder("node-" + i).dataDirectory(folder.resolve("node-" + i)));
        cluster.seedProvider(self -> List.of("10.0.0.1:7946"));
        cluster.runFor(Duration.ofMinutes(1));
        cluster.partition(0, 1);
        for (int restart = 0; restart < 3; restart++) {
            for (int i = 0; i < 2; i++) cluster.crash(i);
            for (int i = 0; i < 2; i++) cluster.start(i);
            cluster.runFor(Duration.ofMinutes(2));
            assertThat(cluster.node(0).liveMembers()).isEqualTo(2);
            assertThatThrownBy(() -> read(cluster, 0), "after restart %d", restart)
                    .hasMessageContaining("since the start");
        }
        assertThatThrownBy(() -> read(cluster, 0)).hasMessageContaining("grapevine force-leave node-2 node-3 node-4");

        cluster.node(0).forceLeave("node-2").join();
        cluster.runFor(Duration.ofSeconds(2));
        cluster.restart(0);
        cluster.runFor(Duration.ofSeconds(10));
        assertThatThrownBy(() -> read(cluster, 0)).hasMessageContaining("grapevine force-leave node-3 node-4");
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void theLastMemberHasTheMajorityAfterTheOthersHaveLeft(SimulatedCluster cluster, @TempDir Path folder) {
        cluster.settings(i -> Grapevine.builder("node-" + i).dataDirectory(folder.resolve("node-" + i)));
        map(cluster, 1).put("k", "v").join();
        for (int i = 1; i < 3; i++) cluster.node(i).close();
        assertThat(read(cluster, 0)).isEqualTo("v");
    }

    /** Lets the nodes run for a while with data directories, and with the first node as the only seed. */
    private static void runWithDisks(SimulatedCluster cluster, Path folder) {
        cluster.settings(i -> Grapevine.builder("node-" + i).dataDirectory(folder.resolve("node-" + i)));
        cluster.seedProvider(self -> List.of("10.0.0.1:7946"));
        cluster.runFor(Duration.ofSeconds(130));
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aNodeThatCrashesSoonAfterAScaleOutKnowsThatItIsAMinority(SimulatedCluster cluster, @TempDir Path folder) {
        runWithDisks(cluster, folder);
        cluster.add();
        cluster.add();
        cluster.awaitJoined();
        cluster.runFor(Duration.ofSeconds(2));

        cluster.partition(0);
        cluster.restart(0);
        cluster.runFor(Duration.ofMinutes(1));

        assertThatThrownBy(() -> read(cluster, 0)).hasMessageContaining("grapevine force-leave node-1 node-2");
    }

    @GrapevineTest(nodes = 300, seeds = 1)
    @Tag("slow")
    void aNodeOfALargeClusterRemembersAllItsPeers(SimulatedCluster cluster, @TempDir Path folder) {
        cluster.settings(
                i -> i == 0 ? Grapevine.builder("node-0").dataDirectory(folder) : Grapevine.builder("node-" + i));
        cluster.awaitJoined();
        cluster.runFor(Duration.ofSeconds(2));

        for (int i = 0; i < 300; i++) cluster.crash(i);
        cluster.start(0);
        cluster.runFor(Duration.ofMinutes(1));

        assertThatThrownBy(() -> read(cluster, 0)).hasMessageContaining("and so on for 289 more");
    }

    @GrapevineTest(nodes = 7, seeds = 1)
    void aMinorityDoesNotBecomeAMajorityByLeavingAndReturning(SimulatedCluster cluster, @TempDir Path folder) {
        runWithDisks(cluster, folder);
        cluster.partition(0, 1, 2);
        cluster.runFor(Duration.ofMinutes(1));
        for (int restart = 0; restart < 3; restart++) {
            for (int i = 2; i >= 0; i--) {
                cluster.node(i).close();
                cluster.runFor(Duration.ofSeconds(2));
            }
            for (int i = 0; i < 3; i++) cluster.start(i);
            cluster.runFor(Duration.ofMinutes(2));

            assertThat(cluster.node(0).liveMembers()).isEqualTo(3);
            assertThatThrownBy(() -> read(cluster, 0), "after restart %d", restart)
                    .hasMessageContaining("grapevine force-leave node-3 node-4 node-5 node-6");
        }
    }

    /** Node 0 learns from node 1 that node 2 has left, which must not make the cluster seem smaller once that is back. */
    @GrapevineTest(nodes = 7, seeds = 1)
    void norByLearningThatItsOwnMembersHaveLeft(SimulatedCluster cluster, @TempDir Path folder) {
        runWithDisks(cluster, folder);
        for (int i = 0; i < 7; i++) cluster.crash(i);
        for (int i = 0; i < 3; i++) cluster.start(i);
        cluster.runFor(Duration.ofSeconds(10));
        cluster.node(2).close();
        cluster.restart(0);
        cluster.runFor(Duration.ofSeconds(10));
        assertThatThrownBy(() -> read(cluster, 0)).hasMessageContaining("force-leave node-3 node-4 node-5 node-6");

        cluster.start(2);
        cluster.runFor(Duration.ofMinutes(2));

        assertThat(cluster.node(0).liveMembers()).isEqualTo(3);
        assertThatThrownBy(() -> read(cluster, 0)).hasMessageContaining("force-leave node-3 node-4 node-5 node-6");
    }

    @GrapevineTest(nodes = 5, seeds = 1)
    void aPeerThatLeavesAndReturnsUnderNewNamesCountsOnce(SimulatedCluster cluster, @TempDir Path folder) {
        runWithDisks(cluster, folder);
        for (int i = 0; i < 5; i++) cluster.crash(i);
        cluster.start(0);
        for (int replacement = 0; replacement < 3; replacement++) {
            Grapevine peer = cluster.add();
            cluster.runFor(Duration.ofSeconds(30));

            assertThat(cluster.node(0).liveMembers()).isEqualTo(2);
            assertThatThrownBy(() -> read(cluster, 0), "beside %s", peer.name())
                    .hasMessageContaining("since the start");
            peer.close();
        }
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void theLastNodeOfAScaleInRestartsWithoutAnOperatorAfterAMinute(SimulatedCluster cluster, @TempDir Path folder) {
        runWithDisks(cluster, folder);
        map(cluster, 1).put("k", "v").join();
        for (int i = 2; i > 0; i--) cluster.node(i).close();
        cluster.runFor(Duration.ofSeconds(62));

        cluster.restart(0);

        assertThat(read(cluster, 0)).isEqualTo("v");
    }

    @GrapevineTest(nodes = 7, seeds = 1)
    void shortLivedNodesDoNotKeepAScaleInFromCounting(SimulatedCluster cluster, @TempDir Path folder) {
        runWithDisks(cluster, folder);
        for (int i = 2; i < 7; i++) cluster.node(i).close();
        for (int visit = 0; visit < 4; visit++) {
            cluster.runFor(Duration.ofSeconds(35));
            Grapevine visitor = cluster.add();
            cluster.runFor(Duration.ofSeconds(5));
            visitor.close();
        }

        cluster.restart(0);
        cluster.awaitJoined();

        assertThat(read(cluster, 0)).isEmpty();
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aNodeThatGetsTheAddressOfItsPeerStillAwaitsIt(SimulatedCluster cluster, @TempDir Path folder) {
        runWithDisks(cluster, folder);
        for (int i = 0; i < 2; i++) cluster.crash(i);
        Address first = cluster.host(0).address();
        cluster.simulation().move(cluster.host(0), Objects.requireNonNull(Address.parse("10.0.9.9", first.port())));
        cluster.simulation().move(cluster.host(1), first);

        cluster.start(1);
        cluster.runFor(Duration.ofMinutes(2));

        assertThatThrownBy(() -> read(cluster, 1)).hasMessageContaining("grapevine force-leave node-0");
    }

    /** Their disks still list all five, and the second to restart can learn the truth only from the first. */
    @GrapevineTest(nodes = 5, seeds = 3)
    void aRollingRestartRightAfterAScaleInNeedsNoOperator(SimulatedCluster cluster, @TempDir Path folder) {
        runWithDisks(cluster, folder);
        for (int i = 4; i > 1; i--) cluster.node(i).close();

        for (int i = 1; i >= 0; i--) {
            cluster.restart(i);
            cluster.runFor(Duration.ofSeconds(5));
            map(cluster, i)
                    .put("k", "v" + i)
                    .join()
                    .replicatedToQuorum(Duration.ofSeconds(3))
                    .join();
            assertThat(read(cluster, i)).isEqualTo("v" + i);
        }

        cluster.runFor(Duration.ofMinutes(1));
        for (int i = 0; i < 2; i++) cluster.crash(i);
        for (int i = 0; i < 2; i++) cluster.start(i);
        cluster.awaitJoined();
        assertThat(read(cluster, 1)).as("when the disks list only the two").isEqualTo("v0");
    }

    /** By then the others have dropped those that left from their lists, and keep only tombstones. */
    @GrapevineTest(nodes = 7, seeds = 1)
    void aNodeThatWasDownDuringAScaleInNeedsNoOperator(SimulatedCluster cluster, @TempDir Path folder) {
        runWithDisks(cluster, folder);
        map(cluster, 0).put("k", "v").join();
        cluster.crash(2);
        for (int i = 6; i > 2; i--) cluster.node(i).close();
        cluster.runFor(Duration.ofMinutes(20));

        cluster.start(2);
        cluster.runFor(Duration.ofSeconds(5));

        assertThat(read(cluster, 2)).isEqualTo("v");
    }

    @GrapevineTest(nodes = 4, seeds = 1)
    void theLastNodeOfASlowStopOfAllStillAwaitsTheOthers(SimulatedCluster cluster, @TempDir Path folder) {
        runWithDisks(cluster, folder);
        for (int i = 3; i >= 0; i--) {
            cluster.runFor(Duration.ofSeconds(55));
            cluster.node(i).close();
        }

        cluster.start(0);
        cluster.runFor(Duration.ofMinutes(2));

        assertThatThrownBy(() -> read(cluster, 0)).hasMessageContaining("grapevine force-leave node-1 node-2 node-3");
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void forceLeaveForgetsPeersThatAreOnlyOnDisk(SimulatedCluster cluster, @TempDir Path folder) {
        cluster.settings(i -> Grapevine.builder("node-" + i).dataDirectory(folder.resolve("node-" + i)));
        cluster.seedProvider(self -> List.of("10.0.0.1:7946"));
        cluster.runFor(Duration.ofMinutes(1));
        for (int i = 0; i < 3; i++) cluster.crash(i);
        cluster.start(0);
        cluster.runFor(Duration.ofMinutes(1));
        assertThat(catchThrowable(() -> read(cluster, 0))).isNotNull();
        for (String peer : List.of("node-1", "node-2")) {
            assertThat(ExtensionHost.of(cluster.node(0)).wasPeer(peer)).isTrue();
            cluster.node(0).forceLeave(peer).join();
        }
        assertThat(read(cluster, 0)).isEmpty();
        cluster.runFor(Duration.ofMinutes(2));
        cluster.restart(0);
        assertThat(read(cluster, 0)).isEmpty();
    }
}
