package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.TopicOptions;
import dev.grapevine.core.Guarantee;
import dev.grapevine.topic.RingNeighbors;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;

/** Most members lose power at once. Most of the neighbors that replace them are dead too. */
@Tag("slow")
class TopicMassFailureTest {
    private static final TopicOptions FIFO = TopicOptions.DEFAULT.withGuarantee(Guarantee.FIFO);
    private static final int MESSAGES = 100;

    /** Returns so many members, with node 0 but none of its neighbors. */
    private static List<Integer> survivors(SimulatedCluster cluster, int count) {
        List<String> names = cluster.nodes().stream().map(Grapevine::name).toList();
        int[] neighbors = RingNeighbors.allLinks(names)[0];
        return IntStream.range(0, names.size())
                .filter(node -> IntStream.of(neighbors).noneMatch(neighbor -> neighbor == node))
                .limit(count)
                .boxed()
                .toList();
    }

    /** Returns the times from a call of {@code publish} to the deliveries on the survivors, ascending. All must arrive. */
    private static List<Duration> delays(
            SimulatedCluster cluster, int survivorCount, int publishers, int messageBytes) {
        cluster.awaitJoined();
        List<Integer> survivors = survivors(cluster, survivorCount);
        List<Duration> delays = new ArrayList<>();
        for (int node : survivors)
            cluster.node(node)
                    .topic("t", Codec.BYTES, FIFO)
                    .onMessage(message -> delays.add(cluster.now()
                            .minusNanos(ByteBuffer.wrap(message.value()).getLong())));
        for (int i = 0; i < MESSAGES; i++) {
            if (i == 10)
                for (int node = 0; node < cluster.nodes().size(); node++)
                    if (!survivors.contains(node)) cluster.powerOff(node);
            byte[] message = ByteBuffer.allocate(messageBytes)
                    .putLong(cluster.now().toNanos())
                    .array();
            for (int node : survivors.subList(0, publishers))
                cluster.node(node).topic("t", Codec.BYTES, FIFO).publish(message);
            cluster.runFor(Duration.ofMillis(100));
        }
        cluster.eventually(
                "all have arrived",
                Duration.ofSeconds(30),
                () -> delays.size() == survivors.size() * publishers * MESSAGES);
        return delays.stream().sorted().toList();
    }

    private static Grapevine.Builder slowToDeclareFailures(int index) {
        return Grapevine.builder("node-" + index).suspicionTimeout(Duration.ofMinutes(1));
    }

    /**
     * After 0.8 s of silence, a node announces to four of the 20 others every 0.2 s, and they ask for the message 0.4 s later.
     * The longest wait for an announcement has no bound, but the median is 0.6 s.
     */
    @GrapevineTest(nodes = 21, seeds = 1)
    void messagesReachTheSurvivorsBeforeTheFailuresAreDetected(SimulatedCluster cluster) {
        cluster.settings(TopicMassFailureTest::slowToDeclareFailures);
        List<Duration> delays = delays(cluster, 7, 1, Long.BYTES);
        assertThat(delays.get(delays.size() / 2)).isLessThan(Duration.ofMillis(800 + 600 + 400));
        assertThat(cluster.node(0).liveMembers()).isEqualTo(21);
    }

    /** It has three times its buffer to send when it stops waiting, and no neighbor that is alive. Some survivors fetch only from others. */
    @GrapevineTest(nodes = 15, seeds = 1)
    void aPublisherWhoseNeighborsAreAllDeadDoesNotOverrunASurvivor(SimulatedCluster cluster) {
        cluster.settings(index -> slowToDeclareFailures(index).topicBufferBytes(2 << 20));
        delays(cluster, 5, 1, 60_000);
        assertThat(cluster.node(0).liveMembers()).isEqualTo(15);
    }

    /** A member may fetch the messages of one publisher, and so become a neighbor, before it needs those of the other. */
    @GrapevineTest(nodes = 21, seeds = 1)
    void norDoTwoPublishers(SimulatedCluster cluster) {
        cluster.settings(index -> slowToDeclareFailures(index).topicBufferBytes(2 << 20));
        delays(cluster, 7, 2, 60_000);
    }

    @GrapevineTest(nodes = 15, seeds = 1)
    void aPublisherWaitsForDeadNeighborsOnlyOnce(SimulatedCluster cluster) {
        cluster.settings(index -> Grapevine.builder("node-" + index).topicBufferBytes(2 << 20));
        assertThat(delays(cluster, 5, 1, 60_000).getLast()).isLessThan(Duration.ofSeconds(12));
    }
}
