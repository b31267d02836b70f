package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.ClusterTimeoutException;
import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.Query;
import dev.grapevine.Topic;
import dev.grapevine.TopicOptions;
import dev.grapevine.sim.Partition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Receipts claim only what is known, and a wait for them ends by naming who is missing. */
class DeliveryReceiptTest {
    private static final byte[] LARGE = new byte[20_000];

    /** Keeps node-1 alive, but from getting large messages: it has no TCP, and less than the minimum MTU. */
    private static void blockLargeMessages(SimulatedCluster cluster) {
        cluster.node(1).onMessage("t", Codec.BYTES, message -> {});
        Partition paths = new Partition.Groups(new int[] {0, 1});
        cluster.simulation().network().partition(paths, Partition.Scope.TCP).limitMtu(paths, 400);
    }

    private static List<String> missing(CompletableFuture<?> wait) {
        assertThatThrownBy(wait::join).hasCauseInstanceOf(ClusterTimeoutException.class);
        return ((ClusterTimeoutException) wait.exceptionNow()).missing();
    }

    @GrapevineTest(nodes = 4, seeds = 3)
    void aFailedMemberDoesNotStandInForALiveOne(SimulatedCluster cluster) {
        blockLargeMessages(cluster);
        Topic.Publication publication =
                cluster.node(0).topic("t", Codec.BYTES).publish(LARGE).join();
        Duration start = cluster.now();
        CompletableFuture<Topic.Delivery> all = publication.deliveredToAll();
        cluster.runFor(Duration.ofSeconds(2));

        // Its reports still arrive, but it gets no probe and is declared failed.
        for (int i = 0; i < 3; i++) cluster.oneWay(i, 3);

        assertThat(missing(all)).containsExactly("node-1");
        assertThat(cluster.now().minus(start)).isEqualTo(Duration.ofSeconds(30));
        assertThat(publication.delivery().join()).isEqualTo(new Topic.Delivery(2, 3));
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    void theWaitEndsWhenTheMessageExpires(SimulatedCluster cluster) {
        Topic<byte[]> topic =
                cluster.node(0).topic("t", Codec.BYTES, TopicOptions.DEFAULT.withRetention(Duration.ofSeconds(5)));
        blockLargeMessages(cluster);
        Topic.Publication stuck = topic.publish(LARGE).join();

        assertThat(missing(stuck.deliveredToAll())).containsExactly("node-1");
        assertThat(cluster.now()).isLessThan(Duration.ofSeconds(10));
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    void aMessageThatThePublisherHasEvictedStillGetsItsReceipt(SimulatedCluster cluster) {
        cluster.settings(index -> Grapevine.builder("node-" + index).topicBufferBytes(2 << 20));
        for (int i = 0; i < 3; i++) cluster.node(i).onMessage("t", Codec.BYTES, message -> {});
        cluster.awaitJoined();
        Topic<byte[]> topic = cluster.node(0).topic("t", Codec.BYTES);
        Topic.Publication first = topic.publish(LARGE).join();
        for (int i = 0; i < 200; i++) topic.publish(LARGE).join();

        assertThat(first.deliveredToAll().join()).isEqualTo(new Topic.Delivery(3, 3));
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    void aLateMessageDoesNotHideTheReceiptOfAnEarlierOne(SimulatedCluster cluster) {
        blockLargeMessages(cluster);
        Topic<byte[]> topic = cluster.node(0).topic("t", Codec.BYTES);
        Topic.Publication small = topic.publish(new byte[5]).join();
        CompletableFuture<Topic.Delivery> large = topic.publish(LARGE).join().deliveredToAll(Duration.ofSeconds(10));
        cluster.runFor(Duration.ofMillis(500));

        assertThat(small.deliveredToAll(Duration.ofSeconds(5)).join()).isEqualTo(new Topic.Delivery(3, 3));
        assertThat(missing(large)).containsExactly("node-1");
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    void aMemberThatGaveAMessageUpDoesNotAcknowledgeIt(SimulatedCluster cluster) {
        blockLargeMessages(cluster);
        Topic<byte[]> topic =
                cluster.node(0).topic("t", Codec.BYTES, TopicOptions.DEFAULT.withRetention(Duration.ofMinutes(10)));
        List<Topic.Loss> losses = new ArrayList<>();
        cluster.node(1).topic("t", Codec.BYTES).onLost(losses::add);
        Topic.Publication stuck = topic.publish(LARGE).join();
        Topic.Publication next = topic.publish(new byte[5]).join();
        cluster.eventually("node-1 gives up", Duration.ofMinutes(2), () -> !losses.isEmpty());

        assertThat(next.deliveredToAll().join()).isEqualTo(new Topic.Delivery(3, 3));
        assertThat(missing(stuck.deliveredToAll())).containsExactly("node-1");
    }

    @GrapevineTest(nodes = 2, seeds = 3)
    void aNodeThatHasNotJoinedIsNotEveryone(SimulatedCluster cluster) {
        Topic.Delivery delivery = cluster.add()
                .topic("t", Codec.STRING)
                .publish("early")
                .join()
                .deliveredToAll()
                .join();

        assertThat(delivery.members()).isGreaterThan(1);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aQueryNamesWhoDidNotRespond(SimulatedCluster cluster) {
        cluster.node(0).query("q", Codec.STRING, Codec.STRING).onRequest(request -> request.respond("here"));
        cluster.node(2).query("q", Codec.STRING, Codec.STRING).onRequest(request -> request.respond("here"));

        assertThat(cluster.node(0)
                        .query("q", Codec.STRING, Codec.STRING)
                        .send("")
                        .join()
                        .missing())
                .containsExactly("node-1");
    }

    @GrapevineTest(nodes = 2, seeds = 3)
    void aQueryWaitsUntilItsNodeHasJoined(SimulatedCluster cluster) {
        Query<String, String> query = cluster.add().query("q", Codec.STRING, Codec.STRING);

        assertThat(query.send("").join().missing()).contains("node-0", "node-1");
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aQueryFailsWhileTheSeedsAreSilentAndRunsAfterAColdStart(SimulatedCluster cluster) {
        cluster.partition(1);
        cluster.restart(1);
        Query<String, String> query = cluster.node(1).query("q", Codec.STRING, Codec.STRING);
        query.onRequest(request -> request.respond("here"));

        assertThatThrownBy(query.send("")::join)
                .hasCauseInstanceOf(ClusterTimeoutException.class)
                .hasMessageContaining("no seed has responded yet");
        assertThat(query.timeout(Duration.ofMinutes(1)).send("").join().responses())
                .hasSize(1);
    }
}
