package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.Topic;
import dev.grapevine.TopicOptions;
import dev.grapevine.core.Guarantee;
import dev.grapevine.topic.RingNeighbors;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;

/** Two thirds of the members lose power at once. Most of the neighbors that replace them are dead too. */
@Tag("slow")
class TopicMassFailureTest {
    private static final TopicOptions FIFO = TopicOptions.DEFAULT.withGuarantee(Guarantee.FIFO);
    private static final int MESSAGES = 100;

    /** Returns a third of the members, with node 0 but none of its neighbors. */
    private static List<Integer> survivors(SimulatedCluster cluster) {
        List<String> names = cluster.nodes().stream().map(Grapevine::name).toList();
        int[] neighbors = RingNeighbors.allLinks(names)[0];
        return IntStream.range(0, names.size())
                .filter(node -> IntStream.of(neighbors).noneMatch(neighbor -> neighbor == node))
                .limit(names.size() / 3)
                .boxed()
                .toList();
    }

    /** Returns the longest time from a call of {@code publish} to a delivery on a survivor. */
    private static Duration longestDelay(SimulatedCluster cluster, int messageBytes) {
        cluster.awaitJoined();
        List<Integer> survivors = survivors(cluster);
        List<Duration> delays = new ArrayList<>();
        for (int node : survivors)
            cluster.node(node)
                    .topic("t", Codec.BYTES, FIFO)
                    .onMessage(message -> delays.add(cluster.now()
                            .minusNanos(ByteBuffer.wrap(message.value()).getLong())));
        Topic<byte[]> topic = cluster.node(0).topic("t", Codec.BYTES, FIFO);
        for (int i = 0; i < MESSAGES; i++) {
            if (i == 10)
                for (int node = 0; node < cluster.nodes().size(); node++)
                    if (!survivors.contains(node)) cluster.powerOff(node);
            topic.publish(ByteBuffer.allocate(messageBytes)
                    .putLong(cluster.now().toNanos())
                    .array());
            cluster.runFor(Duration.ofMillis(100));
        }
        cluster.eventually(
                "all have arrived", Duration.ofSeconds(30), () -> delays.size() == survivors.size() * MESSAGES);
        return delays.stream().max(Duration::compareTo).orElseThrow();
    }

    @GrapevineTest(nodes = 21, seeds = 1)
    void messagesReachTheSurvivorsBeforeTheFailuresAreDetected(SimulatedCluster cluster) {
        assertThat(longestDelay(cluster, Long.BYTES)).isLessThan(Duration.ofSeconds(3));
    }

    @GrapevineTest(nodes = 15, seeds = 1)
    void aPublisherWaitsForDeadNeighborsOnlyOnce(SimulatedCluster cluster) {
        cluster.settings(index -> Grapevine.builder("node-" + index).topicBufferBytes(2 << 20));
        assertThat(longestDelay(cluster, 60_000)).isLessThan(Duration.ofSeconds(12));
    }
}
