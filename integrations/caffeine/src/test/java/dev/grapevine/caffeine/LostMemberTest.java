package dev.grapevine.caffeine;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import com.github.benmanes.caffeine.cache.Caffeine;
import dev.grapevine.Grapevine;
import dev.grapevine.Metric;
import dev.grapevine.NodeHealth;
import dev.grapevine.testkit.Deployment;
import dev.grapevine.testkit.Fault;
import dev.grapevine.testkit.SimulatedCluster;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the loss of a member costs the caches of the others, and how stale it can leave them. */
class LostMemberTest {
    private static final int KEYS = 150;
    private static final Duration LONGEST_PASS = ofMinutes(8);

    private record Clear(String node, String cache, Duration at) {}

    @AutoClose
    private final SimulatedCluster cluster = SimulatedCluster.of(3, Long.getLong("grapevine.seed", 1));

    private final List<Clear> clears = new ArrayList<>();
    private final Deployment<ClusterCache<Integer, String>> caches = cluster.deploy(node -> {
        node.meters().onSample(sample -> {
            if (sample.metric() == Metric.CACHE_CLEARS)
                clears.add(new Clear(node.name(), sample.tags().getFirst(), cluster.now()));
        });
        return open(node, "c");
    });

    private static ClusterCache<Integer, String> open(Grapevine node, String name) {
        return ClusterCache.of(
                node, name, Caffeine.newBuilder().executor(Runnable::run).build());
    }

    @BeforeEach
    void settle() {
        cluster.awaitJoined();
        cluster.runFor(ofSeconds(3));
        for (Grapevine node : cluster.up()) fill(caches.on(node));
        clears.clear();
    }

    /** Returns how many keys had to be loaded. */
    private static int fill(ClusterCache<Integer, String> cache) {
        int missing = KEYS - size(cache);
        for (int key = 0; key < KEYS; key++) cache.get(key, absent -> "old");
        return missing;
    }

    private static int size(ClusterCache<Integer, String> cache) {
        return (int) IntStream.range(0, KEYS)
                .filter(key -> cache.getIfPresent(key) != null)
                .count();
    }

    private ClusterCache<Integer, String> cache(int index) {
        return caches.on(cluster.node(index));
    }

    /** Reads all keys once a second, and returns the loads of each second. */
    private List<Integer> read(int index, int seconds) {
        List<Integer> loads = new ArrayList<>();
        for (int second = 0; second < seconds; second++) {
            cluster.runFor(ofSeconds(1));
            loads.add(fill(cache(index)));
        }
        return loads.stream().filter(count -> count > 0).toList();
    }

    private List<Clear> clearsOf(int index) {
        return clears.stream()
                .filter(clear -> clear.node().equals(cluster.node(index).name()))
                .toList();
    }

    private void assertAllKeepTheirEntries() {
        for (Grapevine node : cluster.up()) fill(caches.on(node));
        cluster.runFor(ofSeconds(70));
        for (Grapevine node : cluster.up())
            assertThat(size(caches.on(node))).as(node.name()).isEqualTo(KEYS);
    }

    private void assertAllExpire(int index, Duration within) {
        fill(cache(index));
        cluster.runFor(within.plusSeconds(1));
        assertThat(size(cache(index))).isZero();
    }

    @Test
    void aCrashClearsOnceInTurnsAndIsLogged() {
        PrintStream original = System.err;
        ByteArrayOutputStream log = new ByteArrayOutputStream();
        System.setErr(new PrintStream(log, true, StandardCharsets.UTF_8));
        try {
            cluster.crash(2);
            assertThat(read(0, 10)).containsExactly(KEYS);
        } finally {
            System.setErr(original);
        }
        assertAllKeepTheirEntries();
        assertThat(clears).hasSize(2);
        assertThat(clears.get(1).at().minus(clears.get(0).at())).isGreaterThan(ofSeconds(1));
        assertThat(log.toString(StandardCharsets.UTF_8).lines().filter(line -> line.contains("cache c:")))
                .hasSize(2)
                .allMatch(line -> line.contains("cleared 150 entries") && line.contains("node-2 has crashed"));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 10})
    void aRestartAfterACrashDoesNotClearAgain(int secondsDown) {
        cache(2).invalidate(-1);
        cluster.runFor(ofSeconds(1));
        cluster.crash(2);
        cluster.after(ofSeconds(secondsDown), () -> cluster.start(2));
        assertThat(read(0, 50)).containsExactly(KEYS);
    }

    @Test
    void aSuccessorWithAnotherNameAtTheSameAddressProvesTheCrash() {
        AtomicInteger starts = new AtomicInteger();
        cluster.settings(index -> Grapevine.builder("pod-" + starts.incrementAndGet()));
        settle();
        cluster.restart(2);
        assertThat(read(0, 70)).containsExactly(KEYS);
    }

    @Test
    void theRemovalOfACrashedMemberDoesNotClearAgain() {
        cluster.crash(2);
        cluster.after(ofSeconds(10), () -> cluster.node(0).forceLeave("node-2"));
        assertThat(read(1, 50)).containsExactly(KEYS);
    }

    @Test
    void aLeaveCostsNothing() {
        cluster.node(2).close();
        assertThat(read(0, 40)).isEmpty();
    }

    @Test
    void aLoneSurvivorOfCrashesKeepsItsEntriesAndTrustsThem() {
        cluster.crash(1);
        assertThat(read(0, 10)).containsExactly(KEYS);
        cluster.crash(2);
        assertThat(read(0, 70)).containsExactly(KEYS);
        assertThat(cluster.node(0).health().has(NodeHealth.Kind.CACHE_UNRELIABLE))
                .isFalse();
    }

    @Test
    void crashesAtTheSameTimeClearAtMostOnceEach() {
        cluster.add();
        cluster.add();
        settle();
        cluster.crash(3);
        cluster.crash(4);
        assertThat(read(0, 15)).containsOnly(KEYS).hasSizeBetween(1, 2);
        assertAllKeepTheirEntries();
    }

    @Test
    void laterMembersKnowOfACrashAfterAllWitnessesHaveLeft() {
        cluster.crash(2);
        cluster.runFor(ofSeconds(10));
        for (int witness = 0; witness < 2; witness++) {
            cluster.add();
            cluster.runFor(ofSeconds(3));
        }
        cluster.node(0).close();
        cluster.node(1).close();
        cluster.runFor(ofSeconds(3));
        assertAllKeepTheirEntries();
    }

    @Test
    void aCacheThatIsOpenedAfterACrashKeepsItsEntries() {
        for (Grapevine node : cluster.up()) {
            caches.on(node).close();
            ClusterCache.announceApplication(node, "orders");
        }
        cluster.runFor(ofSeconds(1));
        cluster.crash(2);
        cluster.runFor(ofSeconds(10));
        ClusterCache<Integer, String> late = open(cluster.node(0), "late");
        fill(late);
        cluster.runFor(ofSeconds(40));
        assertThat(size(late)).isEqualTo(KEYS);
    }

    @Test
    void theCachesOfOneMemberTakeTurnsToo() {
        for (Grapevine node : cluster.up())
            for (int i = 0; i < 20; i++) open(node, "c" + i).get(1, absent -> "old");
        cluster.runFor(ofSeconds(2));
        cluster.crash(2);
        cluster.runFor(ofSeconds(40));
        List<Clear> own = clearsOf(0);
        assertThat(own).extracting(Clear::cache).hasSize(21).doesNotHaveDuplicates();
        assertThat(own.get(10).at().minus(own.getFirst().at())).isGreaterThan(ofMillis(500));
        assertThat(own.getLast().at().minus(own.get(10).at())).isGreaterThan(ofMillis(500));
    }

    @Test
    void aLoadOfAnEmptyCacheDoesNotOutliveACrash() {
        cache(0).invalidateAll();
        cache(0).get(1, absent -> {
            cluster.crash(2);
            cluster.runFor(ofSeconds(5));
            return "old";
        });
        assertThat(cache(0).getIfPresent(1)).isNull();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLostHostClearsOnceAndThenEntriesExpireGraduallyUntilItIsSettled(boolean restarts) {
        cluster.powerOff(2);
        cluster.after(ofSeconds(40), () -> {
            if (restarts) cluster.start(2);
            else cluster.node(0).forceLeave("node-2");
        });
        assertThat(read(0, 110)).filteredOn(loads -> loads > KEYS / 5).containsExactly(KEYS);
        assertThat(clearsOf(0)).hasSize(1);
        assertAllKeepTheirEntries();
    }

    @Test
    void aLostHostCostsOneClearInTheFirstHourAndAPartitionLeavesNothingStaleOnEitherSide() {
        cluster.partition(2); // to the others, that is a lost host
        assertThat(read(0, 60)).containsExactly(KEYS);
        assertAllExpire(2, LONGEST_PASS);
        Grapevine late = cluster.add();
        cluster.runFor(ofSeconds(5));
        fill(caches.on(late));
        cluster.runFor(ofMinutes(50));
        assertThat(size(cache(0))).isEqualTo(KEYS);
        assertAllExpire(2, LONGEST_PASS);

        cluster.runFor(ofMinutes(22));
        assertThat(size(cache(0))).isBetween(KEYS / 4, KEYS * 3 / 4);
        cluster.runFor(ofMinutes(42));
        for (Grapevine node : cluster.up())
            assertThat(size(caches.on(node))).as(node.name()).isZero();
        assertThat(clearsOf(0)).hasSize(1);
    }

    @Test
    @Tag("nightly")
    void aFirewallThatMakesARunningMemberLookCrashedLeavesNothingStaleEither() {
        cluster.dropUdp(2);
        cluster.rejectTcp(2);
        cluster.runFor(ofSeconds(60));
        assertThat(cluster.node(0).why("node-2").getLast().toString()).containsIgnoringCase("refused");
        for (Grapevine node : cluster.up()) fill(caches.on(node));
        cluster.runFor(ofMinutes(50));
        assertThat(size(cache(0))).isEqualTo(KEYS);
        cluster.crash(1); // which must not start the hour anew
        cluster.runFor(ofSeconds(30));
        for (Grapevine node : cluster.up()) fill(caches.on(node));
        cluster.runFor(ofMinutes(71));
        for (Grapevine node : cluster.up())
            assertThat(size(caches.on(node))).as(node.name()).isZero();
    }

    @Test
    void membersThatHaveReapedEachOtherStillExpireTheirEntries() {
        cluster.settings(index -> Grapevine.builder("node-" + index).reapFailedAfter(ofSeconds(30)));
        settle();
        cluster.partition(2);
        cluster.runFor(ofMinutes(3));
        assertAllExpire(2, LONGEST_PASS);
        assertAllExpire(0, ofMinutes(120));
    }

    @Test
    void aMemberThatCannotJoinExpiresItsEntriesUntilItHas() {
        cluster.node(2).close();
        Fault partition = cluster.partition(2);
        cluster.start(2);
        assertAllExpire(2, ofSeconds(40));
        partition.heal();
        cluster.awaitJoined();
        cluster.runFor(ofSeconds(10));
        assertAllKeepTheirEntries();
    }

    @Test
    void aLateJoinerDropsWhatAMemberThatItNeverMetHasEvicted() {
        cluster.node(2).close();
        Fault partition = cluster.partition(2);
        cluster.start(2);
        cluster.runFor(ofSeconds(5));
        fill(cache(2));
        cache(1).invalidate(1);
        cluster.node(1).close();
        cluster.runFor(ofSeconds(1));
        partition.heal();
        cluster.awaitJoined();
        cluster.eventually("a clear", ofSeconds(6), () -> size(cache(2)) == 0);
    }

    @Test
    void theEvictionsOfASuccessorThatJoinsLateAreNotLost() {
        cache(2).invalidate(-1);
        cluster.runFor(ofSeconds(1));
        cluster.crash(2);
        read(0, 10);
        Fault partition = cluster.partition(2);
        cluster.start(2);
        cache(2).invalidate(1);
        cluster.runFor(ofMinutes(2));
        partition.heal();
        cluster.awaitJoined();
        cluster.eventually("the eviction", ofSeconds(5), () -> cache(0).getIfPresent(1) == null);
    }

    @Test
    void entriesStopExpiringWhenAPartitionHeals() {
        Fault partition = cluster.partition(2);
        read(0, 30);
        partition.heal();
        cluster.awaitJoined();
        cluster.runFor(ofSeconds(10));
        assertAllKeepTheirEntries();
    }
}
