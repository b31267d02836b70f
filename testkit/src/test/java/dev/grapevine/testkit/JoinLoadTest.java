package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;

/** Three members hold 6 MB and keep writing while others join. Their writes do not wait for that transfer. */
class JoinLoadTest {
    private static final int STATE_BYTES = 6_000_000;

    @GrapevineTest(nodes = 3, seeds = 1)
    @Tag("slow")
    void whileOneMemberFetchesSmallValues(SimulatedCluster cluster) {
        writeDuringJoin(cluster, 1_000, 1);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    @Tag("nightly")
    void whileSeveralMembersFetchSmallValues(SimulatedCluster cluster) {
        writeDuringJoin(cluster, 1_000, 3);
    }

    /** With this seed, a write is broadcast through a member that joined 40 ms earlier. */
    @GrapevineTest(nodes = 3, seeds = 1, firstSeed = 8350040271229501151L)
    @Tag("slow")
    void whenANewcomerMustForwardAWrite(SimulatedCluster cluster) {
        writeDuringJoin(cluster, 1_000, 3);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void whileSeveralMembersFetchLargeValues(SimulatedCluster cluster) {
        writeDuringJoin(cluster, 100_000, 3);
    }

    /** A fresh large value then takes turns with the transfers. */
    @GrapevineTest(nodes = 3, seeds = 1)
    @Tag("slow")
    void underABandwidthLimit(SimulatedCluster cluster) {
        SlowState.limit(cluster);
        writeDuringJoin(cluster, 1_000, 3, 3_000);
    }

    private static void writeDuringJoin(SimulatedCluster cluster, int valueBytes, int joiners) {
        writeDuringJoin(cluster, valueBytes, joiners, 1_500);
    }

    private static void writeDuringJoin(SimulatedCluster cluster, int valueBytes, int joiners, int largeValueMillis) {
        for (int i = 0; i < STATE_BYTES / valueBytes; i++) {
            byte[] value = new byte[valueBytes];
            cluster.random().nextBytes(value);
            cluster.node(i % 3).state().lwwMap("m", Codec.BYTES).put("k" + i, value);
            cluster.runFor(Duration.ofNanos(2_000L * valueBytes));
        }
        cluster.runFor(Duration.ofSeconds(30));

        List<CompletableFuture<Void>> ready = new ArrayList<>();
        for (int i = 0; i < joiners; i++) ready.add(cluster.add().initialSync(Duration.ofMinutes(1)));
        for (int i = 0; !ready.stream().allMatch(CompletableFuture::isDone); i++) {
            String key = "k" + i;
            byte[] value = new byte[i % 5 == 4 ? 5_000 : 10];
            cluster.random().nextBytes(value);
            Duration start = cluster.now();
            fresh(cluster.node(i % 3)).put(key, value).join();
            assertThat(cluster.now().minus(start)).as("put %d", i).isLessThan(Duration.ofMillis(10));
            cluster.eventually(
                    "the old members have write " + i,
                    Duration.ofMillis(value.length > 1024 ? largeValueMillis : 50),
                    () -> cluster.nodes().stream()
                            .limit(3)
                            .allMatch(node -> fresh(node).get(key).isPresent()));
            cluster.runFor(Duration.ofMillis(30));
        }
        ready.forEach(cluster::await);
    }

    private static LwwMap<byte[]> fresh(Grapevine node) {
        return node.state().lwwMap("fresh", Codec.BYTES);
    }
}
