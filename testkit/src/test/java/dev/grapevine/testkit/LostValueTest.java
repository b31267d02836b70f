package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LostValue;
import dev.grapevine.LwwMap;
import dev.grapevine.WriteResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The last node replaces a value by one of 2 MB, and fails before any other member has all the bytes. */
class LostValueTest {
    private static final String LARGE = "x".repeat(2_000_000);
    private static final Duration SECONDS = Duration.ofSeconds(10);

    private final List<LostValue> reported = new ArrayList<>();

    private static LwwMap<String> config(Grapevine node) {
        return node.state().lwwMap("config", Codec.STRING);
    }

    private static void replicate(CompletableFuture<WriteResult> write) {
        write.join().replicatedToAll(SECONDS).join();
    }

    private static boolean allShow(SimulatedCluster cluster, String value) {
        return cluster.up().stream()
                .allMatch(node -> config(node).get("model").orElse("").equals(value));
    }

    private WriteResult startToReplace(SimulatedCluster cluster, String previous) {
        SlowState.limit(cluster);
        reported.clear();
        cluster.node(0).state().onValueLost(reported::add);
        config(cluster.node(0)).put("model", previous).join().replicatedToAll().join();
        WriteResult write =
                config(cluster.nodes().getLast()).put("model", LARGE).join();
        cluster.runFor(Duration.ofMillis(300));
        return write;
    }

    private void awaitReport(SimulatedCluster cluster) {
        cluster.eventually("the loss is reported", SECONDS, () -> !reported.isEmpty());
        cluster.runFor(Duration.ofSeconds(2));
        assertThat(reported).containsExactly(new LostValue("config", "model", LARGE.length()));
    }

    @GrapevineTest(nodes = 4, seeds = 4)
    void itBlocksNeitherLaterWritesNorWaitsNorNewcomers(SimulatedCluster cluster) {
        startToReplace(cluster, "old");
        cluster.crash(3);
        awaitReport(cluster);
        assertThat(allShow(cluster, "old")).isTrue();
        replicate(cluster.node(0).state().lwwMap("other", Codec.STRING).put("k", "v"));
        cluster.add().initialSync(SECONDS).join();
        assertThat(allShow(cluster, "old")).isTrue();
        replicate(config(cluster.node(1)).put("model", "new"));
        assertThat(allShow(cluster, "new")).isTrue();
    }

    @GrapevineTest(nodes = 4, seeds = 4)
    void aWriteBeforeTheLossIsKnownShowsWithinSeconds(SimulatedCluster cluster) {
        startToReplace(cluster, "old");
        cluster.powerOff(3);
        replicate(config(cluster.node(0)).put("model", "new"));
        assertThat(allShow(cluster, "new")).isTrue();
        replicate(config(cluster.node(1)).remove("model"));
        assertThat(allShow(cluster, "")).isTrue();
    }

    @GrapevineTest(nodes = 2, seeds = 2)
    void theOnlySurvivorGivesUpOnASilentWriter(SimulatedCluster cluster) {
        startToReplace(cluster, "old");
        cluster.powerOff(1);
        awaitReport(cluster);
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void aLargePreviousValueSurvivesARollingReplacement(SimulatedCluster cluster) {
        String previous = "p".repeat(300_000);
        startToReplace(cluster, previous);
        cluster.crash(2);
        awaitReport(cluster);
        for (int old = 0; old < 2; old++) {
            cluster.add().initialSync(SECONDS).join();
            cluster.node(old).close();
            assertThat(allShow(cluster, previous)).isTrue();
        }
    }

    @GrapevineTest(nodes = 4, seeds = 3)
    void itCountsAgainWhenItsHolderReturns(SimulatedCluster cluster) {
        WriteResult write = startToReplace(cluster, "old");
        Fault split = cluster.partition(3);
        awaitReport(cluster);
        cluster.runFor(Duration.ofMinutes(2));
        split.heal();
        cluster.awaitJoined();
        write.replicatedToAll().join();
        assertThat(allShow(cluster, LARGE)).isTrue();
    }

    @GrapevineTest(nodes = 4, seeds = 2)
    void itBecomesASiblingOfAWriteThatDidNotSeeIt(SimulatedCluster cluster) {
        SlowState.limit(cluster);
        var map = cluster.node(0).state().multiValueMap("m", Codec.STRING);
        replicate(map.put("k", "old"));
        cluster.node(3).state().multiValueMap("m", Codec.STRING).put("k", LARGE).join();
        cluster.runFor(Duration.ofMillis(300));
        Fault split = cluster.partition(3);
        cluster.runFor(SECONDS);
        replicate(map.put("k", "new", map.get("k")));
        var other = cluster.node(1).state().multiValueMap("m", Codec.STRING);
        assertThat(other.get("k").values()).containsExactly("new");
        split.heal();
        cluster.eventually(
                "both count",
                Duration.ofMinutes(1),
                () -> other.get("k").values().size() == 2);
    }
}
