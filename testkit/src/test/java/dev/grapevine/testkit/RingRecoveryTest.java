package dev.grapevine.testkit;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.Meters;
import dev.grapevine.Metric;
import dev.grapevine.Ring;
import dev.grapevine.RingOptions;
import dev.grapevine.membership.Status;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A ring with a quorum at a cold start, and after it has lost a majority of its voters. */
class RingRecoveryTest {
    private static final Duration RECOVERY = ofSeconds(15);
    private static final Duration COLD_START_TIMEOUT = ofSeconds(20);

    @GrapevineTest(nodes = 5, seeds = 5, joined = false)
    void membersThatStartTogetherOwnKeysAfterOneLease(SimulatedCluster cluster) {
        new OwnershipMonitor(cluster, 5).awaitOwners(ofSeconds(5));
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aSingleMemberIsItsOwnQuorum(SimulatedCluster cluster) {
        new OwnershipMonitor(cluster, 1).awaitOwners(ofSeconds(5));
    }

    @GrapevineTest(nodes = 2, seeds = 2)
    void aRingStartsWithAMajorityAndNotBefore(SimulatedCluster cluster) {
        OwnershipMonitor monitor = new OwnershipMonitor(cluster, 5);
        cluster.always("nobody owns a key", ofSeconds(30), monitor::noneOwned);
        assertThat(monitor.ring(0).unavailableReason())
                .contains("ring leader is unavailable: no quorum: 3 members are needed and 2 can be reached");
        cluster.add();
        monitor.awaitOwners(ofSeconds(5));
    }

    /** The two voters stall in turn, as new JVMs do. The newcomer may then get its keys a second before its vote. */
    @Test
    @Tag("slow")
    void aNewcomerIsStableOnlyOnceTheRingCanLoseAnotherMember() {
        int lateVotes = 0;
        for (long seed = 1; seed <= 4; seed++) {
            try (SimulatedCluster cluster = SimulatedCluster.of(3, seed)) {
                cluster.awaitJoined();
                if (loseAMemberOnceTheNewcomerIsStable(cluster)) lateVotes++;
            }
        }
        assertThat(lateVotes).as("runs in which the keys came before the vote").isPositive();
    }

    /** Returns whether the newcomer's vote came well after its keys. */
    private static boolean loseAMemberOnceTheNewcomerIsStable(SimulatedCluster cluster) {
        IntFunction<Ring> ring = index -> cluster.node(index).ring("r", RingOptions.exclusive(3));
        List<Ring> founders = List.of(ring.apply(0), ring.apply(1));
        cluster.runUntil(() -> founders.stream().allMatch(Ring::isStable), ofSeconds(10));
        cluster.simulation().pause(cluster.host(1));
        Ring newcomer = ring.apply(2);
        cluster.runFor(ofMillis(4));
        cluster.simulation().pause(cluster.host(0));
        cluster.runFor(ofMillis(50));
        cluster.simulation().resume(cluster.host(1));
        cluster.runFor(ofMillis(1_400));
        cluster.simulation().resume(cluster.host(0));
        cluster.eventually(
                "the newcomer has keys",
                ofSeconds(5),
                () -> IntStream.range(0, 50).anyMatch(i -> newcomer.owns("key-" + i)));
        cluster.runFor(ofMillis(100));
        List<Meters.Sample> voters = cluster.node(2).meters().read(Metric.RING_VOTERS::equals);
        cluster.eventually("the newcomer is stable", ofSeconds(5), newcomer::isStable);

        cluster.partition(0);

        cluster.runFor(ofSeconds(10));
        assertThat(newcomer.unavailableReason()).isEmpty();
        return voters.getFirst().value() < 3;
    }

    @GrapevineTest(nodes = 5, seeds = 3)
    void aRingStopsWhenTooManyAreGoneAndResumesWithANewMember(SimulatedCluster cluster) {
        OwnershipMonitor monitor = OwnershipMonitor.started(cluster);
        cluster.node(4).close();
        cluster.node(3).close();
        cluster.crash(2);
        monitor.runFor(ofSeconds(4));
        cluster.always("nobody owns a key", ofSeconds(20), monitor::noneOwned);
        assertThat(monitor.ring(0).unavailableReason().orElseThrow())
                .endsWith("3 members are needed and 2 can be reached; missing: node-2");
        cluster.add();
        monitor.awaitOwners(ofSeconds(2));
    }

    @GrapevineTest(nodes = 3, seeds = 5)
    @Tag("slow")
    void aMajorityThatRestartsUnderItsNamesRecoversTheRing(SimulatedCluster cluster) {
        OwnershipMonitor monitor = OwnershipMonitor.started(cluster);
        cluster.crash(1);
        cluster.crash(2);
        monitor.runFor(ofSeconds(cluster.random().nextInt(60)));
        cluster.start(1);
        monitor.awaitOwners(RECOVERY);
        cluster.start(2);
        cluster.eventually("the third takes part", ofSeconds(3), monitor.ring(2)::isStable);
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void aVoterThatLeftAStoppedRingCountsAgainWhenItsNameReturns(SimulatedCluster cluster) {
        OwnershipMonitor monitor = OwnershipMonitor.started(cluster);
        cluster.crash(1);
        cluster.crash(2);
        cluster.start(1);
        cluster.node(1).awaitMembers(2, ofSeconds(5));
        cluster.node(1).close();
        monitor.runFor(ofSeconds(10));
        cluster.start(1);
        monitor.awaitOwners(RECOVERY);
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void aMemberThatLeftBreaksTheTieWhenItReturns(SimulatedCluster cluster) {
        OwnershipMonitor monitor = OwnershipMonitor.started(cluster);
        cluster.node(2).close();
        cluster.crash(1);
        monitor.runFor(ofSeconds(10));
        cluster.start(2);
        monitor.awaitOwners(RECOVERY);
    }

    @GrapevineTest(nodes = 4, seeds = 2, joined = false)
    void membersThatFindEachOtherFirstStartNoRingOfTheirOwn(SimulatedCluster cluster) {
        OwnershipMonitor monitor = new OwnershipMonitor(cluster, 3);
        Fault late = cluster.partition(0, 1);
        monitor.runFor(ofSeconds(15));
        assertThat(monitor.ring(2).unavailableReason().orElseThrow()).contains("waiting for seeds");
        late.heal();
        monitor.awaitOwners(RECOVERY);
    }

    /** They hear of the ring's members from a node outside the ring, as members that have failed already. That causes no event. */
    @GrapevineTest(nodes = 3, seeds = 3)
    void newcomersStartNoRingBesideMembersThatFailedBeforeTheyJoined(SimulatedCluster cluster) {
        RingOptions options = RingOptions.exclusive(3);
        List<Ring> running =
                List.of(cluster.node(1).ring("leader", options), cluster.node(2).ring("leader", options));
        cluster.eventually("the ring runs", RECOVERY, () -> running.stream().allMatch(Ring::isStable));
        cluster.partition(1, 2);
        cluster.runFor(ofSeconds(40));

        List<Ring> newcomers =
                List.of(cluster.add().ring("leader", options), cluster.add().ring("leader", options));
        cluster.runFor(COLD_START_TIMEOUT.plus(RECOVERY));

        assertThat(running).allMatch(Ring::isStable);
        for (Ring ring : newcomers)
            assertThat(ring.unavailableReason().orElse("it runs")).contains("may have one: node-1, node-2");
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    @Tag("slow")
    void aMajorityThatReturnsUnderNewNamesNeedsForceLeave(SimulatedCluster cluster) {
        OwnershipMonitor monitor = OwnershipMonitor.started(cluster);
        cluster.crash(1);
        cluster.crash(2);
        cluster.add();
        cluster.add();
        monitor.runFor(ofSeconds(4));
        cluster.always("nobody owns a key", ofMinutes(1), monitor::noneOwned);
        assertThat(monitor.ring(3).unavailableReason())
                .contains(
                        "ring leader is unavailable: no quorum: these unreachable members may have one: node-1, node-2;"
                                + " if they are gone for good and the ring runs nowhere else, remove them with grapevine force-leave");
        assertThat(cluster.node(4).member("node-2").orElseThrow().status()).isEqualTo(Status.FAILED);
        cluster.node(4).forceLeave("node-1").join();
        cluster.node(4).forceLeave("node-2").join();
        monitor.awaitOwners(RECOVERY);
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    @Tag("slow")
    void forceLeaveAlsoWorksForVotersThatWereReaped(SimulatedCluster cluster) {
        cluster.settings(i -> Grapevine.builder("node-" + i).reapFailedAfter(ofSeconds(20)));
        OwnershipMonitor monitor = OwnershipMonitor.started(cluster);
        cluster.crash(1);
        cluster.crash(2);
        monitor.runFor(ofMinutes(3));
        cluster.add();
        cluster.always("reaping proves no death", ofSeconds(30), monitor::noneOwned);
        cluster.node(3).forceLeave("node-1").join(); // it has never been a member together with them
        cluster.node(3).forceLeave("node-2").join();
        monitor.awaitOwners(RECOVERY);
    }

    @GrapevineTest(nodes = 4, seeds = 2, joined = false)
    void aMemberThatLeavesDuringTheColdStartGetsNoKeys(SimulatedCluster cluster) {
        OwnershipMonitor monitor = new OwnershipMonitor(cluster, 4);
        monitor.runFor(ofSeconds(3));
        cluster.node(1).close();
        monitor.awaitOwners(ofSeconds(2));
    }

    @GrapevineTest(nodes = 3, seeds = 5)
    @Tag("slow")
    void membersThatAllLeaveAtOnceHandTheirVotesToTheNewOnes(SimulatedCluster cluster) {
        OwnershipMonitor monitor = OwnershipMonitor.started(cluster);
        for (int i = 0; i < 3; i++) cluster.add();
        monitor.runFor(ofSeconds(1));
        for (int i = 0; i < 3; i++) cluster.after(Duration.ZERO, cluster.node(i)::close);
        monitor.runFor(ofSeconds(5));
        assertThat(monitor.allOwned()).isTrue();
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    void tokensGrowAcrossARestartOfAllMembersIfTheClocksDo(SimulatedCluster cluster) {
        OwnershipMonitor monitor = OwnershipMonitor.started(cluster);
        for (int i = 0; i < 3; i++) cluster.crash(i);
        for (int i = 0; i < 3; i++) cluster.start(i);
        monitor.awaitOwners(RECOVERY);
    }

    @Test
    void tokensGrowWhateverTheClocksDoIfAMajorityKeepsItsDisk(@TempDir Path directory) {
        try (SimulatedCluster cluster = SimulatedCluster.of(3, 1)) {
            int[] starts = {0};
            cluster.settings(i -> Grapevine.builder("node-" + i)
                    .dataDirectory(directory.resolve(i == 0 ? "lost-" + starts[0]++ : "kept-" + i)));
            cluster.awaitJoined();
            OwnershipMonitor monitor = OwnershipMonitor.started(cluster);
            for (int i = 0; i < 3; i++) {
                cluster.crash(i);
                cluster.simulation().setWallOffset(cluster.simulation().hosts().get(i), -86_400_000);
            }
            for (int i = 0; i < 2; i++) cluster.start(i);
            monitor.awaitOwners(COLD_START_TIMEOUT.plus(RECOVERY));
        }
    }

    @GrapevineTest(nodes = 2, seeds = 6)
    void aMemberThatArrivesDuringAColdStartVotesFromTheBeginning(SimulatedCluster cluster) {
        OwnershipMonitor monitor = new OwnershipMonitor(cluster, 3);
        monitor.runFor(ofSeconds(2));
        cluster.add();
        cluster.eventually(
                "the ring starts",
                RECOVERY,
                () -> monitor.ring(1).unavailableReason().isEmpty());
        cluster.crash(1);
        monitor.awaitOwners(RECOVERY);
    }

    @GrapevineTest(nodes = 2, seeds = 2)
    void aMemberThatArrivesInTheLastMomentOfAColdStartVotesToo(SimulatedCluster cluster) {
        OwnershipMonitor monitor = new OwnershipMonitor(cluster, 3);
        monitor.runFor(ofMillis(4_300));
        assertThat(monitor.noneOwned()).isTrue();
        cluster.add();
        cluster.eventually("the ring starts", RECOVERY, () -> !monitor.noneOwned());
        cluster.crash(1);
        monitor.awaitOwners(RECOVERY);
    }

    /** As one of two voters, it would keep the other from recovering the ring with a third member. */
    @GrapevineTest(nodes = 2, seeds = 2)
    void aMemberThatDiesDuringAColdStartGetsNoVote(SimulatedCluster cluster) {
        OwnershipMonitor monitor = new OwnershipMonitor(cluster, 3);
        monitor.runFor(ofSeconds(3));
        cluster.powerOff(1);
        monitor.runFor(ofSeconds(3));
        cluster.add();
        monitor.awaitOwners(COLD_START_TIMEOUT.plus(RECOVERY)); // one of its seeds is silent
    }
}
