package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth;
import dev.grapevine.Ring;
import dev.grapevine.RingOptions;
import java.time.Duration;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** A ring through the accidents of Kubernetes. Every test also checks for second owners and falling tokens. */
class SelfHealingRingTest {
    private static final List<String> KEYS =
            IntStream.range(0, 64).mapToObj(i -> "key-" + i).toList();
    private static final RingOptions THREE = RingOptions.exclusive(3);

    private final InMemoryArbiter arbiter = new InMemoryArbiter();
    private final Map<String, Long> tokens = new HashMap<>();
    private final BitSet deleted = new BitSet();
    private IntPredicate reachesArbiter = index -> true;
    private IntFunction<Map<String, String>> tags = index -> Map.of();
    private IntPredicate hasArbiter = index -> true;
    private RingOptions options = THREE;
    private SimulatedCluster cluster;
    private Deployment<Ring> rings;
    private int starts;
    private int revocations;

    @AfterEach
    void close() {
        cluster.close();
    }

    private void start(int pods, long seed) {
        cluster = SimulatedCluster.of(pods, seed);
        cluster.seedProvider(node -> IntStream.range(0, cluster.size())
                .filter(index -> !deleted.get(index))
                .mapToObj(index -> cluster.host(index).address().toString())
                .toList());
        cluster.settings(index -> {
            Grapevine.Builder builder = Grapevine.builder("pod-" + starts++).tags(tags.apply(index));
            return hasArbiter.test(index) ? builder.arbiter(arbiter.client(() -> reachesArbiter.test(index))) : builder;
        });
        rings = cluster.deploy(this::open);
        run(30);
        assertOwnedWithin(0);
        revocations = 0;
    }

    private Ring open(Grapevine node) {
        Ring ring = node.ring("jobs", options);
        ring.onRevoked(keys -> revocations++);
        ring.onAssigned(assigned -> KEYS.stream()
                .filter(assigned)
                .forEach(key -> ring.fencingToken(key).ifPresent(token -> {
                    assertThat(owners(key)).as("owners of " + key).isEqualTo(1);
                    assertThat(token).isGreaterThanOrEqualTo(tokens.getOrDefault(key, 0L));
                    tokens.put(key, token);
                })));
        return ring;
    }

    private long owners(String key) {
        return cluster.up().stream().filter(node -> rings.on(node).owns(key)).count();
    }

    private long keysOf(int index) {
        return KEYS.stream().filter(rings.on(cluster.node(index))::owns).count();
    }

    private void run(int seconds) {
        cluster.runFor(Duration.ofSeconds(seconds));
    }

    private void assertOwnedWithin(int seconds) {
        cluster.eventually(
                "every key has an owner",
                Duration.ofSeconds(seconds),
                () -> KEYS.stream().allMatch(key -> owners(key) == 1));
    }

    private String reason(int index, NodeHealth.Kind kind) {
        return cluster.node(index).health().reason(kind).orElseThrow().message();
    }

    private void replace(int index) {
        cluster.add().initialSync().join();
        cluster.node(index).close();
        deleted.set(index);
    }

    // ---- with an arbiter ----

    @ParameterizedTest
    @CsvSource({"2", "3", "10", "30"})
    @Tag("slow")
    void theLastSurvivorResumes(int pods) {
        start(pods, 1);
        for (int i = 0; i < pods - 1; i++) cluster.powerOff(i);
        assertOwnedWithin(30);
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
    @Tag("slow")
    void anOutageCostsNothingWhileAllAreConnectedEvenDuringARollout() {
        start(5, 1);
        reachesArbiter = index -> false;
        run(300);
        assertThat(revocations).isZero();
        assertThat(cluster.up()).anyMatch(node -> node.health().has(NodeHealth.Kind.ARBITER_FAILING));
        for (int i = 0; i < 5; i++) {
            replace(i);
            assertOwnedWithin(1);
        }
        run(60);
        assertOwnedWithin(0);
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
    @CsvSource({"0", "1", "2", "3", "4"})
    @Tag("slow")
    void theSideThatReachesTheArbiterOwnsAll(int lone) {
        start(5, 1);
        reachesArbiter = index -> index == lone;
        Fault cut = cluster.partition(lone);
        run(30);
        assertThat(keysOf(lone)).isEqualTo(KEYS.size());
        cut.heal();
        reachesArbiter = index -> true;
        run(15);
        assertOwnedWithin(0);
    }

    @Test
    @Tag("slow")
    void anEvictedMemberCannotTakeOverWhenTheOthersLoseTheArbiter() {
        start(3, 1);
        cluster.partition(2);
        run(60);
        assertThat(reason(2, NodeHealth.Kind.RING_UNAVAILABLE)).contains("runs on members that this node cannot reach");
        reachesArbiter = index -> index == 2;
        run(60);
        assertThat(reason(2, NodeHealth.Kind.RING_UNAVAILABLE)).contains("it may still run at");
        assertOwnedWithin(0);
        replace(0);
        replace(1);
        run(60);
        assertThat(keysOf(2)).as("after all recorded voters were replaced").isZero();
    }

    @Test
    void theFirstPodWithAnArbiterStartsNoSecondRing() {
        hasArbiter = index -> index == 3;
        start(3, 1);
        cluster.partition(0, 1, 2);
        cluster.add();
        run(120);
        assertThat(keysOf(3)).isZero();
    }

    @Test
    void restartedPodsDoNotWaitForOneOnADeadMachine() {
        start(3, 1);
        cluster.powerOff(0);
        cluster.restart(1);
        cluster.restart(2);
        assertOwnedWithin(30);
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
        run(130);
        cluster.powerOff(0);
        cluster.powerOff(1);
        assertOwnedWithin(30);
    }

    @ParameterizedTest
    @CsvSource({"1,alone", "3,one host", "3,required"})
    @Tag("slow")
    void forceDeletedPodsStopBeforeTheirSuccessorStarts(int pods, String why) {
        if (why.equals("one host")) tags = index -> Map.of("host", "worker-1");
        if (why.equals("required")) options = THREE.withGracePeriod(Duration.ZERO);
        start(pods, 1);
        cluster.partition(IntStream.range(0, pods).toArray());
        reachesArbiter = index -> index == pods;
        deleted.set(0, pods);
        cluster.add();
        run(30);
        assertThat(keysOf(pods)).isEqualTo(KEYS.size());
    }

    @Test
    void tokensGrowAcrossAFullStopAlthoughTheClockGoesBack() {
        start(3, 1);
        long before = Collections.max(tokens.values());
        for (int i = 0; i < 3; i++) cluster.powerOff(i);
        deleted.set(1, 3);
        cluster.simulation().setWallOffset(cluster.host(0), -Duration.ofDays(30).toMillis());
        cluster.start(0);
        assertOwnedWithin(30);
        assertThat(rings.on(cluster.node(0)).fencingToken("key-0").orElseThrow())
                .isGreaterThan(before);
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

    @Test
    void aRolloutCanAddTheArbiter() {
        hasArbiter = index -> index >= 3;
        start(3, 1);
        for (int i = 0; i < 3; i++) {
            replace(i);
            assertOwnedWithin(1);
        }
        cluster.powerOff(3);
        cluster.powerOff(4);
        assertOwnedWithin(30);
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

    static LongStream seeds() {
        return LongStream.range(0, Integer.getInteger("grapevine.seeds", 10));
    }

    // ---- without one ----

    @ParameterizedTest
    @CsvSource({"true", "false"})
    @Tag("slow")
    void theRingSaysThatItHasStoppedAndResumesWhenOthersHaveTheAddresses(boolean areUnlisted) {
        hasArbiter = index -> false;
        start(3, 1);
        cluster.crash(1);
        run(3);
        cluster.crash(2);
        deleted.set(1, 3, areUnlisted);
        run(15);
        assertThat(reason(0, NodeHealth.Kind.RING_UNAVAILABLE)).contains("no quorum");
        deleted.clear();
        cluster.start(1);
        cluster.start(2);
        assertOwnedWithin(30);
    }

    @Test
    @Tag("slow")
    void aDeletedPodIsNoProofOfDeath() {
        hasArbiter = index -> false;
        start(3, 1);
        cluster.partition(1, 2);
        deleted.set(1, 3);
        cluster.add();
        cluster.add();
        run(120);
        assertThat(keysOf(1) + keysOf(2)).isEqualTo(KEYS.size());
    }

    @ParameterizedTest
    @CsvSource({"zone,3,1", "zone,3,2", "zone,5,1", "zone,5,2", "host,3,1", "host,3,2"})
    @Tag("slow")
    void votersMoveBackAfterAFault(String tag, int voters, int second) {
        hasArbiter = index -> false;
        options = RingOptions.exclusive(voters);
        tags = index -> Map.of(tag, "domain-" + (index < 9 ? index % 3 : 0));
        start(9, 1);
        for (int lost : new int[] {0, second}) {
            for (int i = lost; i < 9; i += 3) cluster.powerOff(i);
            assertOwnedWithin(6);
            run(30);
            for (int i = 0; i < 3; i++) cluster.add();
            run(30);
        }
    }

    @ParameterizedTest
    @CsvSource({"0,1", "1,2", "2,3", "3,0", "0,2", "1,3"})
    @Tag("slow")
    void aDrainRightAfterALossStopsNothing(int lost, int drained) {
        hasArbiter = index -> false;
        start(4, 1);
        cluster.powerOff(lost);
        run(2);
        cluster.node(drained).close();
        assertOwnedWithin(10);
    }

    @Test
    void aLongerLeaseOutlastsAPauseAndDelaysTheFailover() {
        hasArbiter = index -> false;
        start(3, 1);
        options = THREE.withLeaseTime(Duration.ofSeconds(30));
        cluster.add();
        run(10);
        revocations = 0;
        cluster.pause(3);
        run(15);
        cluster.resume(3);
        run(10);
        assertThat(revocations).isZero();
        cluster.partition(3);
        run(31);
        assertOwnedWithin(3);
    }

    @ParameterizedTest
    @CsvSource({"true,5", "true,70", "false,5"})
    @Tag("slow")
    void aPodThatKeepsPausingGetsNoKeysUntilItIsSteady(boolean isExclusive, int runSeconds) {
        hasArbiter = index -> false;
        options = isExclusive ? THREE : RingOptions.DEFAULT;
        start(4, 1);
        for (int pause = 0; pause < 12; pause++) {
            if (pause == 3) revocations = 0;
            cluster.pause(0);
            run(7);
            cluster.resume(0);
            run(runSeconds);
        }
        assertThat(revocations).isZero();
        assertOwnedWithin(0);
        run(180);
        assertThat(keysOf(0)).isPositive();
    }

    @Test
    void membersThatAllPauseKeepTheirKeys() {
        hasArbiter = index -> false;
        options = RingOptions.DEFAULT;
        start(3, 1);
        for (int pause = 0; pause < 5; pause++) {
            for (int i = 0; i < 3; i++) cluster.pause(i);
            run(3);
            for (int i = 0; i < 3; i++) cluster.resume(i);
            run(5);
            assertOwnedWithin(0);
        }
    }

    @ParameterizedTest
    @CsvSource({"2,0", "2,1", "3,0"})
    @Tag("slow")
    void aPodThatWakesUpDoesNotBlameTheOthers(int pods, int paused) {
        start(pods, 1);
        for (int pause = 0; pause < 6; pause++) {
            cluster.pause(paused);
            run(5);
            cluster.resume(paused);
            run(8);
        }
        assertThat(keysOf(1 - paused)).isPositive();
    }
}
