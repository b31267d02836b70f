package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.ClusterTimeoutException;
import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;

/** When a node may call itself ready: only with the word of a member that is in sync, or at a cold start. */
class ReadinessTest {
    private static final int KEYS = 4_000;
    private static final Duration LONG = Duration.ofMinutes(10);

    private static void fill(SimulatedCluster cluster) {
        SlowState.limit(cluster);
        for (int i = 0; i < KEYS; i++) {
            cluster.node(i % cluster.size()).state().lwwMap("m", Codec.BYTES).put("k" + i, new byte[500]);
            if (i % 100 == 99) cluster.runFor(Duration.ofMillis(200));
        }
        cluster.runFor(Duration.ofSeconds(5));
    }

    private static int keys(Grapevine node) {
        return node.state().lwwMap("m", Codec.BYTES).keys().size();
    }

    private static CompletableFuture<Integer> keysWhenReady(Grapevine node) {
        return node.initialSync(LONG).thenApply(ready -> keys(node));
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    @Tag("slow")
    void newcomersDoNotVouchForEachOtherAndReplaceAllOldMembersWithoutLoss(SimulatedCluster cluster) {
        fill(cluster);
        List<CompletableFuture<Integer>> ready = new ArrayList<>();
        int[] closed = {0};
        for (int i = 0; i < 12; i++) {
            ready.add(keysWhenReady(cluster.add()).whenComplete((keys, failure) -> {
                if (closed[0] < 3) cluster.after(Duration.ZERO, cluster.node(closed[0]++)::close);
            }));
            cluster.runFor(Duration.ofMillis(100));
        }
        assertThat(ready.stream().map(cluster::await)).containsOnly(KEYS);
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    @Tag("slow")
    void newcomersThatLoseTheOldMembersWaitForThemAndNameThem(SimulatedCluster cluster) {
        fill(cluster);
        List<CompletableFuture<Integer>> ready = IntStream.range(0, 4)
                .mapToObj(i -> keysWhenReady(cluster.add()))
                .toList();
        cluster.runFor(Duration.ofMillis(50));
        Fault split = cluster.partition(0, 1, 2);
        cluster.runFor(Duration.ofMinutes(3));
        assertThat(ready).noneMatch(CompletableFuture::isDone);
        assertThatThrownBy(() -> cluster.node(3).initialSync().join())
                .cause()
                .isInstanceOfSatisfying(
                        ClusterTimeoutException.class,
                        timeout -> assertThat(timeout.missing()).containsExactly("node-0", "node-1", "node-2"));
        split.heal();
        assertThat(ready.stream().map(cluster::await)).containsOnly(KEYS);
    }

    @GrapevineTest(nodes = 2, seeds = 4)
    @Tag("slow")
    void aNewcomerThatIsCutOffRightAfterItsJoinIsNotReady(SimulatedCluster cluster) {
        SlowState.limit(cluster);
        cluster.node(0)
                .state()
                .lwwMap("m", Codec.BYTES)
                .put("k", new byte[3_000_000])
                .join()
                .replicatedToAll()
                .join();
        for (int i = 0; i < 2; i++) cluster.simulation().bandwidth(cluster.host(i), 1 << 20);
        Grapevine newcomer = cluster.add();
        CompletableFuture<Integer> ready = keysWhenReady(newcomer);
        while (newcomer.liveMembers() == 1) cluster.runFor(Duration.ofNanos(100_000));
        cluster.runFor(Duration.ofMillis(cluster.random().nextInt(3) * 200L));
        Fault split = cluster.partition(2);
        cluster.runFor(Duration.ofMinutes(3));
        assertThat(ready).isNotDone();
        split.heal();
        assertThat(ready.join()).isEqualTo(1);
    }

    @GrapevineTest(nodes = 2, seeds = 3)
    void twoNewcomersThatFindOnlyEachOtherWaitForTheirOtherSeeds(SimulatedCluster cluster) {
        cluster.node(0)
                .state()
                .lwwMap("m", Codec.STRING)
                .put("k", "v")
                .join()
                .replicatedToAll()
                .join();
        Fault late = cluster.partition(0, 1);
        var ready = List.of(keysWhenReady(cluster.add()), keysWhenReady(cluster.add()));
        cluster.after(Duration.ofSeconds(15), late::heal);
        assertThat(ready.stream().map(cluster::await)).containsOnly(1);
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void aNodeWhoseSeedsStaySilentIsReadyAfterTheColdStartTimeout(SimulatedCluster cluster) {
        cluster.settings(i -> Grapevine.builder("node-" + i).seeds("pods.invalid:7946"));
        for (int i = 0; i < 3; i++) cluster.powerOff(i);
        cluster.runFor(Duration.ofSeconds(1)); // their last packets vanish
        Duration start = cluster.now();
        cluster.start(0).initialSync().join();
        assertThat(cluster.now().minus(start)).isBetween(Duration.ofSeconds(20), Duration.ofSeconds(21));

        cluster.node(0).state().lwwMap("m", Codec.STRING).put("k", "v").join();
        start = cluster.now();
        assertThat(keysWhenReady(cluster.start(1)).join()).isEqualTo(1);
        assertThat(cluster.now().minus(start)).isLessThan(Duration.ofSeconds(3));
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aNodeThatIsItsOwnSeedIsReadyAtOnce(SimulatedCluster cluster) {
        String self = cluster.node(0).address().toString();
        cluster.settings(i -> Grapevine.builder("node-" + i).seeds(self));
        cluster.node(0).initialSync(Duration.ofSeconds(1)).join();
    }

    @GrapevineTest(nodes = 5, seeds = 5)
    void nodesThatAllStartAtOnceAreReadyWithinSeconds(SimulatedCluster cluster) {
        startAllAtOnce(cluster, Duration.ofSeconds(3));
    }

    @GrapevineTest(nodes = 100, seeds = 2)
    @Tag("slow")
    void aHundredNodesThatStartAtOnceAreReadyWithinSeconds(SimulatedCluster cluster) {
        startAllAtOnce(cluster, Duration.ofSeconds(10));
    }

    private static void startAllAtOnce(SimulatedCluster cluster, Duration limit) {
        for (int i = 0; i < cluster.size(); i++) cluster.crash(i);
        cluster.runFor(Duration.ofSeconds(1)); // their last packets vanish
        cluster.settings(i -> Grapevine.builder("pod-" + i));
        cluster.nodes().stream().map(node -> node.initialSync(limit)).toList().forEach(cluster::await);
    }

    @GrapevineTest(nodes = 1, seeds = 3)
    @Tag("slow")
    void aNewcomerWaitsForAnotherThatMayHaveBecomeReadyBeforeItWasPartitioned(SimulatedCluster cluster) {
        fill(cluster);
        CompletableFuture<Integer> first = keysWhenReady(cluster.add());
        while (keys(cluster.node(1)) < KEYS * 3 / 4) cluster.runFor(Duration.ofMillis(5));
        CompletableFuture<Integer> second = keysWhenReady(cluster.add());
        first.join();
        assertThat(second).isNotDone();
        Fault split = cluster.partition(1);
        cluster.crash(0);
        cluster.runFor(Duration.ofMillis(100));
        CompletableFuture<Integer> restarted = keysWhenReady(cluster.start(0));
        cluster.runFor(Duration.ofMinutes(1));
        assertThat(List.of(second, restarted)).noneMatch(CompletableFuture::isDone);
        split.heal();
        assertThat(List.of(second.join(), restarted.join())).containsOnly(KEYS);
    }

    @GrapevineTest(nodes = 1, seeds = 2)
    void aNewcomerStopsWaitingForAMemberWhoseProcessHasEnded(SimulatedCluster cluster) {
        SlowState.limit(cluster);
        cluster.node(0)
                .state()
                .lwwMap("m", Codec.BYTES)
                .put("k", new byte[4_000_000])
                .join();
        cluster.simulation().bandwidth(cluster.host(0), 1 << 20);
        CompletableFuture<Integer> ready = keysWhenReady(cluster.add());
        cluster.runFor(Duration.ofMillis(500));
        cluster.crash(0);
        cluster.runFor(Duration.ofMinutes(1));
        assertThat(ready).isNotDone();
        cluster.start(0).initialSync().join();
        assertThat(ready.join()).isZero();
    }
}
