package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.Subscription;
import dev.grapevine.Topic;
import dev.grapevine.TopicOptions;
import dev.grapevine.core.Guarantee;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Topics share batches, logs and trees, yet each has its own subscribers, numbers, losses and backpressure. */
class ManyTopicsTest {
    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final TopicOptions FIFO = TopicOptions.DEFAULT.withGuarantee(Guarantee.FIFO);

    private record Listener(List<Long> received, List<Topic.Loss> losses) {
        static Listener on(Grapevine node, String name) {
            Listener listener = new Listener(new ArrayList<>(), new ArrayList<>());
            topic(node, name).onMessage(message -> listener.received.add(message.sequence()));
            topic(node, name).onLost(listener.losses::add);
            return listener;
        }
    }

    private static Topic<byte[]> topic(Grapevine node, String name) {
        return node.topic(name, Codec.BYTES, FIFO);
    }

    private static long publish(SimulatedCluster cluster, String name, int bytes) {
        return topic(cluster.node(0), name).publish(new byte[bytes]).join().sequence();
    }

    /** Builds the tree of node 0, whose first batch goes to everyone. */
    private static void buildTree(SimulatedCluster cluster) {
        publish(cluster, "first", 1);
        cluster.runFor(SECOND);
    }

    private static long sum(SimulatedCluster cluster, String metric) {
        return cluster.up().stream()
                .mapToLong(node -> node.metrics().get(metric))
                .sum();
    }

    private static List<Long> range(long first, long last) {
        return LongStream.rangeClosed(first, last).boxed().toList();
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    @Tag("slow")
    void thousandsOfTopicsShareBatchesAndCostNothingWhileIdle(SimulatedCluster cluster) {
        long ofJoin = sum(cluster, "topic_control_out");
        List<Listener> listeners = IntStream.range(0, 3_000)
                .mapToObj(i -> Listener.on(cluster.node(i % 3), "t" + i))
                .toList();
        cluster.runFor(SECOND);
        assertThat(sum(cluster, "topic_control_out")).isEqualTo(ofJoin);

        for (int i = 0; i < 6_000; i++) publish(cluster, "t" + i % 3_000, 100);
        cluster.runFor(SECOND);

        assertThat(listeners).allMatch(listener -> listener.received.equals(List.of(1L, 2L)));
        assertThat(sum(cluster, "topic_control_out")).isLessThan(50);
        cluster.runFor(Duration.ofMinutes(2));
        long sent = sum(cluster, "topic_control_out");
        cluster.runFor(Duration.ofMinutes(2));
        assertThat(sum(cluster, "topic_control_out")).isEqualTo(sent);
    }

    @GrapevineTest(nodes = 30, seeds = 2)
    void onlySubscribersAndTheirAncestorsReceiveATopic(SimulatedCluster cluster) {
        List<Long> received = new ArrayList<>();
        Subscription subscription = topic(cluster.node(17), "t").onMessage(message -> received.add(message.sequence()));
        buildTree(cluster);

        for (int i = 0; i < 100; i++) publish(cluster, "t", 10_000);
        cluster.runFor(SECOND);

        assertThat(received).isEqualTo(range(1, 100));
        assertThat(cluster.nodes())
                .filteredOn(node -> node.metrics().get("topic_payloads_in") > 1)
                .hasSizeLessThanOrEqualTo(3);
        subscription.close();
        publish(cluster, "t", 1);
        cluster.runFor(SECOND);
        long before = sum(cluster, "topic_payloads_in");
        for (int i = 0; i < 100; i++) publish(cluster, "t", 10_000);
        cluster.runFor(SECOND);
        assertThat(sum(cluster, "topic_payloads_in")).isEqualTo(before);
    }

    @GrapevineTest(nodes = 16, seeds = 4)
    @Tag("slow")
    void aSubscriberGetsAllThatIsPublishedAfterItsCallDespiteLossAndCrashes(SimulatedCluster cluster) {
        record Expected(Listener listener, int topic, long first) {}
        buildTree(cluster);
        cluster.loss(0.05);
        List<Expected> all = new ArrayList<>();
        long[] last = new long[20];
        for (int step = 0; step < 100; step++) {
            int topic = cluster.random().nextInt(last.length);
            all.add(new Expected(
                    Listener.on(cluster.node(cluster.random().nextInt(13)), "t" + topic), topic, last[topic] + 1));
            for (int next : new int[] {topic, cluster.random().nextInt(last.length)})
                last[next] = publish(cluster, "t" + next, cluster.random().nextInt(1_500));
            if (step % 40 == 10) cluster.powerOff(13 + step / 40);
            cluster.runFor(Duration.ofMillis(cluster.random().nextInt(20)));
        }

        cluster.runFor(Duration.ofSeconds(30));

        for (Expected expected : all) {
            assertThat(expected.listener.received)
                    .doesNotHaveDuplicates()
                    .containsSequence(range(expected.first, last[expected.topic]));
            assertThat(expected.listener.losses).isEmpty();
        }
    }

    @ParameterizedTest(name = "the publisher {0}")
    @ValueSource(strings = {"stays", "leaves", "crashes"})
    void aJoinerGetsARetainedTopicThatNobodySubscribedToOrLearnsOfItsLoss(String fate) {
        try (SimulatedCluster cluster = SimulatedCluster.of(5, 1)) {
            cluster.awaitJoined();
            buildTree(cluster);
            for (int i = 0; i < 100; i++) publish(cluster, "t", 40_000);
            cluster.runFor(SECOND);
            if (fate.equals("leaves")) cluster.node(0).leave().join();
            if (fate.equals("crashes")) cluster.crash(0);
            cluster.runFor(Duration.ofSeconds(15));

            Grapevine joiner = cluster.add();
            Listener listener = Listener.on(joiner, "t");
            joiner.initialSync(Duration.ofSeconds(10)).join();
            cluster.runFor(Duration.ofMillis(1));

            assertThat(listener.received).isEqualTo(range(1, fate.equals("crashes") ? 0 : 100));
            assertThat(listener.losses).hasSize(100 - listener.received.size());
        }
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void aLossIsReportedToItsOwnTopic(SimulatedCluster cluster) {
        Listener ended = Listener.on(cluster.node(2), "ended");
        Listener continued = Listener.on(cluster.node(2), "continued");
        Listener quiet = Listener.on(cluster.node(2), "quiet");
        for (String name : List.of("quiet", "continued")) publish(cluster, name, 1);
        cluster.runFor(SECOND);

        Fault partition = cluster.partition(2);
        for (String name : List.of("ended", "continued", "unsubscribed", "ended")) publish(cluster, name, 1);
        cluster.runFor(Duration.ofMinutes(2));
        publish(cluster, "continued", 1);
        partition.heal();
        cluster.runFor(Duration.ofMinutes(2));

        assertThat(ended.losses).containsExactly(new Topic.Loss.Range("node-0", 1, 2));
        assertThat(continued.losses).containsExactly(new Topic.Loss.Range("node-0", 2, 2));
        assertThat(continued.received).containsExactly(1L, 3L);
        assertThat(quiet.losses).isEmpty();
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aLossOnAForgottenTopicIsStillReported(SimulatedCluster cluster) {
        Listener listener = Listener.on(cluster.node(2), "t500");
        Fault partition = cluster.partition(2);
        for (int i = 0; i < 1_000; i++) publish(cluster, "t" + i, 1);
        cluster.runFor(Duration.ofMinutes(2));

        partition.heal();
        cluster.runFor(Duration.ofMinutes(2));

        assertThat(listener.losses).containsExactly(new Topic.Loss.Unknown());
    }

    @GrapevineTest(nodes = 12, seeds = 2)
    @Tag("slow")
    void aBlockedSubscriberStallsOnlyItsOwnTopicOfASharedLog(SimulatedCluster cluster) {
        cluster.settings(index -> Grapevine.builder("node-" + index).heapBytes(64 << 20));
        cluster.awaitJoined();
        Listener blocked = Listener.on(cluster.node(11), "blocked");
        Listener other = Listener.on(cluster.node(11), "other");
        topic(cluster.node(11), "blocked")
                .onMessage(message -> cluster.runFor(Duration.ofSeconds(message.sequence() == 1 ? 5 : 0)));
        CompletableFuture<?> chain = CompletableFuture.completedFuture(null);
        for (int i = 0; i < 200; i++)
            chain = chain.thenCompose(sent -> topic(cluster.node(0), "blocked").publish(new byte[50_000]));
        cluster.runFor(SECOND);

        for (int i = 0; i < 200; i++) publish(cluster, "other", 50_000);
        cluster.runFor(SECOND);

        assertThat(other.received).hasSize(200);
        assertThat(chain).isNotDone();
        cluster.runFor(Duration.ofSeconds(5));
        assertThat(blocked.received).isEqualTo(range(1, 200));
        assertThat(blocked.losses).isEmpty();
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    @Tag("slow")
    void shortLivedTopicsLeaveTheHeap(SimulatedCluster cluster) {
        List<WeakReference<String>> names = new ArrayList<>();
        for (int i = 0; i < 5_000; i++) {
            String name = "request-" + i;
            names.add(new WeakReference<>(name));
            Subscription subscription = topic(cluster.node(1), name).onMessage(message -> {});
            publish(cluster, name, 1);
            subscription.close();
        }
        Topic<byte[]> kept = topic(cluster.node(0), "kept");
        kept.publish(new byte[1]);

        cluster.runFor(Duration.ofMinutes(3));

        await().atMost(Duration.ofMinutes(1)).until(() -> {
            System.gc();
            return names.stream().filter(name -> !name.refersTo(null)).count() <= 1_024;
        });
        assertThat(kept.publish(new byte[1]).join().sequence()).isEqualTo(2);
        assertThat(publish(cluster, "request-0", 1)).isEqualTo(2);
        assertThat(publish(cluster, "request-2000", 1)).isEqualTo(1);
    }

    @GrapevineTest(nodes = 3, seeds = 5)
    @Tag("slow")
    void aSubscriptionHoldsWhileItsPublisherIsTakenForFailed(SimulatedCluster cluster) {
        cluster.runFor(Duration.ofSeconds(12));
        for (int i = 0; i < 3; i++) buildTree(cluster);

        Listener listener = Listener.on(cluster.node(2), "late");
        cluster.after(Duration.ofSeconds(2), cluster.partition(0)::heal);
        for (int i = 0; i < 200; i++) {
            publish(cluster, "late", 8);
            cluster.runFor(Duration.ofMillis(4));
        }
        cluster.runFor(Duration.ofSeconds(30));
        assertThat(listener.losses).isEmpty();
        assertThat(listener.received).isEqualTo(range(1, 200));
    }
}
