package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.ClusterTimeoutException;
import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LeaveResult;
import dev.grapevine.core.Event;
import dev.grapevine.sim.Partition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a node acknowledged survives its graceful leave, or the leave says what is left. */
class DrainTest {
    private static final Duration ANNOUNCEMENT = Duration.ofSeconds(1); // a leave takes 600 ms in the LAN profile

    @ParameterizedTest(name = "{0}: {1} of {2} bytes")
    @CsvSource({
        "map, 1, 100", "map, 1, 2000000", "map, 100, 10000", "map, 5000, 500",
        "topic, 1, 100", "topic, 3, 1048576", "topic, 100, 10000", "topic, 5000, 500",
        "rumor, 1, 100", "rumor, 1, 1000000", "rumor, 100, 10000", "rumor, 5000, 500"
    })
    @Tag("slow")
    void acknowledgedWritesSurviveClose(String kind, int count, int sizeBytes) {
        try (SimulatedCluster cluster = SimulatedCluster.of(5, 1)) {
            cluster.awaitJoined();
            Grapevine writer = cluster.node(0);
            Grapevine other = cluster.node(4);
            int[] heard = new int[1];
            other.topic("t", Codec.BYTES).onMessage(message -> heard[0]++);
            other.onRumor(Codec.BYTES, rumor -> heard[0]++);
            List<CompletableFuture<?>> writes = new ArrayList<>();
            for (int i = 0; i < count; i++) {
                byte[] value = new byte[sizeBytes];
                cluster.random().nextBytes(value);
                writes.add(
                        switch (kind) {
                            case "map" ->
                                writer.state().lwwMap("m", Codec.BYTES).put("k" + i, value);
                            case "topic" -> writer.topic("t", Codec.BYTES).publish(value);
                            default -> writer.gossip(Codec.BYTES, value);
                        });
            }
            writes.forEach(CompletableFuture::join);

            writer.close();
            cluster.runFor(Duration.ofSeconds(20));

            assertThat(writer.leave().join().unconfirmed()).isEmpty();
            assertThat(heard[0] + other.state().lwwMap("m", Codec.BYTES).keys().size())
                    .isEqualTo(count);
        }
    }

    @ParameterizedTest(name = "drainTimeout {0} s")
    @CsvSource({"20, true", "1, false"})
    void theLastMemberInSyncWaitsForANewcomerOrReportsIt(int timeoutSeconds, boolean isDrained) {
        try (SimulatedCluster cluster = SimulatedCluster.of(2, 1)) {
            cluster.settings(i -> Grapevine.builder("node-" + i)
                    .stateBytesPerSecond(1 << 20) // so that the newcomer needs five seconds
                    .drainTimeout(Duration.ofSeconds(timeoutSeconds)));
            for (int i = 0; i < 5; i++) {
                byte[] value = new byte[1 << 20];
                cluster.random().nextBytes(value);
                cluster.node(0).state().lwwMap("m", Codec.BYTES).put("k" + i, value);
            }
            cluster.runFor(Duration.ofSeconds(20));
            cluster.crash(0);
            cluster.runFor(Duration.ofSeconds(20));
            Grapevine newcomer = cluster.add();
            cluster.runFor(Duration.ofSeconds(1));

            assertThat(cluster.node(1).leave().join().isDrained()).isEqualTo(isDrained);

            assertThat(newcomer.state().lwwMap("m", Codec.BYTES).keys().size() == 5)
                    .isEqualTo(isDrained);
            newcomer.initialSync()
                    .exceptionally(error -> {
                        assertThat(((ClusterTimeoutException) error.getCause()).missing())
                                .isNotEmpty();
                        return null;
                    })
                    .join();
        }
    }

    @GrapevineTest(nodes = 4, seeds = 3)
    @Tag("slow")
    void aSeriesOfLeavesPassesTheDataOn(SimulatedCluster cluster) {
        // Large values travel over TCP, so only node-1 can get this one while all members stay alive.
        Partition noTcp = new Partition.Groups(new int[] {0, 0, 1, 1});
        cluster.simulation().network().partition(noTcp, Partition.Scope.TCP);
        cluster.node(0)
                .state()
                .lwwMap("m", Codec.BYTES)
                .put("k", new byte[2_000_000])
                .join();
        assertThat(cluster.node(0).leave().join().isDrained()).isTrue();
        cluster.after(
                Duration.ofSeconds(2), () -> cluster.simulation().network().heal(noTcp));

        cluster.node(1).close();

        cluster.eventually(
                "the others have it",
                Duration.ofSeconds(20),
                () -> cluster.node(3).state().lwwMap("m", Codec.BYTES).get("k").isPresent());
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    void aLeavingMemberIsNoSafePlace(SimulatedCluster cluster) {
        cluster.partition(2);
        cluster.node(0).gossip(Codec.STRING, "r").join();
        cluster.node(1).gossip(Codec.STRING, "r").join();

        CompletableFuture<LeaveResult> other = cluster.node(1).leave();
        LeaveResult result = cluster.node(0).leave().join();

        assertThat(List.of(result.isDrained(), other.join().isDrained())).containsOnly(false);
        assertThat(result.missing()).contains("node-2");
    }

    @GrapevineTest(nodes = 5, seeds = 3)
    void aWholeClusterShutsDownQuickly(SimulatedCluster cluster) {
        for (Grapevine node : cluster.nodes()) node.state().counter("c").add(1).join();
        Duration start = cluster.now();

        cluster.nodes().stream().map(Grapevine::leave).toList().forEach(CompletableFuture::join);

        assertThat(cluster.now().minus(start)).isLessThan(ANNOUNCEMENT.multipliedBy(2));
    }

    @GrapevineTest(nodes = 20, seeds = 2)
    @Tag("slow")
    void closeIsQuickWhenOthersHaveEverything(SimulatedCluster cluster) {
        writeOneOfEach(cluster.node(0));
        cluster.runFor(Duration.ofSeconds(10));

        assertThat(timeToClose(cluster, 0)).isLessThan(ANNOUNCEMENT);
        cluster.partition(1);
        cluster.runFor(Duration.ofMinutes(5)); // until node-1 is no longer responsible for the data of node-0
        assertThat(timeToClose(cluster, 1)).isLessThan(ANNOUNCEMENT);
    }

    @GrapevineTest(nodes = 3, seeds = 5)
    void aFailedMemberDoesNotHoldBackTheLeave(SimulatedCluster cluster) {
        cluster.powerOff(2);
        writeOneOfEach(cluster.node(0));

        assertThat(timeToClose(cluster, 0)).isLessThan(Duration.ofSeconds(4));
        assertThat(cluster.node(0).leave().join().isDrained()).isTrue();
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void whatNobodyConfirmsIsReported(SimulatedCluster cluster) {
        Duration timeout = Duration.ofSeconds(3);
        cluster.settings(index -> Grapevine.builder("node-" + index).drainTimeout(timeout));
        cluster.awaitJoined();
        Grapevine node = cluster.node(0);
        List<Event> events = new ArrayList<>();
        node.onEvent(events::add);
        cluster.partition(0);
        writeOneOfEach(node);

        assertThat(timeToClose(cluster, 0)).isBetween(timeout, timeout.plus(ANNOUNCEMENT));

        LeaveResult result = node.leave().join();
        assertThat(result.unconfirmed())
                .containsExactly(
                        "rumors 1..1 of node-0",
                        "writes to replicated state: m/k",
                        "messages 1..1 of node-0 on topic t");
        assertThat(result.missing()).containsExactly("node-1", "node-2");
        assertThat(events).contains(result);
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void theLastMemberReportsAtOnce(SimulatedCluster cluster) {
        writeOneOfEach(cluster.node(0));

        assertThat(timeToClose(cluster, 0)).isLessThan(ANNOUNCEMENT);
        assertThat(cluster.node(0).leave().join().unconfirmed()).hasSize(3);
    }

    @GrapevineTest(nodes = 4, seeds = 1)
    void theOverwrittenWritesOfEarlierLeaversAreReportedOnce(SimulatedCluster cluster) {
        for (int index = 3; index > 0; index--) {
            cluster.node(index).state().lwwMap("m", Codec.STRING).put("k", "v").join();
            cluster.node(index).close();
        }

        cluster.node(0).close();

        assertThat(cluster.node(0).leave().join().unconfirmed())
                .containsExactly(
                        "writes to replicated state: deleted or overwritten keys", "writes to replicated state: m/k");
    }

    @GrapevineTest(nodes = 2, seeds = 3)
    void aNodeThatHasNotJoinedYetJoinsToDrain(SimulatedCluster cluster) {
        Grapevine newcomer = cluster.add();
        writeOneOfEach(newcomer);

        newcomer.close();

        assertThat(newcomer.leave().join().isDrained()).isTrue();
        cluster.eventually(
                "it arrives",
                Duration.ofSeconds(5),
                () -> cluster.node(1).state().lwwMap("m", Codec.BYTES).get("k").isPresent());
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aLeavingNodeAcknowledgesNothingNew(SimulatedCluster cluster) {
        Grapevine node = cluster.node(0);
        node.leave();
        cluster.runFor(Duration.ofMillis(100));

        for (CompletableFuture<?> write : List.of(
                node.gossip(Codec.STRING, "r"),
                node.topic("t", Codec.STRING).publish("m"),
                node.state().set("s", Codec.STRING).add("e"),
                node.state().counter("c").add(1)))
            assertThatThrownBy(write::join).hasMessageContaining("leaving");
    }

    private static void writeOneOfEach(Grapevine node) {
        node.state().lwwMap("m", Codec.STRING).put("k", "v").join();
        node.topic("t", Codec.STRING).publish("m").join();
        node.gossip(Codec.STRING, "r").join();
    }

    private static Duration timeToClose(SimulatedCluster cluster, int index) {
        Duration start = cluster.now();
        cluster.node(index).close();
        return cluster.now().minus(start);
    }
}
