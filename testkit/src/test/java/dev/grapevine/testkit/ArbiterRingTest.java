package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import dev.grapevine.Arbiter;
import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth;
import dev.grapevine.RingOptions;
import java.io.IOException;
import java.time.Duration;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A ring whose configuration is kept by an arbiter, through crashes, partitions, rollouts and the store's own faults. */
class ArbiterRingTest extends RingOnPods {
    /** Newcomers wait for 1.1 grace periods, and see the last write up to a second late. */
    private static final int TAKEOVER = 61;

    private static final int GRACE = 54;

    private IntFunction<Arbiter> otherArbiters = index -> null;
    private String recordKey = "";
    private Duration readTime = Duration.ZERO;
    private Duration writeTime = Duration.ZERO;
    private Duration commitDelay = Duration.ZERO; // of writes that time out first
    private IntConsumer beforeChange = index -> {}; // of the configuration
    private IntConsumer afterWrite = index -> {};
    private int leader;
    private int changes;

    @Override
    Arbiter arbiterOf(int index) {
        Arbiter store = Objects.requireNonNullElse(otherArbiters.apply(index), super.arbiterOf(index));
        return new Arbiter() {
            @Override
            public Optional<String> read(String key) throws Exception {
                recordKey = key;
                if (readTime.isPositive()) cluster.runFor(readTime);
                return store.read(key);
            }

            @Override
            public boolean compareAndSet(String key, @Nullable String expected, String value) throws Exception {
                if (commitDelay.isPositive()) {
                    cluster.after(
                            commitDelay, () -> assertDoesNotThrow(() -> arbiter.compareAndSet(key, expected, value)));
                    throw new IOException("timed out");
                }
                boolean isChange = !epochIn(value).equals(epochIn(String.valueOf(expected)));
                if (isChange) beforeChange.accept(index);
                if (writeTime.isPositive()) cluster.runFor(writeTime);
                boolean isWritten = store.compareAndSet(key, expected, value);
                if (isWritten) leader = index;
                if (isWritten && isChange) changes++;
                if (isWritten && isChange) afterWrite.accept(index);
                return isWritten;
            }
        };
    }

    private static String epochIn(String record) {
        return record.replaceAll(".*epoch=(\\d+).*", "$1");
    }

    /** Returns the tokens of a member's keys. They stay the same for as long as its lease has no gap. */
    private Map<String, Long> tokensOf(int index) {
        Map<String, Long> held = new HashMap<>();
        for (String key : KEYS)
            rings.on(cluster.node(index)).fencingToken(key).ifPresent(token -> held.put(key, token));
        return held;
    }

    private void assertKeepsItsLease(int seconds, int... members) {
        cluster.always(
                "the healthy members keep their leases",
                Duration.ofSeconds(seconds),
                () -> IntStream.of(members)
                        .allMatch(index -> rings.on(cluster.node(index))
                                .unavailableReason()
                                .isEmpty()));
    }

    // ---- crashes and partitions ----

    @ParameterizedTest
    @CsvSource({"2,0", "2,1", "3,0", "3,1", "3,2", "20,0", "20,15"})
    @Tag("slow")
    void theLastSurvivorKeepsItsLeaseAndGetsAllKeys(int pods, int survivor) {
        options = RingOptions.exclusive();
        readTime = writeTime = Duration.ofMillis(100);
        start(pods, 1);
        Map<String, Long> before = tokensOf(survivor);
        for (int i = 0; i < pods; i++) if (i != survivor) cluster.powerOff(i);
        assertKeepsItsLease(6, survivor);
        assertOwnedWithin(0);
        assertThat(tokensOf(survivor)).containsAllEntriesOf(before);
    }

    @Test
    @Tag("slow")
    void membersWithoutAVoteKeepTheirLeasesWhenAllVotersCrash() {
        start(25, 1);
        for (int i = 0; i < 2; i++) cluster.add();
        run(10);
        for (int i = 0; i < 25; i++) cluster.powerOff(i);
        assertKeepsItsLease(GRACE, 25, 26);
        assertThat(keysOf(25) + keysOf(26)).as("the voters may only be cut off").isLessThan(KEYS.size());
        assertKeepsItsLease(TAKEOVER + 4 - GRACE, 25, 26);
        assertOwnedWithin(0);
    }

    @Test
    @Tag("slow")
    void aMemberWithoutAVoteThatIsCutOffDoesNotReplaceTheVoters() {
        start(25, 1);
        cluster.add();
        run(10);
        cluster.partition(25);
        assertKeepsItsLease(6, IntStream.range(0, 25).toArray());
        assertOwnedWithin(0);
    }

    @Test
    void theOthersGoOnIfAMemberCrashesBetweenItsWriteAndItsCommit() {
        start(3, 1);
        int[] writer = {-1};
        afterWrite = index -> {
            if (writer[0] < 0) cluster.after(Duration.ZERO, () -> cluster.powerOff(index));
            if (writer[0] < 0) writer[0] = index;
            if (writer[0] == index) cluster.runFor(Duration.ofSeconds(1));
        };
        cluster.add();
        cluster.eventually("the newcomer's entry is written", Duration.ofSeconds(5), () -> writer[0] >= 0);
        assertKeepsItsLease(
                8, IntStream.range(0, 3).filter(index -> index != writer[0]).toArray());
        assertOwnedWithin(0);
    }

    @Test
    void aVoterThatWasDroppedDoesNotTakeAnAbandonedProposalForTheChosenOne() {
        start(3, 1);
        int other = (leader + 1) % 3;
        cluster.oneWay(other, leader); // it gets the first proposal, but its ack is lost
        cluster.node(leader).setTags(Map.of("host", "new"));
        cluster.runFor(Duration.ofMillis(100));
        cluster.partition(other);
        run(10);
        assertThat(keysOf(other)).isZero();
        assertOwnedWithin(0);
    }

    @Test
    void aVoterDoesNotWaitForAProposerThatHasPausedUntilItsLeaseEnds() {
        start(3, 1);
        int paused = leader;
        beforeChange = index -> {
            if (index != paused) return;
            cluster.after(Duration.ZERO, () -> cluster.pause(index));
            cluster.runFor(Duration.ofMillis(20));
        };
        cluster.powerOff((paused + 1) % 3);
        assertKeepsItsLease(8, (paused + 2) % 3);
    }

    @ParameterizedTest
    @ValueSource(ints = {1_000, 1_250, 1_500, 1_750, 2_000})
    void aSecondCrashDuringAFailoverCostsTheSurvivorsNothing(int afterMillis) {
        readTime = writeTime = Duration.ofMillis(50);
        start(4, 1);
        int first = leader;
        cluster.powerOff((first + 1) % 4);
        cluster.after(Duration.ofMillis(afterMillis), () -> cluster.powerOff((first + 2) % 4));
        assertKeepsItsLease(8, first, (first + 3) % 4);
    }

    @Test
    void aVoterThatCrashesJustAfterItsAckCostsTheSurvivorsNothing() {
        start(4, 1);
        int first = leader;
        beforeChange = index -> {
            beforeChange = later -> {};
            cluster.after(Duration.ZERO, () -> cluster.powerOff((first + 2) % 4));
            cluster.runFor(Duration.ofMillis(20));
        };
        cluster.powerOff((first + 1) % 4);
        assertKeepsItsLease(8, first, (first + 3) % 4);
    }

    @Test
    @Tag("slow")
    void packetLossCostsNoLease() {
        start(10, 1);
        cluster.loss(0.3);
        assertKeepsItsLease(60, IntStream.range(0, 10).toArray());
    }

    @ParameterizedTest
    @CsvSource({"0", "1", "2"})
    void theLargerSideOfAPartitionGoesOn(int lone) {
        start(3, 1);
        Fault cut = cluster.partition(lone);
        assertKeepsItsLease(
                10, IntStream.range(0, 3).filter(index -> index != lone).toArray());
        assertOwnedWithin(0);
        assertThat(reason(lone, NodeHealth.Kind.RING_UNAVAILABLE))
                .contains("runs on members that this node cannot reach");
        cut.heal();
        cluster.eventually("it is back", Duration.ofSeconds(10), () -> keysOf(lone) > 0);
    }

    @Test
    void ofTwoMembersThatCannotReachEachOtherOneStaysOut() {
        start(3, 1);
        cluster.disconnect(0, 1);
        assertKeepsItsLease(15, 2);
        revocations = 0;
        run(30);
        assertThat(revocations).isZero();
        assertOwnedWithin(0);
    }

    @ParameterizedTest
    @CsvSource({"0", "1", "2", "3", "4"})
    @Tag("slow")
    void theSideThatReachesTheArbiterOwnsAll(int lone) {
        start(5, 1);
        reachesArbiter = index -> index == lone;
        Fault cut = cluster.partition(lone);
        run(6);
        assertThat(keysOf(lone)).isEqualTo(KEYS.size());
        cut.heal();
        reachesArbiter = index -> true;
        run(15);
        assertOwnedWithin(0);
    }

    @Test
    void aLongLeaseHoldsForItsMemberAndDelaysNoTakeoverAfterItHasLeft() {
        start(3, 1);
        options = THREE.withLeaseTime(Duration.ofSeconds(30));
        cluster.add();
        run(20);
        revocations = 0;
        cluster.pause(3);
        run(15);
        cluster.resume(3);
        run(10);
        assertThat(revocations).isZero();
        cluster.node(3).close();
        run(5);
        cluster.powerOff(0);
        cluster.powerOff(1);
        assertOwnedWithin(6);
    }

    /** Faults every few seconds, so that takeovers, evictions and hand-offs race. */
    @ParameterizedTest
    @MethodSource("seeds")
    @Tag("slow")
    void racingFaultsNeverGiveAKeyTwoOwners(long seed) {
        start(2 + (int) (seed % 5), seed);
        RandomGenerator random = new SplittableRandom(seed);
        for (int round = 0; round < 25; round++) {
            int reaching = random.nextInt();
            reachesArbiter = index -> (reaching >> index & 1) == 1;
            int victim = random.nextInt(cluster.size());
            Fault cut = random.nextInt(4) == 0
                    ? cluster.oneWay(victim, (victim + 1) % cluster.size())
                    : cluster.partition(IntStream.range(0, cluster.size())
                            .filter(index -> random.nextBoolean())
                            .toArray());
            cluster.simulation().drift(cluster.host(victim), random.nextLong(-45_000_000, 45_000_000));
            options = THREE.withLeaseTime(Duration.ofSeconds(random.nextInt(2, 6)));
            if (random.nextInt(4) == 0) cluster.restart(victim);
            boolean pauses = random.nextInt(4) == 0;
            if (pauses) cluster.pause(victim);
            cluster.runFor(Duration.ofMillis(random.nextInt(25_000)));
            if (pauses) cluster.resume(victim);
            cut.heal();
        }
        reachesArbiter = index -> true;
        run(10);
        assertOwnedWithin(20);
    }

    /** Faults a few round trips or seconds apart, so that they strike between the steps of one change. */
    @ParameterizedTest
    @MethodSource("seeds")
    @Tag("slow")
    void faultsBetweenTheStepsOfAChangeNeverGiveAKeyTwoOwnersOrLeaveItWithoutOne(long seed) {
        RandomGenerator random = new SplittableRandom(seed);
        options = RingOptions.exclusive().withGracePeriod(Duration.ofSeconds(random.nextInt(20)));
        start(random.nextInt(2, 5), seed);
        BitSet blind = new BitSet();
        BitSet busy = new BitSet();
        reachesArbiter = index -> !blind.get(index);
        for (int round = 0; round < 30; round++) {
            int victim = random.nextInt(cluster.size());
            int other = (victim + random.nextInt(1, cluster.size())) % cluster.size();
            Duration length = Duration.ofMillis(random.nextInt(9_000));
            int fault = random.nextInt(busy.get(victim) ? 5 : 9);
            switch (fault) {
                case 0 -> cluster.after(length, cluster.oneWay(victim, other)::heal);
                case 1 -> cluster.after(length, cluster.partition(victim)::heal);
                case 2 -> blind.flip(victim);
                case 3 -> readTime = writeTime = Duration.ofMillis(1L << random.nextInt(13));
                case 4 -> commitDelay = commitDelay.isZero() && random.nextBoolean() ? length : Duration.ZERO;
                case 5, 6 -> cluster.node(victim).setTags(Map.of("weight", String.valueOf(random.nextInt(1, 4))));
                case 7 -> cluster.restart(victim);
                default -> {
                    busy.set(victim);
                    cluster.pause(victim);
                    cluster.after(length, () -> {
                        cluster.resume(victim);
                        busy.clear(victim);
                    });
                }
            }
            cluster.runFor(Duration.ofMillis(random.nextInt(random.nextBoolean() ? 150 : 5_000)));
        }
        blind.clear();
        commitDelay = Duration.ZERO;
        run(9 + TAKEOVER + 60); // the faults end, and a store that stays slow takes a dozen calls
        assertOwnedWithin(0);
    }

    static LongStream seeds() {
        return LongStream.range(0, Integer.getInteger("grapevine.seeds", 10));
    }

    // ---- the store's faults ----

    @ParameterizedTest
    @CsvSource({"2," + GRACE, "5," + GRACE, "2,200"})
    @Tag("slow")
    void connectedMembersRideOutAnOutageForTheGracePeriod(int pods, int seconds) {
        if (seconds != GRACE) options = THREE.withGracePeriod(Duration.ofSeconds(seconds));
        start(pods, 1);
        reachesArbiter = index -> false;
        cluster.add(); // it waits, and costs the others nothing
        assertKeepsItsLease(seconds - 1, IntStream.range(0, pods).toArray());
        assertThat(cluster.up()).allMatch(node -> node.health().has(NodeHealth.Kind.ARBITER_FAILING));
        run(1);
        assertThat(keysOf(0)).isZero();
        reachesArbiter = index -> true;
        assertOwnedWithin(3);
    }

    @Test
    void duringAnOutageTheRingStopsForAsLongAsAMemberIsMissing() {
        start(3, 1);
        reachesArbiter = index -> false;
        Fault cut = cluster.partition(2);
        run(20);
        assertThat(reason(0, NodeHealth.Kind.RING_UNAVAILABLE)).contains("arbiter");
        cut.heal();
        assertOwnedWithin(10);
    }

    @ParameterizedTest
    @CsvSource({"0", "1"})
    void oneMemberThatReachesTheStoreKeepsTheRingRunning(int member) {
        start(2, 1);
        reachesArbiter = index -> index == member;
        assertKeepsItsLease(2 * GRACE, 0, 1);
    }

    /** The survivor waits for a heartbeat, a read and a write, and then for two more writes: an eviction and a lease. */
    @ParameterizedTest
    @CsvSource({"0,2500,0", "0,2500,1", "9900,9900,0", "9900,9900,1"})
    @Tag("slow")
    void aSlowStoreDelaysAFailoverButDoesNotPreventIt(int readMillis, int writeMillis, int crashed) {
        start(2, 1);
        readTime = Duration.ofMillis(readMillis);
        writeTime = Duration.ofMillis(writeMillis);
        assertKeepsItsLease(30, 0, 1);
        assertThat(cluster.up())
                .anyMatch(node -> node.health().reasons().toString().contains("the arbiter is slow"));
        cluster.powerOff(crashed);
        assertOwnedWithin(6 + 5 * writeMillis / 1_000);
        assertKeepsItsLease(120, 1 - crashed);
    }

    @Test
    void aVoterThatCannotWriteAnEvictionDoesNotKeepTheLeaderWithoutALease() {
        start(2, 1);
        int paused = leader;
        readTime = Duration.ofMillis(2_600); // the other's proposal is late, and so also evicts
        beforeChange = index -> reachesArbiter = any -> any == paused;
        cluster.pause(paused);
        run(6);
        cluster.resume(paused);
        readTime = Duration.ZERO;
        run(5);
        assertOwnedWithin(0);
    }

    @Test
    void aSlowStoreDoesNotMakeTheMembersTakeTurnsAtLeading() {
        options = THREE.withGracePeriod(Duration.ofSeconds(20));
        start(2, 1);
        readTime = writeTime = Duration.ofSeconds(6);
        run(60);
        changes = 0;
        assertKeepsItsLease(200, 0, 1);
        assertThat(changes).isZero();
    }

    @Test
    void writesThatTakeEffectAfterTheyHaveFailedEndAFailover() {
        start(3, 1);
        commitDelay = Duration.ofSeconds(3);
        cluster.powerOff(0);
        run(20);
        commitDelay = Duration.ZERO;
        assertOwnedWithin(6);
    }

    @Test
    void aLateWriteThatLeavesOneVoterDoesNotShortenTheGracePeriodOfTwo() {
        start(2, 1);
        commitDelay = Duration.ofSeconds(10);
        Fault blip = cluster.partition(1);
        run(3);
        reachesArbiter = index -> index == 2;
        commitDelay = Duration.ZERO;
        blip.heal();
        cluster.partition(0, 1);
        cluster.add();
        run(GRACE - 10);
        assertThat(keysOf(0) + keysOf(1)).isEqualTo(KEYS.size());
        cluster.eventually("the newcomer takes over", Duration.ofSeconds(TAKEOVER), () -> keysOf(2) == KEYS.size());
    }

    @Test
    @Tag("slow")
    void aDeletedRecordIsWrittenAgain() {
        start(3, 1);
        cluster.partition(2);
        run(30);
        revocations = 0;
        arbiter.clear();
        run(60);
        assertThat(revocations).isZero();
        assertThat(keysOf(2)).isZero();
    }

    // ---- all members stop ----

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

    // ---- rollouts ----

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
    void aRolloutCanReplaceTheArbiterWithAShortGap() {
        InMemoryArbiter other = new InMemoryArbiter();
        otherArbiters = index -> index >= 3 ? other : null;
        start(3, 1);
        long before = Collections.max(tokens.values());
        for (int i = 0; i < 3; i++) replace(i);
        assertOwnedWithin(10);
        assertThat(Collections.min(tokens.values())).isGreaterThan(before);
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
