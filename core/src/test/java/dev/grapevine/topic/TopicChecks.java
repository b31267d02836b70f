package dev.grapevine.topic;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Guarantee;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import java.util.stream.IntStream;

/** What must hold for topics in a cluster of any size. */
record TopicChecks(long seed) {
    private static final long MS = 1_000_000;
    private static final long SECOND = 1_000 * MS;

    /** Each message reaches all with one payload each, and the last member after so many hops on average. */
    void assertCost(int size, int publishers, int messages, double maxLastHop) {
        TopicCluster cluster = new TopicCluster(size, seed);
        for (int i = 0; i < 3 * publishers; i++) publish(cluster, i % publishers, 200 * MS);
        cluster.run(3 * SECOND);
        double payloads = 0;
        double lastHops = 0;
        for (int i = 0; i < messages; i++) {
            cluster.reset();
            publish(cluster, i % publishers, SECOND);
            assertThat(cluster.metrics().deliveries()).isEqualTo(size - 1);
            payloads += cluster.metrics().sentPerDelivery();
            lastHops += cluster.metrics().lastHop();
        }
        assertThat(payloads / messages).isBetween(1.0, 1.01);
        assertThat(lastHops / messages).isLessThanOrEqualTo(maxLastHop);
    }

    /** A message that is published just after a mass crash reaches all survivors once the crash is detected. */
    void assertSurvivorsReceive(int size, int crashedPercent) {
        TopicCluster cluster = new TopicCluster(size, seed);
        for (int i = 0; i < 5; i++) publish(cluster, 0, 200 * MS);
        cluster.crash(victims(size, crashedPercent));
        publish(cluster, 0, 12_500 * MS);
        PublisherId source = cluster.publishers().iterator().next();
        for (int i = 1; i < size; i++)
            if (!cluster.isDown(i)) assertThat(cluster.deliveries(i, source)).contains(6L);
    }

    private List<Integer> victims(int size, int percent) {
        RandomGenerator random = RandomGeneratorFactory.of("L64X128MixRandom").create(seed * 31 + 100 + percent);
        List<Integer> order = new ArrayList<>(IntStream.range(1, size).boxed().toList()); // node 0 publishes
        int count = size * percent / 100;
        for (int i = 0; i < count; i++) Collections.swap(order, i, i + random.nextInt(order.size() - i));
        return order.subList(0, count);
    }

    /** Both halves publish during a partition of 30 s. Within 10 s after it, all members have all messages. */
    void assertPartitionIsRepaired(int size) {
        TopicCluster cluster = new TopicCluster(size, seed);
        publish(cluster, 0, SECOND);
        cluster.partition(size / 2);
        for (int i = 0; i < 60; i++) publish(cluster, i % 2 == 0 ? 0 : size - 1, 500 * MS);
        cluster.partition(0);
        cluster.run(9_900 * MS);
        assertGuarantees(cluster);
    }

    /** The publishers take turns, with 10,000 messages a second in all. */
    void assertStormArrivesOnceAndInOrder(int size, int publishers, int messages) {
        TopicCluster cluster = new TopicCluster(size, seed);
        for (int i = 0; i < publishers; i++) cluster.publish(i, Guarantee.FIFO, new byte[16]);
        cluster.run(SECOND);
        cluster.reset();
        for (int i = 0; i < messages; i++) {
            cluster.publish(i % publishers, Guarantee.FIFO, new byte[100]);
            cluster.run(SECOND / 10_000);
        }
        cluster.run(5 * SECOND);
        assertGuarantees(cluster);
        assertThat(cluster.metrics().deliveries()).isEqualTo(messages * (size - 1L));
        assertThat(cluster.metrics().receivedPerDelivery()).isLessThan(1.01);
    }

    private static void publish(TopicCluster cluster, int node, long thenRunNanos) {
        cluster.publish(node, Guarantee.RELIABLE, new byte[16]);
        cluster.run(thenRunNanos);
    }

    private static void assertGuarantees(TopicCluster cluster) {
        for (PublisherId source : cluster.publishers())
            assertThat(cluster.violations(source)).isEmpty();
    }
}
