package dev.grapevine.testkit;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.ORSet;
import dev.grapevine.PNCounter;
import dev.grapevine.ReplicationStatus;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** Counters and sets expire, can be deleted, and do not grow with the number of members that have written them. */
class CounterAndSetLifeTest {
    private static PNCounter counter(Grapevine node) {
        return node.state().counter("c");
    }

    private static ORSet<String> set(Grapevine node) {
        return node.state().set("s", Codec.STRING);
    }

    private static void start(SimulatedCluster cluster) {
        AtomicInteger pods = new AtomicInteger();
        cluster.settings(i -> Grapevine.builder("pod-" + (1000 + pods.getAndIncrement())));
        cluster.awaitJoined();
    }

    /** Replaces nodes 1 and 2 in turn. Each new one writes before it has synced, and so does node 0 each time. */
    private static void replacePods(SimulatedCluster cluster, int count) {
        for (int i = 0; i < count; i++) {
            cluster.node(1 + i % 2).close();
            Grapevine pod = cluster.start(1 + i % 2);
            List.of(
                            counter(pod).add(3),
                            set(pod).add("e"),
                            counter(cluster.node(0)).add(-2))
                    .forEach(CompletableFuture::join);
            cluster.runFor(ofSeconds(2));
        }
    }

    private static void assertAllCount(SimulatedCluster cluster, long expected) {
        BooleanSupplier isExact =
                () -> cluster.up().stream().allMatch(node -> counter(node).value() == expected);
        cluster.runUntil(isExact, ofSeconds(90));
        cluster.runFor(ofSeconds(10));
        assertThat(cluster.up()).extracting(node -> counter(node).value()).containsOnly(expected);
    }

    private static void assertNothingIsLeft(SimulatedCluster cluster) {
        cluster.eventually(
                "nothing is left",
                ofSeconds(60),
                () -> cluster.up().stream()
                        .map(node -> node.state().status())
                        .allMatch(status -> status.usedBytes() == 0 && status.tombstones() == 0));
    }

    /** Lets both sides of a partition take the other for gone. */
    private static void forgetEachOther(SimulatedCluster cluster, Grapevine zombie) {
        cluster.runFor(ofSeconds(30));
        cluster.node(0).forceLeave(zombie.name());
        for (Grapevine other : cluster.up()) if (!other.equals(zombie)) zombie.forceLeave(other.name());
    }

    private static void rejoin(SimulatedCluster cluster, Fault partition, Grapevine zombie) {
        partition.heal();
        zombie.join(cluster.node(0).address().toString());
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    @Tag("slow")
    void theyDoNotGrowWithTheNumberOfPods(SimulatedCluster cluster) {
        start(cluster);
        replacePods(cluster, 250);
        assertAllCount(cluster, 250);
        ReplicationStatus status = cluster.node(0).state().status();
        assertThat(status.size()).isLessThan(10);
        assertThat(status.usedBytes("c")).isLessThan(3000);
        assertThat(status.usedBytes("s")).isLessThan(1000);
        assertThat(set(cluster.node(0)).elements()).containsExactly("e");
        counter(cluster.node(1)).delete().join();
        set(cluster.node(1)).clear().join();
        assertNothingIsLeft(cluster);
    }

    @GrapevineTest(nodes = 5, seeds = 2)
    @Tag("slow")
    void aMemberThatWasTakenForGoneCountsOnceThoughBothSidesHaveFolded(SimulatedCluster cluster) {
        start(cluster);
        for (Grapevine node : cluster.nodes())
            counter(node).add(1000).join().replicatedToAll().join();
        Grapevine zombie = cluster.node(3);
        Fault partition = cluster.partition(3);
        counter(zombie).add(100).join();
        forgetEachOther(cluster, zombie);
        counter(zombie).add(200).join();
        replacePods(cluster, 20);
        rejoin(cluster, partition, zombie);
        assertAllCount(cluster, 5320);
    }

    @GrapevineTest(nodes = 4, seeds = 1)
    @Tag("slow")
    void changesInAMinorityCountEvenBelowTheWatermark(SimulatedCluster cluster) {
        start(cluster);
        for (Grapevine node : cluster.nodes())
            counter(node).add(1000).join().replicatedToAll().join();
        Grapevine zombie = cluster.node(3);
        Fault partition = cluster.partition(3);
        forgetEachOther(cluster, zombie);
        counter(zombie).add(500).join();
        replacePods(cluster, 130);
        rejoin(cluster, partition, zombie);
        assertAllCount(cluster, 4630);
    }

    @GrapevineTest(nodes = 5, seeds = 2)
    void neitherALateWriteNorALateFoldRevivesADeletedCounter(SimulatedCluster cluster) {
        start(cluster);
        for (Grapevine node : cluster.nodes())
            counter(node).add(1000).join().replicatedToAll().join();
        Grapevine zombie = cluster.node(3);
        Fault partition = cluster.partition(3);
        counter(zombie).add(100).join();
        counter(cluster.node(0)).delete().join();
        forgetEachOther(cluster, zombie);
        cluster.runFor(ofSeconds(30));
        counter(zombie).add(20).join();
        counter(cluster.node(1)).add(1).join();
        rejoin(cluster, partition, zombie);
        assertAllCount(cluster, 21);
        assertThat(zombie.state().status().size()).isEqualTo(2);
    }

    @GrapevineTest(nodes = 5, seeds = 2)
    void aFoldDoesNotMoveChangesOutOfReachOfAFailedMembersDelete(SimulatedCluster cluster) {
        start(cluster);
        Fault first = cluster.partition(4);
        counter(cluster.node(4)).add(1000).join(); // the oldest run, which node 3 does not see
        cluster.runFor(ofSeconds(1));
        counter(cluster.node(1)).add(100).join();
        cluster.runFor(ofSeconds(2));
        Fault second = cluster.partition(3);
        assertThat(counter(cluster.node(3)).value()).isEqualTo(100);
        counter(cluster.node(3)).delete().join();
        first.heal();
        cluster.runFor(ofSeconds(30));
        replacePods(cluster, 12);
        second.heal();
        assertAllCount(cluster, 1012);
    }

    /** Of the minority's six former peers, three are also its seeds. */
    @GrapevineTest(nodes = 7, seeds = 1)
    void changesThatARestartedMinorityHasFoldedStayDeleted(SimulatedCluster cluster, @TempDir Path disks) {
        cluster.settings(i -> Grapevine.builder("node-" + i).dataDirectory(disks.resolve("node-" + i)));
        cluster.awaitJoined();
        set(cluster.node(1)).add("the first node draws the installation's id once it hears from a peer");
        cluster.runFor(ofSeconds(2));
        set(cluster.node(0)).add("all learn the id").join().replicatedToAll().join();
        Fault first = cluster.partition(0);
        counter(cluster.node(0)).add(1000).join(); // the oldest run, which the majority does not see
        cluster.runFor(ofSeconds(1));
        counter(cluster.node(1)).add(100).join();
        cluster.runFor(ofSeconds(1));
        Fault second = cluster.partition(0, 1, 2);
        first.heal();
        assertThat(counter(cluster.node(3)).value()).isEqualTo(100);
        counter(cluster.node(3)).delete().join();
        cluster.eventually(
                "the minority notices, and so begins new runs",
                ofSeconds(60),
                () -> IntStream.range(0, 3).allMatch(i -> cluster.node(i).liveMembers() == 3));
        for (int i = 0; i < 3; i++) counter(cluster.node(i)).add(1).join();
        cluster.runFor(ofSeconds(2));
        for (int i = 0; i < 3; i++) cluster.crash(i);
        for (int i = 0; i < 3; i++) cluster.start(i);
        cluster.runFor(ofSeconds(30));
        assertThat(cluster.node(0).members()).as("none is listed as failed").hasSize(3);
        assertThat(counter(cluster.node(0)).value()).isEqualTo(1103);

        second.heal();
        assertAllCount(cluster, 1003);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aCounterCountsInFixedWindows(SimulatedCluster cluster) {
        assertThat(countInTwoWindows(cluster, 10)).containsExactly(1L, 2L, 3L, 0L, 1L, 2L, 0L);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aReaderWhoseClockIsBehindSeesAWindowEndWriterByWriter(SimulatedCluster cluster) {
        assertThat(countInTwoWindows(cluster, -500))
                .isIn(List.of(1L, 2L, 3L, 1L, 0L, 1L, 2L, 1L, 0L), List.of(1L, 2L, 3L, 2L, 0L, 1L, 2L, 1L, 0L));
    }

    /** Returns what a listener is told. Without an offset, the rounding of clocks to milliseconds would decide who is ahead. */
    private static List<Long> countInTwoWindows(SimulatedCluster cluster, long readerOffsetMillis) {
        cluster.simulation().setWallOffset(cluster.host(2), readerOffsetMillis);
        start(cluster);
        List<Long> told = new ArrayList<>();
        counter(cluster.node(2)).onChange(told::add);
        for (int i = 0; i < 5; i++) {
            counter(cluster.node(i % 2)).add(1, ofSeconds(10)).join();
            cluster.runFor(ofSeconds(4));
        }
        cluster.crash(1);
        assertNothingIsLeft(cluster);
        return told;
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void bufferedChangesKeepTheirOrderAndTheirTimesToLive(SimulatedCluster cluster) {
        PNCounter counter = counter(cluster.node(0));
        counter.add(1).join();
        List.of(counter.add(2), counter.delete(), counter.add(4)).getLast().join();
        List.of(counter.add(8), counter.add(16, ofSeconds(100)), counter.add(32, ofSeconds(1)))
                .getLast()
                .join();
        assertThat(counter.value()).isEqualTo(60);
        cluster.runFor(ofSeconds(2));
        assertThat(counter.value()).isEqualTo(28);
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void elementsAndWholeSetsExpire(SimulatedCluster cluster) {
        start(cluster);
        Fault partition = cluster.partition(0);
        set(cluster.node(0)).add("short", ofSeconds(5)).join();
        set(cluster.node(0)).add("both", ofSeconds(5)).join();
        set(cluster.node(1)).add("both").join();
        partition.heal();
        cluster.runFor(ofSeconds(6));
        assertThat(set(cluster.node(0)).elements()).containsExactly("both");
        set(cluster.node(0)).expireAfter(ofSeconds(5)).join();
        cluster.always(
                "it stays until then", ofSeconds(4), () -> set(cluster.node(1)).contains("both"));
        assertNothingIsLeft(cluster);
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aSetThatIsLargerThanTheWriteQueueCanBeCleared(SimulatedCluster cluster) {
        cluster.settings(i -> Grapevine.builder("small").heapBytes(64 << 20));
        ORSet<String> set = set(cluster.node(0));
        for (int from = 0; from < 12_000; from += 4_000)
            set.addAll(IntStream.range(from, from + 4_000)
                            .mapToObj(String::valueOf)
                            .toList())
                    .join();
        set.clear().join();
        assertThat(set.elements()).isEmpty();
    }
}
