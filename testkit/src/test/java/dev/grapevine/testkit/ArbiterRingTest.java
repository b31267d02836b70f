package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Metric;
import dev.grapevine.NodeHealth;
import dev.grapevine.RingOptions;
import dev.grapevine.core.Limit;
import java.time.Duration;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A ring with an arbiter through crashes and partitions. */
class ArbiterRingTest extends RingWithArbiter {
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

    /**
     * The first node hears nothing, makes itself the only voter, says so, and pauses. The second replaces it, but that news is lost.
     * Each then renews only with itself, and the second could take the other's keys only after the grace period.
     */
    @Test
    void aSoleVoterLearnsThatAMemberHasReplacedIt() {
        start(2, 1);
        run(10);
        int first = leader;
        int second = 1 - first;
        Fault deaf = cluster.oneWay(second, first);
        beforeChange = index -> {
            if (index == second) cluster.runFor(Duration.ofMillis(500)); // so that the first wins
        };
        afterWrite = index -> {
            if (index == first) cluster.after(Duration.ofMillis(10), () -> cluster.pause(first));
        };
        cluster.eventually("it is replaced", Duration.ofSeconds(10), () -> leader == second);
        afterWrite = index -> {};
        cluster.runFor(Duration.ofMillis(100));
        deaf.heal();
        cluster.resume(first);

        run(15);
        assertOwnedWithin(0);
    }

    @Test
    void aMemberThatHasNotReadTheArbiterYetDoesNotSayThatItIsEmpty() {
        options = RingOptions.exclusive();
        start(1, 1);
        readTime = Duration.ofSeconds(8);
        cluster.crash(0);
        cluster.start(0);
        run(4);
        assertThat(rings.on(cluster.node(0)).unavailableReason().orElseThrow()).contains("the arbiter's first answer");
    }

    /** It takes half a minute to declare three nodes failed when none answers. */
    @Test
    void aSurvivorThatHasGivenUpItsKeysForFlappingTakesAllWhenTheOthersAreEvicted() {
        start(4, 1);
        run(30);
        for (int flap = 0; flap < 3; flap++) {
            cluster.pause(0);
            run(6);
            cluster.resume(0);
            run(10);
        }
        assertThat(keysOf(0)).isZero();

        for (int i = 1; i < 4; i++) cluster.powerOff(i);
        assertOwnedWithin(6);
    }

    /** The first crash stops the renewals, but voters go on responding until the last. */
    @ParameterizedTest
    @ValueSource(ints = {0, 40, 80})
    @Tag("slow")
    void membersWithoutAVoteKeepTheirLeasesWhenAllVotersCrash(int everyMillis) {
        start(25, 1);
        for (int i = 0; i < 2; i++) cluster.add();
        run(10);
        for (int i = 0; i < 25; i++) {
            int victim = i;
            cluster.after(Duration.ofMillis((long) i * everyMillis), () -> cluster.powerOff(victim));
        }
        assertKeepsItsLease(GRACE, 25, 26);
        assertThat(keysOf(25) + keysOf(26)).as("the voters may only be cut off").isLessThan(KEYS.size());
        assertThat(cluster.node(25).health().reasons().toString())
                .contains("RING_DEGRADED", "has lost all its voters", "for 59 s");
        assertKeepsItsLease(TAKEOVER + 4 - GRACE, 25, 26);
        assertOwnedWithin(0);
        assertThat(cluster.node(25).health().reasons().toString()).doesNotContain("has lost all its voters");
    }

    /** Nobody is evicted when the grace period ends, so nothing else calls for a new configuration. */
    @Test
    @Tag("slow")
    void theWaitForReplacedVotersEndsAlsoIfTheyHaveComeBack() {
        start(25, 1);
        for (int i = 0; i < 2; i++) cluster.add();
        run(10);
        for (int i = 0; i < 25; i++) cluster.pause(i);
        BooleanSupplier reportsWait =
                () -> cluster.node(25).health().reasons().toString().contains("has lost all its voters");
        cluster.eventually("it has replaced the voters", Duration.ofSeconds(30), reportsWait);
        for (int i = 0; i < 25; i++) cluster.resume(i);
        run(TAKEOVER + 20);
        assertOwnedWithin(0);

        cluster.powerOff(26); // it has no vote, so only the end of its lease changes the configuration
        cluster.always(
                "an ordinary crash is reported as one", Duration.ofSeconds(10), () -> !reportsWait.getAsBoolean());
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

    /** Each attempt to drop the crashed voters waits for an ack of one that has crashed since. */
    @ParameterizedTest
    @ValueSource(ints = {400, 500, 600})
    void crashesThatFollowEachOtherForLongerThanALeaseCostTheSurvivorsNothing(int everyMillis) {
        start(14, 1);
        for (int i = 0; i < 12; i++) {
            int victim = i;
            cluster.after(Duration.ofMillis((long) i * everyMillis), () -> cluster.powerOff(victim));
        }
        assertKeepsItsLease(14, 12, 13);
        assertOwnedWithin(0);
    }

    /** The voters change several times, and members without a vote must renew in between. Their parents may have crashed. */
    @ParameterizedTest
    @MethodSource("seeds")
    @Tag("slow")
    void aZoneThatGoesDownWithinSecondsCostsMembersWithoutAVoteNothing(long seed) {
        options = RingOptions.exclusive();
        start(60, seed);
        Random random = new Random(new SplittableRandom(seed).nextLong());
        int[] shuffled = random.ints(0, 60).distinct().limit(60).toArray();
        for (int victim : Arrays.copyOf(shuffled, 20))
            cluster.after(Duration.ofMillis(random.nextInt(3_000)), () -> cluster.powerOff(victim));
        assertKeepsItsLease(10, Arrays.copyOfRange(shuffled, 20, 60));
        assertOwnedWithin(0);
    }

    /** Starts a ring like one of more than 25 nodes, in which only the pods 0 to 2 of seven vote. */
    private void startWithThreeVoters() {
        options = RingOptions.exclusive();
        limits = Map.of(Limit.VOTERS, 3);
        start(3, 1);
        // Once there are three, a voter is replaced only by one that spreads them better.
        for (int i = 0; i < 4; i++) cluster.add();
        run(10);
    }

    private long voters() {
        return (long) cluster.node(6)
                .meters()
                .read(Metric.RING_VOTERS::equals)
                .getFirst()
                .value();
    }

    @Test
    void aVoterIsReplacedOnlyWhenNoMemberHasMissedARenewal() {
        startWithThreeVoters();
        cluster.powerOff(0);
        run(3);
        assertThat(voters()).isEqualTo(2);

        cluster.pause(4); // it is overdue when the lease of the crashed voter ends
        cluster.always("no voter is added", Duration.ofMillis(2_500), () -> voters() == 2);
        cluster.resume(4);

        cluster.eventually("a voter is added", Duration.ofSeconds(1), () -> voters() == 3);
    }

    @Test
    void aMemberThatHasReplacedAllVotersDoesNotStayTheOnlyOneForTheirGracePeriod() {
        startWithThreeVoters();
        for (int voter = 0; voter < 3; voter++) cluster.powerOff(voter);
        // When the others are back, the crashed ones are overdue, and stay so until they can be evicted.
        Fault cut = cluster.partition(6);
        reachesArbiter = index -> index == 6;
        assertKeepsItsLease(4, 6);
        cut.heal();
        reachesArbiter = index -> true;

        assertKeepsItsLease(4, 6);
        assertThat(voters()).isEqualTo(3);

        assertKeepsItsLease(TAKEOVER + 4 - 8, 3, 4, 5, 6);
        assertOwnedWithin(0);
    }

    @Test
    void onlyVotersCountForTheLargerSide() {
        startWithThreeVoters();
        cluster.partition(1, 2);
        assertKeepsItsLease(6, 1, 2);
        assertOwnedWithin(0);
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

    /** The voters of the larger side must not wait for the turns of those that they are about to drop. */
    @Test
    void theLargerSideGoesOnThoughTheSmallerOneHasTheFirstVoters() {
        options = RingOptions.exclusive();
        start(7, 1);
        for (int i = 0; i < 10; i++) cluster.add();
        run(15);
        cluster.partition(IntStream.range(0, 7).toArray());
        assertKeepsItsLease(6, IntStream.range(7, 17).toArray());
        assertOwnedWithin(0);
    }

    /** All renew together after a change. After hours of drift, some voters miss the other side up to a second before the rest do. */
    @ParameterizedTest
    @MethodSource("sizesAndSeeds")
    @Tag("slow")
    void theLargerSideGoesOnWheneverItsVotersRenew(int size, long seed) {
        options = RingOptions.exclusive();
        readTime = writeTime = Duration.ofMillis(20);
        start(size, seed);
        run(5);
        Random random = new Random(new SplittableRandom(seed).nextLong());
        for (int i = 0; i < size; i++) cluster.simulation().drift(cluster.host(i), random.nextLong(50_000_000));
        cluster.runFor(Duration.ofMillis(20_000 + random.nextInt(1_000)));
        for (int i = 0; i < size; i++) cluster.simulation().drift(cluster.host(i), 0);

        int[] shuffled = random.ints(0, size).distinct().limit(size).toArray();
        cluster.partition(Arrays.copyOf(shuffled, size / 2));
        assertKeepsItsLease(6, Arrays.copyOfRange(shuffled, size / 2, size));
        assertOwnedWithin(0);
    }

    static Stream<Arguments> sizesAndSeeds() {
        return IntStream.of(3, 5, 9, 17).boxed().flatMap(size -> seeds().mapToObj(seed -> Arguments.of(size, seed)));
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
}
