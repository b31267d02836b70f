package dev.grapevine.testkit;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.WriteResult;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Tag;

/** Backpressure and the size limit for values above 1 KiB. The heaps allow 16 MiB of state and a window of 2 MiB. */
class LargeValueFlowTest {
    private static final int MEGABYTE = 1_000_000;

    @GrapevineTest(nodes = 3, seeds = 1)
    @Tag("slow")
    void concurrentWritersThatReachTheLimitConverge(SimulatedCluster cluster) {
        start(cluster);
        limitUplinks(cluster);
        List<CompletableFuture<Integer>> writers = new ArrayList<>();
        for (Grapevine node : cluster.nodes()) writers.add(write(cluster, node, i -> node.name() + i, MEGABYTE, 20));
        int accepted =
                writers.stream().mapToInt(writer -> await(cluster, writer)).sum();
        cluster.eventually(
                "all have every accepted write",
                ofSeconds(10),
                () -> cluster.nodes().stream().allMatch(node -> map(node).keys().size() == accepted));
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aNewcomerBecomesReadyWhileValuesAreOverwritten(SimulatedCluster cluster) {
        start(cluster);
        limitUplinks(cluster);
        CompletableFuture<Integer> writer = write(cluster, cluster.node(0), i -> "k" + i % 20, 100_000, 2_000);
        cluster.runFor(ofMillis(500));
        cluster.add().initialSync(ofSeconds(5)).join();
        assertThat(writer).isNotDone();
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void noTimerLimitsTheWriter(SimulatedCluster cluster) {
        start(cluster);
        Duration start = cluster.now();
        // Five new keys, and then the last one again and again.
        assertThat(await(cluster, write(cluster, cluster.node(0), i -> "k" + Math.min(i, 4), MEGABYTE, 15)))
                .isEqualTo(15);
        assertThat(cluster.now().minus(start)).isLessThan(ofMillis(150));
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void noTimerLimitsOverwritesOfValuesThatAreUnderWay(SimulatedCluster cluster) {
        start(cluster);
        cluster.simulation().bandwidth(cluster.host(0), 1_000 * MEGABYTE);
        CompletableFuture<Integer> writer = write(cluster, cluster.node(0), i -> "k", 200_000, 100);
        cluster.runFor(ofMillis(300));
        assertThat(writer).isCompletedWithValue(100);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aSilentMemberHoldsTheWriterBackOnceForOneSecond(SimulatedCluster cluster) {
        start(cluster);
        cluster.pause(2);
        Duration start = cluster.now();
        await(cluster, write(cluster, cluster.node(0), i -> "k" + i, MEGABYTE, 12));
        assertThat(cluster.now().minus(start)).isBetween(ofMillis(1_000), ofMillis(1_400));
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aNodeThatLosesItsPeersAppliesItsQueuedWrites(SimulatedCluster cluster) {
        start(cluster);
        cluster.powerOff(1);
        List<CompletableFuture<WriteResult>> writes = new ArrayList<>();
        for (int i = 0; i < 4; i++) writes.add(map(cluster.node(0)).put("k" + i, value(cluster, MEGABYTE)));
        cluster.runFor(ofMillis(500));
        assertThat(writes.getLast()).isNotDone();
        cluster.runFor(ofSeconds(1));
        assertThat(writes).allSatisfy(write -> assertThat(write).isCompleted());
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aFullStoreAcceptsOverwrites(SimulatedCluster cluster) {
        start(cluster);
        Grapevine node = cluster.node(0);
        assertThat(await(cluster, write(cluster, node, i -> "k" + i, MEGABYTE, 17)))
                .isEqualTo(13); // 80 % of 16 MiB
        map(node).put("k0", value(cluster, MEGABYTE)).join();
        assertThatThrownBy(map(node).put("k0", value(cluster, 2 * MEGABYTE))::join)
                .hasMessageContaining("has no room");
    }

    private static void start(SimulatedCluster cluster) {
        cluster.settings(i -> Grapevine.builder("n" + i).heapBytes(64 << 20));
        cluster.awaitJoined();
        cluster.runFor(ofSeconds(1));
    }

    private static void limitUplinks(SimulatedCluster cluster) {
        for (int i = 0; i < cluster.nodes().size(); i++) cluster.simulation().bandwidth(cluster.host(i), 8 * MEGABYTE);
    }

    /** Writes a value 1 ms after the last one has completed, until one is rejected. Returns how many were accepted. */
    private static CompletableFuture<Integer> write(
            SimulatedCluster cluster, Grapevine node, IntFunction<String> key, int bytes, int count) {
        CompletableFuture<Integer> accepted = new CompletableFuture<>();
        new Runnable() {
            private int done;

            @Override
            public void run() {
                CompletableFuture<?> unused = map(node)
                        .put(key.apply(done), value(cluster, bytes))
                        .whenComplete((result, error) -> {
                            if (error != null || ++done == count) accepted.complete(done);
                            else cluster.after(ofMillis(1), this);
                        });
            }
        }.run();
        return accepted;
    }

    private static int await(SimulatedCluster cluster, CompletableFuture<Integer> writer) {
        cluster.eventually("the writer has finished", ofSeconds(30), writer::isDone);
        return writer.join();
    }

    private static byte[] value(SimulatedCluster cluster, int bytes) {
        byte[] value = new byte[bytes];
        ByteBuffer.wrap(value).putLong(cluster.random().nextLong());
        return value;
    }

    private static LwwMap<byte[]> map(Grapevine node) {
        return node.state().lwwMap("m", Codec.BYTES);
    }
}
