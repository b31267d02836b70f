package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth;
import dev.grapevine.RingOptions;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A ring with an arbiter through full stops, and through rollouts that change its settings. */
class ArbiterRolloutTest extends RingWithArbiter {
    @ParameterizedTest
    @CsvSource({"1,default,10", "3,default," + TAKEOVER, "3,none,10"})
    @Tag("slow")
    void membersThatAreCutOffFromEverythingStopBeforeTheirSuccessorStarts(int pods, String grace, int seconds) {
        if (grace.equals("none")) options = THREE.withGracePeriod(Duration.ZERO);
        start(pods, 1);
        cluster.partition(IntStream.range(0, pods).toArray());
        reachesArbiter = index -> index == pods;
        deleted.set(0, pods);
        cluster.add();
        run(seconds);
        assertThat(keysOf(pods)).isEqualTo(KEYS.size());
    }

    @Test
    void aSingleReplicaThatRestartsDoesNotWaitForTheGracePeriod() {
        start(1, 1);
        cluster.restart(0);
        assertOwnedWithin(10);
    }

    @ParameterizedTest
    @CsvSource({"1,0", "3,0", "5,0", "3,2500"})
    @Tag("slow")
    void nobodyWaitsAfterAllHaveStoppedAtOnce(int pods, int writeMillis) {
        start(pods, 1);
        writeTime = Duration.ofMillis(writeMillis);
        cluster.await(CompletableFuture.allOf(
                cluster.up().stream().map(Grapevine::leave).toArray(CompletableFuture[]::new)));
        cluster.up().forEach(Grapevine::close);
        deleted.set(0, pods);
        cluster.add();
        assertOwnedWithin(2 + writeMillis / 1_000 + 1);
    }

    @Test
    void nobodyWaitsIfTheLastMemberStopsJustAfterAnotherHasCrashed() {
        start(2, 1);
        cluster.powerOff(0);
        cluster.node(1).close();
        deleted.set(0, 2);
        cluster.add();
        assertOwnedWithin(2);
    }

    @Test
    void podsThatNeverStartDoNotHoldUpTheRing() {
        options = RingOptions.exclusive();
        start(3, 1);
        for (int i = 0; i < 3; i++) cluster.powerOff(i);
        cluster.add(); // the others stay listed
        assertOwnedWithin(TAKEOVER);
    }

    @Test
    void tokensGrowAcrossAFullStopAlthoughTheClockGoesBack() {
        start(3, 1);
        long before = Collections.max(tokens.values());
        for (int i = 0; i < 3; i++) cluster.powerOff(i);
        deleted.set(1, 3);
        cluster.simulation().setWallOffset(cluster.host(0), -Duration.ofDays(30).toMillis());
        cluster.start(0);
        assertOwnedWithin(TAKEOVER);
        assertThat(rings.on(cluster.node(0)).fencingToken("key-0").orElseThrow())
                .isGreaterThan(before);
    }

    @Test
    void aClockThatIsCenturiesAheadLeavesRoomForTheTokensOfLocks() {
        start(1, 1);
        cluster.node(0).close();
        cluster.simulation()
                .setWallOffset(cluster.host(0), Duration.ofDays(200 * 365).toMillis());
        cluster.start(0);
        assertOwnedWithin(2);
        assertThat(tokensOf(0).values()).allMatch(token -> token < 1L << 52);
    }

    @Test
    void aRingShrinksToOneMemberWithoutAGap() {
        start(3, 1);
        for (int i = 0; i < 2; i++) {
            cluster.node(i).close();
            assertOwnedWithin(1);
        }
        run(60);
        assertOwnedWithin(0);
    }

    @Test
    void aRolloutCanAddTheArbiter() {
        hasArbiter = index -> index >= 3;
        start(3, 1);
        for (int i = 0; i < 3; i++) {
            replace(i);
            assertOwnedWithin(1);
        }
        run(2);
        cluster.powerOff(3);
        cluster.powerOff(4);
        assertKeepsItsLease(8, 5);
        assertOwnedWithin(0);
    }

    @ParameterizedTest
    @CsvSource({"true", "false"})
    void theFirstPodWithAnArbiterStartsNoSecondRing(boolean replacesOne) {
        hasArbiter = index -> index == 3;
        start(3, 1);
        if (replacesOne) cluster.node(2).close();
        deleted.set(2, replacesOne);
        cluster.partition(0, 1, 2);
        cluster.add();
        run(120);
        assertThat(keysOf(3)).isZero();
        assertThat(reason(3, NodeHealth.Kind.RING_UNAVAILABLE)).contains("may run without one");
    }

    @ParameterizedTest
    @CsvSource({"empty,give all members the same one", "copy,is a copy of theirs", "none,this node has none"})
    @Tag("slow")
    void aNewcomerWithAnotherArbiterStaysOutEvenInAPartition(String store, String advice) throws IOException {
        InMemoryArbiter other = new InMemoryArbiter();
        otherArbiters = index -> index == 3 ? other : null;
        hasArbiter = index -> index != 3 || !store.equals("none");
        start(3, 1);
        if (store.equals("copy"))
            other.compareAndSet(recordKey, null, arbiter.read(recordKey).orElseThrow());
        cluster.add();
        run(90);
        assertThat(revocations).isZero();
        assertThat(reason(3, NodeHealth.Kind.RING_UNAVAILABLE)).contains("stays out", advice);
        cluster.partition(3);
        run(90);
        assertThat(keysOf(3)).isZero();
        assertThat(revocations).isZero();
    }

    @Test
    void aNewcomerWithACopyOfTheStoreStaysOutWhileTheRealOneIsDown() throws IOException {
        InMemoryArbiter copy = new InMemoryArbiter();
        otherArbiters = index -> index == 1 ? copy : null;
        start(1, 1);
        copy.compareAndSet(recordKey, null, arbiter.read(recordKey).orElseThrow());
        cluster.add();
        run(15);
        reachesArbiter = index -> false;
        run(30);
        cluster.partition(1);
        reachesArbiter = index -> true;
        run(30);
        assertThat(keysOf(0)).isEqualTo(KEYS.size());
        assertThat(keysOf(1)).isZero();
    }

    /** The leader responds long after the record has expired, but grants nothing. That does not make the store a copy. */
    @Test
    void aNewcomerTakesOverFromALeaderThatHasLostTheArbiter() {
        start(1, 1);
        reachesArbiter = index -> index != 0;
        run(15);
        cluster.add();
        run(15);
        cluster.powerOff(0);
        run(20);
        assertThat(keysOf(1)).isEqualTo(KEYS.size());
    }

    @Test
    void aRolloutCanReplaceTheArbiterWithAShortGap() {
        InMemoryArbiter other = new InMemoryArbiter();
        otherArbiters = index -> index >= 3 ? other : null;
        start(3, 1);
        long before = Collections.max(tokens.values());
        for (int i = 0; i < 3; i++) replace(i);
        assertOwnedWithin(10);
        assertThat(Collections.min(tokens.values())).isGreaterThan(before);
    }

    /** That the seed provider no longer lists it does not show that it has stopped. */
    @Test
    void aMemberThatCrashesWithTheOldArbiterStopsTheRingUntilItIsRemoved() {
        InMemoryArbiter other = new InMemoryArbiter();
        otherArbiters = index -> index >= 1 ? other : null;
        start(1, 1);
        String old = cluster.node(0).name();
        cluster.add();
        run(10);
        cluster.powerOff(0);
        deleted.set(0);
        run(120);
        assertThat(keysOf(1)).isZero();
        assertThat(reason(1, NodeHealth.Kind.RING_UNAVAILABLE)).contains(old, "force-leave");

        cluster.await(cluster.node(1).forceLeave(old));
        assertOwnedWithin(15);
    }

    @Test
    void aRingWhoseMembersGetDifferentArbitersKeepsItsVotersAndSaysSo() {
        InMemoryArbiter other = new InMemoryArbiter();
        otherArbiters = index -> index == 5 ? other : null;
        hasArbiter = index -> index >= 3;
        start(3, 1);
        for (int i = 0; i < 3; i++) replace(i);
        run(10);
        assertOwnedWithin(0);
        assertThat(reason(3, NodeHealth.Kind.RING_DEGRADED)).contains("the members have different ones");

        cluster.crash(4);
        cluster.crash(5);
        run(30);
        assertThat(cluster.node(3).health().has(NodeHealth.Kind.RING_UNAVAILABLE))
                .isTrue();
        assertThat(cluster.node(3).health().has(NodeHealth.Kind.RING_DEGRADED))
                .as("the member with the other arbiter is gone")
                .isFalse();
    }

    @Test
    void theExpectedSizeDoesNotMatter() {
        start(2, 1);
        options = RingOptions.exclusive(30);
        cluster.add();
        assertKeepsItsLease(10, 0, 1);
        assertThat(keysOf(2)).isPositive();
        assertThat(cluster.up()).noneMatch(node -> node.health().has(NodeHealth.Kind.RING_DEGRADED));
    }
}
