package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.Topic;
import dev.grapevine.TopicOptions;
import dev.grapevine.core.Guarantee;
import dev.grapevine.sim.Partition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A publisher dies when some messages have not left it, but later ones have. */
class TopicGapTest {
    private static final Duration RETENTION = Duration.ofMinutes(5);

    private record Subscriber(List<Long> received, List<Long> lost) {
        static Subscriber on(Topic<byte[]> topic) {
            Subscriber subscriber = new Subscriber(new ArrayList<>(), new ArrayList<>());
            topic.onMessage(message -> subscriber.received.add(message.sequence()));
            topic.onLost(loss -> {
                var range = (Topic.Loss.Range) loss;
                LongStream.rangeClosed(range.first(), range.last()).forEach(subscriber.lost::add);
            });
            return subscriber;
        }
    }

    /** In a pattern, each dot is a message that arrives, and each x one that does not. */
    @ParameterizedTest(name = "{0}, {1}, {2} more")
    @CsvSource({"RELIABLE, .x., 0", "RELIABLE, ..xxx.x..x., 0", "RELIABLE, .x., 100", "FIFO, .x.x., 0"})
    @Tag("slow")
    void aJoinerGetsTheMessagesBehindTheGapAndALossEvent(Guarantee guarantee, String pattern, int more) {
        try (SimulatedCluster cluster = SimulatedCluster.of(4, 1)) {
            cluster.awaitJoined();
            TopicOptions options = new TopicOptions(guarantee, RETENTION);
            Deployment<Subscriber> subscribers =
                    cluster.deploy(node -> Subscriber.on(node.topic("t", Codec.BYTES, options)));
            Topic<byte[]> topic = cluster.node(0).topic("t", Codec.BYTES, options);
            topic.publish(new byte[5]);
            cluster.runFor(Duration.ofSeconds(5));
            Partition noTcp = new Partition.Groups(new int[] {1});
            cluster.simulation().network().partition(noTcp, Partition.Scope.TCP);
            List<Long> arrived = new ArrayList<>(List.of(1L));
            List<Long> stuck = new ArrayList<>();
            for (char message : (pattern.substring(1) + ".".repeat(more)).toCharArray()) {
                int size = message == 'x' ? 20_000 : 1; // too large for UDP
                (message == 'x' ? stuck : arrived)
                        .add(topic.publish(new byte[size]).join().sequence());
                cluster.runFor(Duration.ofNanos(100_000)); // so that each is a batch of its own
            }
            cluster.runFor(Duration.ofMillis(50));
            cluster.powerOff(0);
            cluster.runFor(Duration.ofMinutes(1));

            Grapevine joiner = cluster.add();
            joiner.initialSync(Duration.ofSeconds(20)).join();
            cluster.runFor(Duration.ofMillis(1));

            if (guarantee == Guarantee.RELIABLE)
                assertThat(subscribers.on(joiner).received()).containsExactlyInAnyOrderElementsOf(arrived);
            cluster.runFor(RETENTION);
            for (Grapevine node : cluster.up()) {
                assertThat(subscribers.on(node).received())
                        .as(node.name())
                        .containsExactlyInAnyOrderElementsOf(arrived);
                assertThat(subscribers.on(node).lost()).as(node.name()).isEqualTo(stuck);
            }
        }
    }
}
