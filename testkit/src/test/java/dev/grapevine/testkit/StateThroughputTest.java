package dev.grapevine.testkit;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.WriteResult;
import dev.grapevine.sim.Latency;
import dev.grapevine.sim.Link;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The network and the receivers set the pace of replicated state. Processors are infinitely fast in virtual time, so a
 * constant or a timer that limits a rate shows here. Under loss the limit is the simulator's TCP, which waits 200 ms for
 * each lost segment.
 */
class StateThroughputTest {
    private static final int VALUE_BYTES = 1_000;

    @ParameterizedTest(name = "{0}")
    @CsvSource({"healthy, 150", "1 % loss, 1500", "TCP blocked, 1000"})
    @Tag("slow")
    void threeWritersReplicateAtTheSpeedOfTheNetwork(String network, int maxMillis) {
        // Under loss, one run takes between four and thirteen retransmission timeouts, by chance.
        List<Duration> times = LongStream.rangeClosed(1, network.contains("loss") ? 9 : 1)
                .mapToObj(seed -> replicateFromThreeWriters(network, seed))
                .sorted()
                .toList();
        assertThat(times.get(times.size() / 2)).as("the median").isLessThan(ofMillis(maxMillis));
    }

    private static Duration replicateFromThreeWriters(String network, long seed) {
        try (SimulatedCluster cluster = SimulatedCluster.of(3, seed)) {
            settle(cluster);
            impair(cluster, network);
            Duration start = cluster.now();
            for (int i = 0; i < 15_000; i++) map(cluster.node(i % 3)).put("k" + i, new byte[200]);
            awaitSize(cluster, cluster.nodes(), 15_000);
            assertThat(sentBytes(cluster)).as("two copies").isLessThan(15_000L * 220 * 2 * 5 / 4);
            return cluster.now().minus(start);
        }
    }

    @ParameterizedTest(name = "{0}, values of {1} bytes, tombstones collected: {2}")
    @CsvSource({
        "healthy, 1000, false, 1000",
        "healthy, 1000, true, 1000",
        "healthy, 4000, false, 1000",
        "healthy, 1000000, false, 1000",
        "1 % loss, 1000, false, 8000",
        "TCP blocked, 1000, false, 2000"
    })
    @Tag("slow")
    void aNewMemberReceivesOneCopyAtTheSpeedOfTheNetwork(
            String network, int valueBytes, boolean hasCollected, int maxMillis) {
        try (SimulatedCluster cluster = start(3, "healthy")) {
            int bytes = 9_000_000;
            for (int i = 0; i < bytes / valueBytes; i++)
                map(cluster.node(i % 3)).put("k" + i, value(cluster, valueBytes));
            if (hasCollected) { // a newcomer must then reconcile
                cluster.node(0).state().set("set", Codec.STRING).add("gone").join();
                cluster.node(0).state().set("set", Codec.STRING).remove("gone").join();
            }
            cluster.runFor(ofSeconds(30));
            long before = sentBytes(cluster);
            impair(cluster, network);
            Duration start = cluster.now();
            cluster.add().initialSync().join();
            assertThat(cluster.now().minus(start)).isLessThan(ofMillis(maxMillis));
            assertThat(map(cluster.node(3)).keys()).hasSize(bytes / valueBytes);
            assertThat(sentBytes(cluster) - before).isLessThan(bytes * 11L / 10);
        }
    }

    @GrapevineTest(nodes = 40, seeds = 1)
    @Tag("slow")
    void aStreamOfWritesCostsNoMemberMoreThanAFewCopies(SimulatedCluster cluster) {
        settle(cluster);
        for (int i = 0; i < 2_000; i++) {
            map(cluster.node(0)).put("k" + i, new byte[VALUE_BYTES]);
            if (i % 20 == 0) cluster.runFor(ofMillis(10));
        }
        cluster.eventually("all have all", ofMillis(100), () -> hasSize(cluster.nodes(), 2_000));
        long copyBytes = 2_000L * (VALUE_BYTES + 20);
        assertThat(sentBytes(cluster)).isLessThan(39 * copyBytes * 11 / 10);
        for (Grapevine node : cluster.nodes())
            assertThat(node.state().status().sentBytes()).isLessThan(7 * copyBytes);
    }

    /** Four copies of 1 MB take 63 s at the limit. The writes come in several streams, and each could add followers. */
    @Test
    @Tag("slow")
    void underABandwidthLimitNoMemberGathersFollowers() {
        try (SimulatedCluster cluster = SimulatedCluster.of(30, 1)) {
            cluster.settings(i -> Grapevine.builder("n" + i).stateBytesPerSecond(64 << 10));
            settle(cluster);
            for (int i = 0; i < 1_000; i++) map(cluster.node(0)).put("k" + i, value(cluster, VALUE_BYTES));
            cluster.runFor(ofSeconds(63 * 5 / 4)); // allows for a fifth follower
            assertThat(hasSize(cluster.nodes(), 1_000)).isTrue();
        }
    }

    /** The first value needs three seconds to reach the four followers, in which most members gossip with the writer. */
    @GrapevineTest(nodes = 20, seeds = 1)
    @Tag("slow")
    void aWriterOnASlowLinkServesOnlyItsFollowers(SimulatedCluster cluster) {
        settle(cluster);
        cluster.simulation().bandwidth(cluster.host(0), 1_250_000);
        // A member that gossips with the writer before the followers' pulls have arrived becomes one more.
        cluster.after(ofMillis(15), cluster.dropUdp(0)::heal);
        cluster.runFor(ofMillis(5));
        for (int i = 0; i < 3; i++) map(cluster.node(0)).put("k" + i, value(cluster, 900_000));
        cluster.eventually("all have all", ofSeconds(60), () -> hasSize(cluster.nodes(), 3));
        assertThat(cluster.node(0).state().status().sentBytes() / (3 * 900_000))
                .as("copies")
                .isLessThanOrEqualTo(4);
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    @Tag("slow")
    void aSlowLinkHoldsTheWriterBackUntilItsQueueIsFull(SimulatedCluster cluster) {
        cluster.settings(i -> Grapevine.builder("n" + i).heapBytes(128 << 20));
        settle(cluster);
        cluster.simulation().bandwidth(cluster.host(0), 300_000);
        List<CompletableFuture<WriteResult>> writes = new ArrayList<>();
        for (int i = 0; i < 5_900; i++) writes.add(map(cluster.node(0)).put("k" + i, new byte[VALUE_BYTES]));
        cluster.runFor(ofMillis(1));
        for (int i = 5_900; i < 9_000; i++) writes.add(map(cluster.node(0)).put("k" + i, new byte[VALUE_BYTES]));
        assertThatThrownBy(writes.getLast()::join).hasMessageContaining("write queue is full");
        cluster.always(
                "the writer is at most a second ahead, and nobody fails",
                ofSeconds(30),
                () -> size(cluster.node(0)) - size(cluster.node(1)) < 300
                        && cluster.node(1).liveMembers() == 2);
        assertThat(writes).allMatch(CompletableFuture::isDone);
        writes.removeIf(CompletableFuture::isCompletedExceptionally);
        assertThat(size(cluster.node(1))).isEqualTo(writes.size()).isGreaterThan(5_900);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    @Tag("slow")
    void aSilentMemberHoldsTheWriterBackForOneSecond(SimulatedCluster cluster) {
        settle(cluster);
        cluster.pause(2);
        Duration start = cluster.now();
        for (int i = 0; i < 14_000; i++) map(cluster.node(0)).put("k" + i, new byte[VALUE_BYTES]);
        awaitSize(cluster, cluster.nodes().subList(0, 2), 14_000);
        assertThat(cluster.now().minus(start)).isBetween(ofMillis(1_000), ofMillis(1_400));
        cluster.resume(2);
        awaitSize(cluster, cluster.nodes(), 14_000);
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void furtherOffersDoNotExtendTheWaitForASilentMember(SimulatedCluster cluster) {
        cluster.settings(i -> Grapevine.builder("n" + i).heapBytes(128 << 20));
        settle(cluster);
        cluster.pause(1);
        LwwMap<byte[]> map = map(cluster.node(0));
        for (int i = 0; i < 3; i++) {
            for (int j = 0; j < 500; j++) map.put("k" + j, new byte[VALUE_BYTES]);
            cluster.runFor(ofMillis(400));
        }
        for (int j = 0; j < 2_000; j++) map.put("k" + j, new byte[VALUE_BYTES]);
        CompletableFuture<WriteResult> last = map.put("last", new byte[VALUE_BYTES]);
        cluster.runFor(ofMillis(300));
        assertThat(last).isCompleted();
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    @Tag("slow")
    void aMemberThatStaysSlowHoldsTheWriterBackForTenSeconds(SimulatedCluster cluster) {
        assertHeldBackForTenSeconds(cluster, 90_000_000);
    }

    /** The first window takes the slow follower so long that the stream ends, and the fast one stops pulling for over 2 s. */
    @GrapevineTest(nodes = 3, seeds = 1)
    @Tag("slow")
    void aFastFollowerIsNotForgottenWhileTheWriterWaitsForASlowOne(SimulatedCluster cluster) {
        assertHeldBackForTenSeconds(cluster, 120_000_000);
    }

    private static void assertHeldBackForTenSeconds(SimulatedCluster cluster, long latencyNanos) {
        settle(cluster);
        Duration start = cluster.now(); // the ten seconds count from when it last kept up, with these writes
        for (int i = 0; i < 100; i++) map(cluster.node(0)).put("k" + i, new byte[VALUE_BYTES]);
        awaitSize(cluster, cluster.nodes(), 100);
        Link slow = Link.LAN.latency(new Latency.Constant(latencyNanos));
        cluster.simulation().network().link(cluster.host(0), cluster.host(2), slow);
        cluster.simulation().network().link(cluster.host(2), cluster.host(0), slow);
        for (int i = 100; i < 22_000; i++) map(cluster.node(0)).put("k" + i, new byte[VALUE_BYTES]);
        awaitSize(cluster, cluster.nodes().subList(0, 2), 22_000);
        assertThat(cluster.now().minus(start)).isBetween(ofSeconds(10), ofSeconds(11));
    }

    /** Both ends have measured a round trip in the LAN, and take the longer one for a queue at first. */
    @Test
    @Tag("slow")
    void aFlowRecoversWhenItsLinkGetsLonger() {
        assertThat(timeOverALongLink(true)).isLessThan(timeOverALongLink(false).multipliedBy(2));
    }

    private static Duration timeOverALongLink(boolean beginsInTheLan) {
        try (SimulatedCluster cluster = start(2, "healthy")) {
            for (int i = 0; i < 100; i++) map(cluster.node(0)).put("k" + i, new byte[VALUE_BYTES]);
            awaitSize(cluster, cluster.nodes(), 100);
            Link link = Link.LAN.latency(new Latency.Constant(150_000_000));
            cluster.simulation().network().link(cluster.host(0), cluster.host(1), link);
            cluster.simulation().network().link(cluster.host(1), cluster.host(0), link);
            if (!beginsInTheLan) cluster.runFor(ofSeconds(10));
            Duration start = cluster.now();
            for (int i = 100; i < 16_000; i++) map(cluster.node(0)).put("k" + i, new byte[VALUE_BYTES]);
            awaitSize(cluster, cluster.nodes(), 16_000);
            return cluster.now().minus(start);
        }
    }

    @ParameterizedTest(name = "values of {0} bytes")
    @ValueSource(ints = {1_000, 20_000, 2_000_000})
    void valuesCrossASlowLinkOnce(int valueBytes) {
        try (SimulatedCluster cluster = start(2, "healthy")) {
            cluster.simulation().bandwidth(cluster.host(0), 100_000);
            int count = 2_000_000 / valueBytes;
            for (int i = 0; i < count; i++) map(cluster.node(0)).put("k" + i, value(cluster, valueBytes));
            cluster.eventually("they have arrived", ofSeconds(30), () -> size(cluster.node(1)) == count);
            assertThat(sentBytes(cluster)).isLessThan(2_300_000);
        }
    }

    @GrapevineTest(nodes = 2, seeds = 2)
    void aLargeValueCrossesAVerySlowLink(SimulatedCluster cluster) {
        settle(cluster);
        cluster.simulation().bandwidth(cluster.host(0), 30_000);
        map(cluster.node(0)).put("k", value(cluster, 2_000_000));
        cluster.eventually("it has arrived", ofSeconds(300), () -> size(cluster.node(1)) == 1);
    }

    /** These seeds end in long quarantines if the transfer delays probes. */
    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {75, 202, 3188138707825158638L})
    void aVerySlowLinkIsNotMistakenForALongOne(long seed) {
        try (SimulatedCluster cluster = SimulatedCluster.of(2, seed)) {
            aLargeValueCrossesAVerySlowLink(cluster);
        }
    }

    private static SimulatedCluster start(int nodes, String network) {
        SimulatedCluster cluster = SimulatedCluster.of(nodes, 1);
        settle(cluster);
        impair(cluster, network);
        return cluster;
    }

    // Until the members' cached member lists are complete too.
    private static void settle(SimulatedCluster cluster) {
        cluster.awaitJoined();
        cluster.runFor(ofSeconds(1));
    }

    private static void impair(SimulatedCluster cluster, String network) {
        if (network.equals("1 % loss")) cluster.loss(0.01);
        if (network.equals("TCP blocked")) cluster.dropTcp(0, 1, 2);
    }

    private static byte[] value(SimulatedCluster cluster, int bytes) {
        byte[] value = new byte[bytes];
        cluster.random().nextBytes(value);
        return value;
    }

    private static LwwMap<byte[]> map(Grapevine node) {
        return node.state().lwwMap("m", Codec.BYTES);
    }

    private static int size(Grapevine node) {
        return node.state().status().size();
    }

    private static boolean hasSize(List<Grapevine> nodes, int size) {
        return nodes.stream().allMatch(node -> size(node) == size);
    }

    private static void awaitSize(SimulatedCluster cluster, List<Grapevine> nodes, int size) {
        cluster.eventually("they have " + size + " keys", ofSeconds(60), () -> hasSize(nodes, size));
    }

    private static long sentBytes(SimulatedCluster cluster) {
        return cluster.nodes().stream()
                .mapToLong(node -> node.state().status().sentBytes())
                .sum();
    }

    @GrapevineTest(nodes = 30, seeds = 1)
    @Tag("slow")
    void noValueWaitsForAGossipRoundWhateverItsSize(SimulatedCluster cluster) {
        settle(cluster);
        for (int bytes = 1_000; bytes <= 1_024_000; bytes *= 2) {
            int size = bytes;
            map(cluster.node(0))
                    .put("k", new byte[size])
                    .join()
                    .replicatedToAll(ofMillis(100))
                    .join();
            assertThat(cluster.nodes()).allMatch(node -> map(node).get("k").orElseThrow().length == size);
            cluster.runFor(ofMillis(cluster.random().nextInt(1_000)));
        }
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aHotKeyShowsEveryChangeOfALargeValue(SimulatedCluster cluster) {
        settle(cluster);
        int[] changes = {0};
        map(cluster.node(2)).onChange(change -> changes[0]++);
        for (int i = 0; i < 300; i++) {
            map(cluster.node(0)).put("k", new byte[2_000]);
            cluster.runFor(ofMillis(10));
        }
        assertThat(changes[0]).isEqualTo(300);
    }
}
