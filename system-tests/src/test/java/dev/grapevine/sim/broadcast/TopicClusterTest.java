package dev.grapevine.sim.broadcast;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Guarantee;
import dev.grapevine.topic.PublisherId;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The guarantees of topics, and their cost, in virtual time. */
class TopicClusterTest {
    private static final long MS = 1_000_000;
    private static final long SECOND = 1_000 * MS;

    private static TopicCluster swarm(int size, long seed) {
        return new TopicCluster(size, Long.getLong("grapevine.seed", seed));
    }

    private static void assertKept(TopicCluster swarm) {
        for (PublisherId source : swarm.sources())
            assertThat(swarm.broken(source)).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void everyMessageCostsOnePayloadPerDeliveryFromTheFirstOn(Guarantee guarantee) {
        TopicCluster swarm = swarm(100, 1);
        for (int i = 0; i < 30; i++) {
            swarm.publish(i % 10, guarantee, new byte[200]);
            swarm.run(50 * MS);
        }
        swarm.run(2 * SECOND);
        assertThat(swarm.measures().deliveries()).isEqualTo(30 * 99);
        assertThat(swarm.measures().sentPerDelivery()).isBetween(1.0, 1.01);
        assertKept(swarm);
    }

    @Test
    void lossAndChurnCostOnlyTheLostPayloads() {
        TopicCluster swarm = swarm(200, 2);
        swarm.loss(0.05);
        List<Integer> alive = new ArrayList<>();
        for (int i = 9; i < 200; i++) alive.add(i);
        for (int second = 0; second < 10; second++) {
            for (int i = 0; i < 10; i++) {
                swarm.publish(i % 3, Guarantee.RELIABLE, new byte[1000]);
                swarm.run(100 * MS);
            }
            if (second % 5 == 2) { // a percent a minute would be one in 30 s: this is six times as much
                swarm.crash(alive.remove(second * 7));
                alive.add(swarm.join());
            }
        }
        swarm.run(8 * SECOND);
        assertKept(swarm);
        assertThat(swarm.measures().receivedPerDelivery()).isBetween(1.0, 1.02);
        assertThat(swarm.measures().sentPerDelivery()).isLessThan(1.08); // 0.0526 are the losses themselves
    }

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @ValueSource(longs = {11, 12, 13, 14})
    void orderAndAtMostOnceHoldUnderAllFaults(long seed) {
        TopicCluster swarm = swarm(30, seed);
        swarm.loss(0.2);
        for (int i = 0; i < 60; i++) {
            swarm.publish(i % 3, Guarantee.FIFO, new byte[50]);
            swarm.run(40 * MS);
            if (i == 20) swarm.slow(7, 2 * SECOND);
            if (i == 30) swarm.crash(11);
            if (i == 35) swarm.partition(10);
            if (i == 50) swarm.partition(0);
            if (i == 55) swarm.join();
        }
        swarm.loss(0);
        swarm.run(15 * SECOND);
        assertKept(swarm);
    }

    @Test
    void aLateNewcomerGetsTheMessagesOfTheWindow() {
        TopicCluster swarm = swarm(20, 5);
        for (int i = 0; i < 300; i++) {
            swarm.publish(0, Guarantee.FIFO, new byte[100]);
            swarm.run(5 * MS);
        }
        int late = swarm.join();
        swarm.run(10 * SECOND);
        PublisherId source = swarm.sources().iterator().next();
        assertThat(swarm.deliveries(late, source)).hasSize(300).isSorted();
    }

    @Test
    void aNewcomerGetsNoMessagesOlderThanTheWindow() {
        TopicCluster swarm = swarm(10, 6);
        swarm.publish(0, Guarantee.FIFO, new byte[1]);
        swarm.run(58 * SECOND);
        swarm.publish(0, Guarantee.FIFO, new byte[1]);
        swarm.run(4 * SECOND);
        int late = swarm.join();
        swarm.run(5 * SECOND);
        assertThat(swarm.deliveries(late, swarm.sources().iterator().next())).containsExactly(2L);
    }

    @Test
    void aPartitionIsRepairedWithinTheWindow() {
        TopicCluster swarm = swarm(40, 7);
        swarm.publish(0, Guarantee.RELIABLE, new byte[100]);
        swarm.run(SECOND);
        swarm.partition(15);
        for (int i = 0; i < 100; i++) {
            swarm.publish(i % 2 == 0 ? 0 : 30, Guarantee.RELIABLE, new byte[100]);
            swarm.run(50 * MS);
        }
        swarm.partition(0);
        swarm.run(10 * SECOND);
        assertKept(swarm);
    }

    @Test
    void aSlowMemberSlowsNoOther() {
        TopicCluster swarm = swarm(50, 8);
        swarm.publish(0, Guarantee.RELIABLE, new byte[100]);
        swarm.run(SECOND);
        swarm.slow(17, 5 * SECOND);
        swarm.reset();
        for (int i = 0; i < 200; i++) {
            swarm.publish(0, Guarantee.RELIABLE, new byte[100]);
            swarm.run(10 * MS);
        }
        assertThat(swarm.measures().latencyMillis(0.9)).isLessThan(15);
        swarm.run(12 * SECOND);
        assertKept(swarm);
    }

    @Test
    void largeMessagesAndBurstsWaitForTheirTurn() {
        TopicCluster swarm = swarm(12, 9);
        for (int i = 0; i < 12; i++) swarm.publish(3, Guarantee.FIFO, new byte[1 << 20]);
        swarm.run(5 * SECOND);
        assertThat(swarm.accepted()).isEqualTo(12);
        assertThat(swarm.measures().sentPerDelivery()).isBetween(1.0, 1.02);
        assertKept(swarm);
    }

    /** Bitcoin's relay costs the payload plus a 61-byte inv on each of eight links: see its PropagationTest. */
    @Test
    void aTransactionCostsLessOnATopicThanWithBitcoinRelay() {
        int payloadBytes = 250;
        TopicCluster swarm = swarm(200, 1);
        swarm.run(5 * SECOND);
        swarm.publish(0, Guarantee.RELIABLE, new byte[payloadBytes]);
        swarm.run(5 * SECOND);
        TopicCluster.Measures measures = swarm.measures();
        assertThat(measures.deliveries()).isGreaterThanOrEqualTo(199);
        assertThat(measures.sentPerDelivery() * payloadBytes + measures.controlBytesPerDelivery())
                .isLessThan(payloadBytes + 8 * 61);
    }
}
