package dev.grapevine.topic;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Guarantee;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The guarantees of topics, and their cost, in virtual time. */
class TopicClusterTest {
    private static final long MS = 1_000_000;
    private static final long SECOND = 1_000 * MS;

    private static TopicCluster cluster(int size, long seed) {
        return new TopicCluster(size, Long.getLong("grapevine.seed", seed));
    }

    private static void assertGuarantees(TopicCluster cluster) {
        for (PublisherId publisher : cluster.publishers())
            assertThat(cluster.violations(publisher)).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void everyMessageCostsOnePayloadPerDeliveryFromTheFirstOn(Guarantee guarantee) {
        TopicCluster cluster = cluster(100, 1);
        for (int i = 0; i < 30; i++) {
            cluster.publish(i % 10, guarantee, new byte[200]);
            cluster.run(50 * MS);
        }
        cluster.run(2 * SECOND);
        assertThat(cluster.metrics().deliveries()).isEqualTo(30 * 99);
        assertThat(cluster.metrics().sentPerDelivery()).isBetween(1.0, 1.01);
        assertGuarantees(cluster);
    }

    @Test
    @Tag("nightly")
    void lossAndChurnCostOnlyTheLostPayloads() {
        TopicCluster cluster = cluster(200, 2);
        cluster.loss(0.05);
        List<Integer> alive = new ArrayList<>();
        for (int i = 9; i < 200; i++) alive.add(i);
        for (int second = 0; second < 10; second++) {
            for (int i = 0; i < 10; i++) {
                cluster.publish(i % 3, Guarantee.RELIABLE, new byte[1000]);
                cluster.run(100 * MS);
            }
            if (second % 5 == 2) { // a percent a minute would be one in 30 s: this is six times as much
                cluster.crash(alive.remove(second * 7));
                alive.add(cluster.join());
            }
        }
        cluster.run(8 * SECOND);
        assertGuarantees(cluster);
        assertThat(cluster.metrics().receivedPerDelivery()).isBetween(1.0, 1.02);
        assertThat(cluster.metrics().sentPerDelivery()).isLessThan(1.08); // 0.0526 are the losses themselves
    }

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @ValueSource(longs = {11, 12, 13, 14})
    void orderAndAtMostOnceHoldUnderAllFaults(long seed) {
        TopicCluster cluster = cluster(30, seed);
        cluster.loss(0.2);
        for (int i = 0; i < 60; i++) {
            cluster.publish(i % 3, Guarantee.FIFO, new byte[50]);
            cluster.run(40 * MS);
            if (i == 20) cluster.slow(7, 2 * SECOND);
            if (i == 30) cluster.crash(11);
            if (i == 35) cluster.partition(10);
            if (i == 50) cluster.partition(0);
            if (i == 55) cluster.join();
        }
        cluster.loss(0);
        cluster.run(15 * SECOND);
        assertGuarantees(cluster);
    }

    @Test
    void lateJoinerReceivesRetainedMessages() {
        TopicCluster cluster = cluster(20, 5);
        for (int i = 0; i < 300; i++) {
            cluster.publish(0, Guarantee.FIFO, new byte[100]);
            cluster.run(5 * MS);
        }
        int late = cluster.join();
        cluster.run(10 * SECOND);
        PublisherId publisher = cluster.publishers().iterator().next();
        assertThat(cluster.deliveries(late, publisher)).hasSize(300).isSorted();
    }

    @Test
    void lateJoinerReceivesNoExpiredMessages() {
        TopicCluster cluster = cluster(10, 6);
        cluster.publish(0, Guarantee.FIFO, new byte[1]);
        cluster.run(58 * SECOND);
        cluster.publish(0, Guarantee.FIFO, new byte[1]);
        cluster.run(4 * SECOND);
        int late = cluster.join();
        cluster.run(5 * SECOND);
        assertThat(cluster.deliveries(late, cluster.publishers().iterator().next()))
                .containsExactly(2L);
    }

    @Test
    void aPartitionIsRepairedWithinTheWindow() {
        TopicCluster cluster = cluster(40, 7);
        cluster.publish(0, Guarantee.RELIABLE, new byte[100]);
        cluster.run(SECOND);
        cluster.partition(15);
        for (int i = 0; i < 100; i++) {
            cluster.publish(i % 2 == 0 ? 0 : 30, Guarantee.RELIABLE, new byte[100]);
            cluster.run(50 * MS);
        }
        cluster.partition(0);
        cluster.run(10 * SECOND);
        assertGuarantees(cluster);
    }

    @Test
    void aSlowMemberSlowsNoOther() {
        TopicCluster cluster = cluster(50, 8);
        cluster.publish(0, Guarantee.RELIABLE, new byte[100]);
        cluster.run(SECOND);
        cluster.slow(17, 5 * SECOND);
        cluster.reset();
        for (int i = 0; i < 200; i++) {
            cluster.publish(0, Guarantee.RELIABLE, new byte[100]);
            cluster.run(10 * MS);
        }
        assertThat(cluster.metrics().latencyMillis(0.9)).isLessThan(15);
        cluster.run(12 * SECOND);
        assertGuarantees(cluster);
    }

    @Test
    void burstsOfLargeMessagesAreQueued() {
        TopicCluster cluster = cluster(12, 9);
        for (int i = 0; i < 12; i++) cluster.publish(3, Guarantee.FIFO, new byte[1 << 20]);
        cluster.run(5 * SECOND);
        assertThat(cluster.accepted()).isEqualTo(12);
        assertThat(cluster.metrics().sentPerDelivery()).isBetween(1.0, 1.02);
        assertGuarantees(cluster);
    }

    /** Bitcoin's relay costs the payload plus a 61-byte inv on each of eight links: see its PropagationTest. */
    @Test
    void aTransactionCostsLessOnATopicThanWithBitcoinRelay() {
        int payloadBytes = 250;
        TopicCluster cluster = cluster(200, 1);
        cluster.run(5 * SECOND);
        cluster.publish(0, Guarantee.RELIABLE, new byte[payloadBytes]);
        cluster.run(5 * SECOND);
        TopicCluster.Metrics metrics = cluster.metrics();
        assertThat(metrics.deliveries()).isGreaterThanOrEqualTo(199);
        assertThat(metrics.sentPerDelivery() * payloadBytes + metrics.controlBytesPerDelivery())
                .isLessThan(payloadBytes + 8 * 61);
    }
}
