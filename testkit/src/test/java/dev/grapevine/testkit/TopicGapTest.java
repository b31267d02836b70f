package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth.Kind;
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
                int size = message == 'x' ? 2_000 : 1; // too large for UDP, but all fit the send window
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

    @GrapevineTest(nodes = 2, seeds = 1)
    void aLossOfAnUnknownTopicReachesOnlyTheTopicsThatItMayBelongTo(SimulatedCluster cluster) {
        List<String> told = new ArrayList<>();
        for (String name : List.of("lost", "continued", "unused"))
            cluster.node(1).topic(name, Codec.BYTES).onLost(loss -> told.add(name));
        for (String name : List.of("lost", "continued"))
            cluster.node(1).topic(name, Codec.BYTES).onMessage(message -> {});
        dieWithAGap(cluster, TopicOptions.DEFAULT, "continued", "lost");
        cluster.runFor(Duration.ofMinutes(2));

        assertThat(told).containsExactly("lost");
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void healthReportsALossByWhenItWasPublishedAndNotByTheAgeOfTheNode(SimulatedCluster cluster) {
        TopicOptions options = TopicOptions.DEFAULT.withRetention(Duration.ofSeconds(10));
        Subscriber.on(cluster.node(1).topic("t", Codec.BYTES, options));
        dieWithAGap(cluster, options, "t", "t");

        cluster.eventually(
                "it is reported",
                Duration.ofSeconds(15),
                () -> cluster.node(1).health().has(Kind.MESSAGES_LOST));
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aGapFromBeforeANodeJoinedIsNoAlarmHoweverLongItIsRetained(SimulatedCluster cluster) {
        TopicOptions options = TopicOptions.DEFAULT.withRetention(Duration.ofMinutes(2));
        Deployment<Subscriber> subscribers =
                cluster.deploy(node -> Subscriber.on(node.topic("t", Codec.BYTES, options)));
        dieWithAGap(cluster, options, "t", "t");
        cluster.runFor(Duration.ofSeconds(10));
        Grapevine joiner = cluster.add();

        cluster.always("no alarm", Duration.ofMinutes(2), () -> !joiner.health().has(Kind.MESSAGES_LOST));
        assertThat(subscribers.on(joiner).lost()).containsExactly(2L);
    }

    /** Node 0 publishes three messages and loses power. The second is too large for UDP, and reaches nobody. */
    private static void dieWithAGap(SimulatedCluster cluster, TopicOptions options, String around, String lost) {
        Grapevine publisher = cluster.node(0);
        publisher.topic(around, Codec.BYTES, options).publish(new byte[1]);
        cluster.runFor(Duration.ofSeconds(5));
        cluster.simulation().network().partition(new Partition.Groups(new int[] {1}), Partition.Scope.TCP);
        publisher.topic(lost, Codec.BYTES, options).publish(new byte[20_000]);
        cluster.runFor(Duration.ofNanos(100_000));
        publisher.topic(around, Codec.BYTES, options).publish(new byte[1]);
        cluster.runFor(Duration.ofMillis(50));
        cluster.powerOff(0);
    }
}
