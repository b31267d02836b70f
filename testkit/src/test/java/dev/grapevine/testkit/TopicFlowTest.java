package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.RejectedException;
import dev.grapevine.Subscription;
import dev.grapevine.Topic;
import dev.grapevine.TopicOptions;
import dev.grapevine.core.Guarantee;
import dev.grapevine.sim.Latency;
import dev.grapevine.sim.Link;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Batching and backpressure: publishers go as fast as all can follow, and wait for at most the cut-off time. */
class TopicFlowTest {
    private static final Duration CUT_OFF = Duration.ofSeconds(10);
    private static final long SMALL_HEAP = 64 << 20; // 2 MiB of retention, queues of 4 MiB
    private static final int KIB = 1_024;
    private static final TopicOptions FIFO = TopicOptions.DEFAULT.withGuarantee(Guarantee.FIFO);

    /** Counts messages and losses, and checks that each publisher's messages arrive in order. */
    private static final class Subscriber {
        private final Map<String, Long> latest = new HashMap<>();
        private Runnable beforeNext = () -> {};
        private long received;
        private long lost;

        Subscriber(Grapevine node) {
            node.topic("t", Codec.BYTES, FIFO).onLost(loss -> {
                var range = (Topic.Loss.Range) loss;
                lost += range.last() - range.first() + 1;
            });
            node.topic("t", Codec.BYTES, FIFO).onMessage(message -> {
                Runnable action = beforeNext;
                beforeNext = () -> {};
                action.run();
                Long before = latest.put(message.origin(), message.sequence());
                if (before != null && before >= message.sequence())
                    throw new AssertionError(message + " after " + before);
                received++;
            });
        }
    }

    /** Publishes messages one after the other, waiting for each. */
    private static final class Publisher {
        private final SimulatedCluster cluster;
        private final Topic<byte[]> topic;
        private final byte[] message;
        private final int total;
        private int accepted;
        private Duration longestWait = Duration.ZERO;

        Publisher(SimulatedCluster cluster, int node, int total, int bytes) {
            this(cluster, cluster.node(node).topic("t", Codec.BYTES, FIFO), total, bytes);
        }

        Publisher(SimulatedCluster cluster, Topic<byte[]> topic, int total, int bytes) {
            this.cluster = cluster;
            this.topic = topic;
            this.message = new byte[bytes];
            this.total = total;
            publish();
        }

        private void publish() {
            for (; accepted < total; accepted++) {
                CompletableFuture<?> next = topic.publish(message);
                if (next.state() == CompletableFuture.State.SUCCESS) continue;
                Duration since = cluster.now();
                next.thenRun(() -> {
                    longestWait =
                            Collections.max(List.of(longestWait, cluster.now().minus(since)));
                    accepted++;
                    publish();
                });
                return;
            }
        }
    }

    private static List<Subscriber> subscribe(SimulatedCluster cluster, long heapBytes) {
        cluster.settings(index -> Grapevine.builder("node-" + index).heapBytes(heapBytes));
        cluster.awaitJoined();
        return cluster.nodes().stream().map(Subscriber::new).toList();
    }

    private static void awaitAll(SimulatedCluster cluster, List<Subscriber> subscribers, long total, Duration within) {
        cluster.runUntil(() -> subscribers.stream().allMatch(one -> one.received + one.lost == total), within);
        assertThat(subscribers.stream().map(one -> one.lost)).as("lost").containsOnly(0L);
        assertThat(subscribers.stream().map(one -> one.received)).as("received").containsOnly(total);
    }

    private static long sum(SimulatedCluster cluster, String metric) {
        return cluster.up().stream()
                .mapToLong(node -> node.metrics().get(metric))
                .sum();
    }

    @ParameterizedTest(name = "{0} loss")
    @ValueSource(doubles = {0, 0.01})
    @Tag("slow")
    void noTimerLimitsTheRate(double loss) {
        try (SimulatedCluster cluster = SimulatedCluster.of(3, 1)) {
            List<Subscriber> subscribers = subscribe(cluster, 1 << 30);
            cluster.loss(loss);
            new Publisher(cluster, 0, 200_000, 128);
            awaitAll(cluster, subscribers, 200_000, Duration.ofSeconds(loss == 0 ? 1 : 30));
        }
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    @Tag("slow")
    void aFlowNeedsNoTcp(SimulatedCluster cluster) {
        List<Subscriber> subscribers = subscribe(cluster, SMALL_HEAP);
        cluster.dropTcp(0, 1, 2);
        new Publisher(cluster, 0, 8_000, KIB);
        awaitAll(cluster, subscribers, 8_000, Duration.ofSeconds(30));
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aFlowMovesToTcpOnceItsLateConnectionIsOpen(SimulatedCluster cluster) {
        List<Subscriber> subscribers = subscribe(cluster, SMALL_HEAP);
        cluster.link(Link.LAN.latency(new Latency.Uniform(5_000_000, 5_000_001)));
        cluster.runFor(Duration.ofSeconds(30)); // the connections of the join are closed
        Fault lostSyn = cluster.dropTcp(0, 1);
        new Publisher(cluster, 0, 500, 64 * KIB);
        cluster.runFor(Duration.ofMillis(100));
        lostSyn.heal();

        awaitAll(cluster, subscribers, 500, CUT_OFF);
        assertThat(cluster.host(0).traffic().streamBytesSent()).isGreaterThan(250L * 64 * KIB);
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void aMessageNeverWaitsForOthers(SimulatedCluster cluster) {
        List<Subscriber> subscribers = subscribe(cluster, SMALL_HEAP);
        cluster.link(Link.LAN.latency(new Latency.Uniform(100_000, 100_001)));
        Topic<String> topic = cluster.node(0).topic("t", Codec.STRING, FIFO);
        for (long i = 1; i <= 20; i++) {
            topic.publish("m");
            cluster.runFor(Duration.ofNanos(101_000));
            assertThat(subscribers.get(2).received).isEqualTo(i);
        }
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aPublisherThatWaitsForEachMessageGetsBatches(SimulatedCluster cluster) {
        List<String> received = new ArrayList<>();
        cluster.node(1)
                .topic("t", Codec.STRING)
                .onMessage(message -> received.add(message.sequence() + message.value()));
        Topic<String> topic = cluster.node(0).topic("t", Codec.STRING, FIFO);
        topic.publish("a").join();
        List<CompletableFuture<Topic.Publication>> next =
                List.of(topic.publish("b"), topic.publish(""), topic.publish("d"));

        assertThat(next).extracting(sent -> sent.resultNow().sequence()).containsExactly(2L, 3L, 4L);
        assertThat(next.get(1).join().deliveredToAll().join()).isEqualTo(new Topic.Delivery(2, 2));
        assertThat(received).containsExactly("1a", "2b", "3", "4d");
    }

    @ParameterizedTest(name = "{0} publishers, {1} messages of {2} bytes")
    @CsvSource({"1, 10000, 1024", "6, 2000, 1024", "1, 20, 1048576"})
    @Tag("slow")
    void aSubscriberThatStallsForLessThanTheCutOffTimeLosesNothing(int count, int messages, int bytes) {
        try (SimulatedCluster cluster = SimulatedCluster.of(bytes > KIB ? 3 : 12, 1)) {
            List<Subscriber> subscribers = subscribe(cluster, SMALL_HEAP);
            Duration stall = CUT_OFF.minusSeconds(1);
            subscribers.getLast().beforeNext = () -> cluster.runFor(stall);
            List<Publisher> publishers = IntStream.range(0, count)
                    .mapToObj(node -> new Publisher(cluster, node, messages, bytes))
                    .toList();

            cluster.runFor(stall.minusSeconds(1));
            assertThat(publishers).as("they wait").allMatch(publisher -> publisher.accepted < messages);
            Topic.Publication unrelated = cluster.node(0)
                    .topic("other", Codec.BYTES)
                    .publish(new byte[100_000])
                    .join();
            unrelated.deliveredToAll(Duration.ofMillis(500)).join();

            awaitAll(cluster, subscribers, (long) count * messages, CUT_OFF);
        }
    }

    @ParameterizedTest(name = "on node {0}")
    @ValueSource(ints = {0, 11})
    @Tag("slow")
    void aSubscriberThatStaysSlowIsCutOffAndLearnsWhatItLost(int node) {
        try (SimulatedCluster cluster = SimulatedCluster.of(12, 1)) {
            List<Subscriber> subscribers = new ArrayList<>(subscribe(cluster, SMALL_HEAP));
            Subscriber slow = subscribers.remove(node);
            slow.beforeNext = () -> cluster.runFor(CUT_OFF.multipliedBy(3));
            Publisher publisher = new Publisher(cluster, 0, 10_000, KIB);

            awaitAll(cluster, subscribers, 10_000, CUT_OFF.multipliedBy(2));
            assertThat(publisher.longestWait).isBetween(CUT_OFF.minusMillis(200), CUT_OFF.plusMillis(200));
            cluster.runFor(CUT_OFF.multipliedBy(3));
            assertThat(slow.lost).isPositive().isEqualTo(10_000 - slow.received);

            // Once it has caught up, publishers wait for it again.
            long lost = slow.lost;
            slow.beforeNext = () -> cluster.runFor(CUT_OFF.dividedBy(2));
            new Publisher(cluster, 0, 10_000, KIB);
            awaitAll(cluster, subscribers, 20_000, CUT_OFF);
            assertThat(slow.lost).isEqualTo(lost);
        }
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void theLargestMessagesFollowEachOtherAtTheSpeedOfTheLink(SimulatedCluster cluster) {
        List<Subscriber> subscribers = subscribe(cluster, SMALL_HEAP);
        cluster.simulation().bandwidth(cluster.host(0), 8 << 20);
        new Publisher(cluster, 0, 20, 1 << 20);
        awaitAll(cluster, subscribers, 20, CUT_OFF);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void manyTopicsOfOneNodeDoNotEvictEachOthersUnsentMessages(SimulatedCluster cluster) {
        subscribe(cluster, 128 << 20);
        for (Grapevine node : cluster.nodes())
            for (int i = 0; i < 40; i++) node.onMessage("t" + i, Codec.BYTES, message -> {});
        cluster.simulation().bandwidth(cluster.host(0), 8 << 20);
        for (int i = 0; i < 40; i++)
            new Publisher(cluster, cluster.node(0).topic("t" + i, Codec.BYTES, FIFO), 100, 4 * KIB);
        cluster.runFor(CUT_OFF);
        assertThat(sum(cluster, "topic_messages_delivered")).isEqualTo(2 * 40 * 100);
    }

    /** The flood turns every buffer over many times before the packet is sent again. */
    @GrapevineTest(nodes = 3, seeds = 1)
    @Tag("slow")
    void aFloodDoesNotEvictWhatAnotherPublisherHasToRetransmit(SimulatedCluster cluster) {
        List<Subscriber> subscribers = subscribe(cluster, SMALL_HEAP);
        new Publisher(cluster, 0, 1_000, 60 * KIB);
        cluster.runUntil(() -> subscribers.get(1).received >= 100, CUT_OFF);
        Fault dropped = cluster.dropUdp(1);
        new Publisher(cluster, 1, 1, 8);
        cluster.runFor(Duration.ofMillis(1));
        dropped.heal();
        awaitAll(cluster, subscribers, 1_001, CUT_OFF);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    @Tag("slow")
    void norDoesABestEffortFlood(SimulatedCluster cluster) {
        List<Subscriber> subscribers = subscribe(cluster, SMALL_HEAP);
        TopicOptions bestEffort = TopicOptions.DEFAULT.withGuarantee(Guarantee.BEST_EFFORT);
        for (Grapevine node : cluster.nodes())
            node.topic("flood", Codec.BYTES, bestEffort).onMessage(message -> {});
        Publisher flood =
                new Publisher(cluster, cluster.node(0).topic("flood", Codec.BYTES, bestEffort), 1_000, 60 * KIB);
        cluster.runUntil(() -> flood.accepted >= 100, CUT_OFF);
        Fault dropped = cluster.dropUdp(1);
        new Publisher(cluster, 1, 1, 8);
        cluster.runFor(Duration.ofMillis(1));
        dropped.heal();
        awaitAll(cluster, subscribers, 1, CUT_OFF);
    }

    /** It had no neighbor to go to. The flood is of messages so large that the buffer is full before its share is. */
    @GrapevineTest(nodes = 3, seeds = 3)
    @Tag("slow")
    void aFloodDoesNotEvictWhatWasPublishedJustBeforeTheJoin(SimulatedCluster cluster) {
        cluster.settings(index -> Grapevine.builder("node-" + index).heapBytes(SMALL_HEAP));
        List<Subscriber> subscribers =
                cluster.nodes().stream().map(Subscriber::new).toList();
        for (Grapevine node : cluster.nodes()) node.onMessage("flood", Codec.BYTES, message -> {});
        new Publisher(cluster, 0, 1, 8);
        cluster.awaitJoined();
        new Publisher(cluster, cluster.node(0).topic("flood", Codec.BYTES), 8, 700 * KIB);
        awaitAll(cluster, subscribers, 1, CUT_OFF);
    }

    /** Without neighbors nothing is awaited, so only the shares decide. Two or three of the largest messages fill the buffer. */
    @ParameterizedTest(name = "{0} KiB")
    @ValueSource(ints = {60, 300, 500, 700, 1_000})
    @Tag("slow")
    void aFloodLeavesAQuarterOfTheBufferWhateverTheSizeOfItsMessages(int kib) {
        try (SimulatedCluster cluster = SimulatedCluster.of(3, 1)) {
            cluster.settings(index -> Grapevine.builder("node-" + index).heapBytes(SMALL_HEAP));
            List<Subscriber> subscribers =
                    cluster.nodes().stream().map(Subscriber::new).toList();
            new Publisher(cluster, 0, 4, 100 * KIB);
            Topic<byte[]> flood = cluster.node(0).topic("flood", Codec.BYTES);
            for (int i = 0; i < 3 * KIB / kib; i++) flood.publish(new byte[kib * KIB]);
            cluster.awaitJoined();
            awaitAll(cluster, subscribers, 4, CUT_OFF);
        }
    }

    /**
     * Each has published before, and holds a whole window. Together they send four times the 8 MiB that a node retains, which
     * is the documented 256 KiB for each.
     */
    @GrapevineTest(nodes = 32, seeds = 1)
    @Tag("slow")
    void publishersThatBurstTogetherLoseNothing(SimulatedCluster cluster) {
        List<Subscriber> subscribers = subscribe(cluster, 4 * SMALL_HEAP);
        for (int i = 0; i < 32; i++) {
            cluster.simulation().bandwidth(cluster.host(i), 125_000_000);
            new Publisher(cluster, i, 1, 8);
        }
        awaitAll(cluster, subscribers, 32, CUT_OFF);
        for (int i = 0; i < 32; i++) new Publisher(cluster, i, 20, 50_000);
        awaitAll(cluster, subscribers, 32 + 32 * 20, CUT_OFF);
    }

    /** A node retains 8 MiB, which is the documented two messages for each publisher. */
    @GrapevineTest(nodes = 8, seeds = 1)
    @Tag("slow")
    void burstsOfLargeMessagesLoseNothing(SimulatedCluster cluster) {
        List<Subscriber> subscribers = subscribe(cluster, 4 * SMALL_HEAP);
        cluster.runFor(Duration.ofSeconds(1));
        for (int i = 0; i < 8; i++) {
            cluster.simulation().bandwidth(cluster.host(i), 125_000_000);
            new Publisher(cluster, i, 8, 512 << 10);
        }
        awaitAll(cluster, subscribers, 8 * 8, CUT_OFF);
    }

    @GrapevineTest(nodes = 17, seeds = 1)
    @Tag("slow")
    void publishersThatBurstAsANodeFallsSilentLoseNothing(SimulatedCluster cluster) {
        List<Subscriber> subscribers = subscribe(cluster, 2 * SMALL_HEAP);
        cluster.runFor(Duration.ofSeconds(1));
        cluster.powerOff(16);
        for (int i = 0; i < 16; i++) {
            cluster.simulation().bandwidth(cluster.host(i), 125_000_000);
            new Publisher(cluster, i, 20, 50_000);
        }
        awaitAll(cluster, subscribers.subList(0, 16), 16 * 20, CUT_OFF.multipliedBy(2));
    }

    /** Up to three floods and a trickle, while one fault lasts for less than the cut-off time or a node crashes. */
    @GrapevineTest(nodes = 10, seeds = 1)
    @Tag("slow")
    void noMixOfPublishersLosesMessagesToAShortFault(SimulatedCluster cluster) {
        RandomGenerator random = cluster.random();
        cluster.settings(index -> Grapevine.builder("node-" + index)
                .heapBytes(2 * SMALL_HEAP)
                .suspicionTimeout(Duration.ofSeconds(4))); // nobody waits for a node that is declared failed
        cluster.awaitJoined();
        List<Subscriber> subscribers =
                cluster.nodes().stream().map(Subscriber::new).toList();
        int earlier = random.nextBoolean() ? 80 : 0; // these fill the buffers
        new Publisher(cluster, 4, earlier, 60 * KIB);
        cluster.runFor(Duration.ofSeconds(random.nextInt(15)));
        int floods = random.nextInt(1, 4);
        int each = 600 / floods;
        for (int node = 0; node < floods; node++) {
            int publisher = node;
            int bytes = random.nextInt(20 * KIB, 60 * KIB);
            cluster.after(Duration.ofMillis(random.nextInt(100)), () -> new Publisher(cluster, publisher, each, bytes));
        }
        for (int i = 0; i < 100; i++) cluster.after(Duration.ofMillis(5 * i), () -> new Publisher(cluster, 3, 1, 8));
        cluster.runFor(Duration.ofMillis(random.nextInt(100)));

        int node = random.nextInt(9);
        int other = (node + random.nextInt(1, 9)) % 9;
        Duration length = Duration.ofMillis(random.nextInt(1, 2_000));
        switch (random.nextInt(8)) {
            case 0 -> cluster.powerOff(9);
            case 1 -> cluster.crash(9);
            case 2 -> cluster.loss(0.02);
            case 3 -> cluster.after(length, cluster.dropUdp(node)::heal);
            case 4 -> cluster.after(length, cluster.dropTcp(node)::heal);
            case 5 -> cluster.after(length, cluster.oneWay(node, other)::heal);
            case 6 -> {
                cluster.pause(8);
                cluster.after(length, () -> cluster.resume(8));
            }
            default -> cluster.after(length, cluster.partition(node, other)::heal);
        }
        awaitAll(cluster, subscribers.subList(0, 9), earlier + floods * each + 100, Duration.ofMinutes(5));
    }

    /**
     * At 10 Mbit/s the publisher's six links need 10 s for its first burst. So batches wait for longer than their timeout, and
     * anti-entropy finds every member behind the publisher.
     */
    @GrapevineTest(nodes = 14, seeds = 1)
    @Tag("slow")
    void batchesThatWaitForASlowUplinkAreNeitherRetransmittedNorFetched(SimulatedCluster cluster) {
        List<Subscriber> subscribers = subscribeAtTenMegabits(cluster);
        new Publisher(cluster, 0, 120, 50 * KIB);
        awaitAll(cluster, subscribers, 120, Duration.ofMinutes(1));
        assertThat(sum(cluster, "topic_payloads_out") / (13 * 120.0)).isBetween(1.0, 1.1);
    }

    /** The first one needs over 4 s to reach the six children, which know nothing of the publisher meanwhile. */
    @GrapevineTest(nodes = 14, seeds = 1)
    @Tag("slow")
    void neitherAreTheFirstLargeBatches(SimulatedCluster cluster) {
        List<Subscriber> subscribers = subscribeAtTenMegabits(cluster);
        new Publisher(cluster, 0, 4, 900 * KIB);
        awaitAll(cluster, subscribers, 4, Duration.ofMinutes(1));
        assertThat(sum(cluster, "topic_payloads_out") / (13 * 4.0)).isBetween(1.0, 1.25);
    }

    /** One child shares its connection with RPCs, falls behind, and acks the batches that it has fetched from the others. */
    @GrapevineTest(nodes = 6, seeds = 1)
    @Tag("slow")
    void batchesThatAreAckedBeforeTheyArriveDoNotOverfillTheConnection(SimulatedCluster cluster) {
        List<Subscriber> subscribers = subscribeAtTenMegabits(cluster);
        cluster.node(1).rpc().method("m", Codec.BYTES, Codec.STRING).onRequest(request -> request.respond(""));
        new Publisher(cluster, 0, 300, 50 * KIB);
        while (subscribers.get(1).received + subscribers.get(1).lost < 300)
            cluster.node(0)
                    .rpc()
                    .method("m", Codec.BYTES, Codec.STRING)
                    .request("node-1", new byte[100 * KIB], Duration.ofSeconds(30))
                    .join();
        awaitAll(cluster, subscribers, 300, Duration.ofMinutes(1));
        assertThat(sum(cluster, "topic_payloads_out")).as("two copies at most").isLessThan(2 * 5 * 300);
    }

    /** A link holds half a second of batches, and one more batch, which takes a fifth of a second at a fifth of the uplink. */
    @ParameterizedTest
    @EnumSource(names = {"BEST_EFFORT", "RELIABLE"})
    @Tag("slow")
    void aFloodDelaysAnRpcByAboutASecond(Guarantee guarantee) {
        try (SimulatedCluster cluster = SimulatedCluster.of(6, 1)) {
            subscribeAtTenMegabits(cluster);
            TopicOptions options = TopicOptions.DEFAULT.withGuarantee(guarantee);
            for (Grapevine node : cluster.nodes())
                node.topic("flood", Codec.BYTES, options).onMessage(message -> {});
            cluster.node(1).rpc().method("m", Codec.BYTES, Codec.STRING).onRequest(request -> request.respond(""));
            Duration start = cluster.now();
            new Publisher(cluster, cluster.node(0).topic("flood", Codec.BYTES, options), 200, 50_000);

            while (cluster.now().minus(start).toSeconds() < 20)
                cluster.node(0)
                        .rpc()
                        .method("m", Codec.BYTES, Codec.STRING)
                        .request("node-1", new byte[4 * KIB], Duration.ofSeconds(1))
                        .join();

            assertThat(sum(cluster, "topic_messages_delivered"))
                    .as("the uplink carries 25 a second")
                    .isGreaterThan(20 * 25 * 9 / 10);
        }
    }

    /** The value fills the connection for 0.7 s. Datagrams wait only for the uplink's queue, which holds at most 0.2 s. */
    @ParameterizedTest
    @EnumSource(names = {"BEST_EFFORT", "RELIABLE"})
    void smallMessagesDoNotWaitForALargeValue(Guarantee guarantee) {
        try (SimulatedCluster cluster = SimulatedCluster.of(2, 1)) {
            subscribeAtTenMegabits(cluster);
            TopicOptions options = TopicOptions.DEFAULT.withGuarantee(guarantee);
            cluster.node(1).topic("small", Codec.BYTES, options).onMessage(message -> {});
            cluster.node(0).state().lwwMap("m", Codec.BYTES).put("k", new byte[900_000]);
            for (int i = 0; i < 40; i++) {
                cluster.runFor(Duration.ofMillis(5));
                cluster.node(0).topic("small", Codec.BYTES, options).publish(new byte[8]);
            }
            cluster.runFor(Duration.ofMillis(200));
            assertThat(sum(cluster, "topic_messages_delivered")).isEqualTo(40);
        }
    }

    /** The relays that two trees share cannot keep up, so their children fetch from others. */
    @GrapevineTest(nodes = 20, seeds = 1)
    @Tag("slow")
    void threeFloodsOnSlowLinksLoseNothing(SimulatedCluster cluster) {
        List<Subscriber> subscribers = subscribeAtTenMegabits(cluster);
        for (int i = 0; i < 3; i++) new Publisher(cluster, i, 400, 50_000);
        // A publisher needs 96 s to send its messages six times.
        awaitAll(cluster, subscribers, 1_200, Duration.ofSeconds(2 * 96));
    }

    /** The windows of its links have never had a reason to grow. */
    @ParameterizedTest
    @EnumSource(names = {"BEST_EFFORT", "RELIABLE"})
    void aSilentCrashDoesNotHoldUpAPublisherThatSendsLittle(Guarantee guarantee) {
        try (SimulatedCluster cluster = SimulatedCluster.of(2, 1)) {
            subscribe(cluster, 512 << 20);
            TopicOptions options = TopicOptions.DEFAULT.withGuarantee(guarantee);
            cluster.node(1).topic("little", Codec.BYTES, options).onMessage(message -> {});
            Topic<byte[]> topic = cluster.node(0).topic("little", Codec.BYTES, options);
            for (int i = 0; i < 80; i++) {
                if (i == 20) cluster.powerOff(1);
                CompletableFuture<?> published = topic.publish(new byte[20 * KIB]);
                cluster.runFor(Duration.ofMillis(100));
                assertThat(published).isCompleted();
            }
        }
    }

    private static List<Subscriber> subscribeAtTenMegabits(SimulatedCluster cluster) {
        List<Subscriber> subscribers = subscribe(cluster, 512 << 20);
        cluster.runFor(Duration.ofSeconds(1));
        for (int i = 0; i < subscribers.size(); i++) cluster.simulation().bandwidth(cluster.host(i), 1_250_000);
        return subscribers;
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void closingAStalledSubscriptionReleasesThePublisher(SimulatedCluster cluster) {
        subscribe(cluster, SMALL_HEAP);
        Subscription stalled =
                cluster.node(1).topic("t", Codec.BYTES, FIFO).onMessage(message -> cluster.runFor(Duration.ofHours(1)));
        Publisher publisher = new Publisher(cluster, 0, 10_000, KIB);
        cluster.runFor(Duration.ofSeconds(1));
        assertThat(publisher.accepted).isLessThan(10_000);
        stalled.close();
        cluster.runFor(Duration.ofSeconds(1));
        assertThat(publisher.accepted).isEqualTo(10_000);
    }

    @GrapevineTest(nodes = 12, seeds = 4)
    @Tag("slow")
    void aMemberThatPausesOrAParentThatDiesCostsNoMessage(SimulatedCluster cluster) {
        List<Subscriber> subscribers = new ArrayList<>(subscribe(cluster, SMALL_HEAP));
        new Publisher(cluster, 0, 10_000, KIB);
        cluster.runUntil(() -> subscribers.getFirst().received > 2_000, CUT_OFF);
        int parent = IntStream.range(1, cluster.size())
                .boxed()
                .max(Comparator.comparing(node -> cluster.node(node).metrics().get("topic_payloads_out")))
                .orElseThrow();
        cluster.pause(parent);
        cluster.runFor(Duration.ofSeconds(2));
        cluster.resume(parent);
        cluster.runUntil(() -> subscribers.getFirst().received > 6_000, CUT_OFF);
        if (cluster.random().nextBoolean()) cluster.powerOff(parent);
        else cluster.crash(parent); // detected at once, so nobody waits for it while its children are orphans
        subscribers.remove(parent);
        awaitAll(cluster, subscribers, 10_000, CUT_OFF.multipliedBy(2));
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    @Tag("slow")
    void aMemberThatStaysSlowIsCutOffAndLearnsWhatItLost(SimulatedCluster cluster) {
        List<Subscriber> subscribers = new ArrayList<>(subscribe(cluster, 1 << 30));
        Link far = Link.LAN.latency(new Latency.Uniform(400_000_000, 401_000_000));
        for (int i = 0; i < 2; i++) cluster.simulation().network().link(cluster.host(i), cluster.host(2), far);
        Subscriber slow = subscribers.removeLast();
        Publisher publisher = new Publisher(cluster, 0, 1_500, 64 * KIB);
        // A window has 256 of these messages, for which it needs 13 s even over both links.
        List<Duration> acceptedAt = new ArrayList<>();
        while (publisher.accepted < slow.received + 256 * 3 / 2) {
            assertThat(cluster.now()).as("it is cut off").isLessThan(Duration.ofMinutes(1));
            cluster.runFor(Duration.ofMillis(10));
            while (acceptedAt.size() < publisher.accepted) acceptedAt.add(cluster.now());
        }

        assertThat(cluster.now().minus(acceptedAt.get((int) slow.received)))
                .as("the age of the first message that it lacks")
                .isBetween(CUT_OFF.minusSeconds(1), CUT_OFF.plusSeconds(2));
        assertThat(slow.lost).isZero();
        awaitAll(cluster, subscribers, 1_500, Duration.ofSeconds(3));
        cluster.eventually("all is accounted for", Duration.ofMinutes(2), () -> slow.received + slow.lost == 1_500);
        assertThat(slow.lost).isPositive();
    }

    /** With a partial view no tree is precomputed, so the flood starts while most members have no parent. */
    @GrapevineTest(nodes = 12, seeds = 2)
    @Tag("slow")
    void membersWithoutAParentAreWaitedForToo(SimulatedCluster cluster) {
        cluster.settings(index ->
                Grapevine.builder("node-" + index).heapBytes(SMALL_HEAP).partialView());
        cluster.runFor(Duration.ofSeconds(20));
        List<Subscriber> subscribers =
                cluster.nodes().stream().map(Subscriber::new).toList();
        new Publisher(cluster, 0, 300, 64 * KIB);
        awaitAll(cluster, subscribers, 300, CUT_OFF);
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    @Tag("slow")
    void aMemberThatJoinsDuringAFloodCatchesUpWithIt(SimulatedCluster cluster) {
        List<Subscriber> subscribers = subscribe(cluster, SMALL_HEAP);
        Publisher publisher = new Publisher(cluster, 0, 3_000, 64 * KIB);
        cluster.runUntil(() -> publisher.accepted > 100, CUT_OFF);
        Subscriber joiner = new Subscriber(cluster.add());

        awaitAll(cluster, subscribers, 3_000, CUT_OFF);
        cluster.runFor(Duration.ofSeconds(1));
        assertThat(joiner.latest).containsEntry("node-0", 3_000L);
        assertThat(joiner.received).as("more than is retained at the end").isGreaterThan(1_000);
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aFullPublishQueueRejectsOnlyItsOwnTopic(SimulatedCluster cluster) {
        List<Subscriber> subscribers = subscribe(cluster, SMALL_HEAP);
        Topic<byte[]> topic = cluster.node(0).topic("t", Codec.BYTES, FIFO);
        int accepted = 0;
        while (!topic.publish(new byte[KIB]).isCompletedExceptionally()) accepted++;

        assertThat(accepted).isBetween(3_000, 4_096);
        assertThatThrownBy(topic.publish(new byte[KIB])::join)
                .hasCauseInstanceOf(RejectedException.class)
                .hasMessageContaining("cannot publish to t: the publish queue is full");
        assertThat(cluster.node(0)
                        .topic("other", Codec.BYTES)
                        .publish(new byte[KIB])
                        .join()
                        .sequence())
                .isEqualTo(1);
        awaitAll(cluster, subscribers, accepted, CUT_OFF);
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void aGracefulLeaveSendsWhatWasPublishedBeforeAndRejectsTheRest(SimulatedCluster cluster) {
        List<Subscriber> subscribers = subscribe(cluster, 1 << 30);
        Topic<byte[]> topic = cluster.node(0).topic("t", Codec.BYTES, FIFO);
        topic.publish(new byte[5]).join();
        for (int i = 1; i < 5_000; i++) topic.publish(new byte[KIB]);
        CompletableFuture<?> left = cluster.node(0).leave();
        cluster.runFor(Duration.ofMillis(1));

        assertThatThrownBy(topic.publish(new byte[4])::join).hasMessageContaining("leaving");
        left.join();
        awaitAll(cluster, subscribers.subList(1, 3), 5_000, Duration.ZERO.plusMillis(1));
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aDependentStageMayWaitForALaterMessageOfItsBatch(SimulatedCluster cluster) {
        Topic<String> topic = cluster.node(0).topic("t", Codec.STRING);
        CompletableFuture<?> first = topic.publish("a");
        CompletableFuture<?> second = topic.publish("b");
        AtomicBoolean hasWaited = new AtomicBoolean();
        first.thenRun(() -> hasWaited.set(second.join() != null));
        cluster.eventually("it goes on", CUT_OFF, hasWaited::get);
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void numbersContinueAfterThousandsOfOtherTopics(SimulatedCluster cluster) {
        Topic<String> topic = cluster.node(0).topic("t", Codec.STRING);
        for (long i = 1; i <= 3_000; i++) {
            assertThat(topic.publish("m").join().sequence()).isEqualTo(i);
            cluster.node(0).topic("t" + i, Codec.STRING).publish("m").join();
        }
    }

    /** Each member has at most six neighbors, of which one is its parent. */
    @GrapevineTest(nodes = 200, seeds = 1)
    @Tag("nightly")
    void tenPublishersCostOnePayloadPerDeliveryAndNoMemberMoreThanItsFanout(SimulatedCluster cluster) {
        cluster.awaitJoined();
        List<Subscriber> subscribers =
                cluster.nodes().stream().map(Subscriber::new).toList();
        for (int i = 0; i < 10; i++) new Publisher(cluster, i * 20, 1_000, 128);
        awaitAll(cluster, subscribers, 10_000, CUT_OFF);
        cluster.runFor(Duration.ofSeconds(3));

        assertThat(sum(cluster, "topic_payloads_out") / (199 * 10_000.0)).isBetween(1.0, 1.02);
        for (Grapevine node : cluster.up()) {
            Map<String, Long> metrics = node.metrics();
            assertThat(metrics.get("topic_payloads_out"))
                    .isLessThanOrEqualTo(
                            6 * metrics.get("topic_messages_published") + 5 * metrics.get("topic_messages_delivered"));
        }
    }
}
