package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.Topic;
import dev.grapevine.TopicOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;

/** What a partitioned subscriber gets after the partition heals: retained messages, and a loss event for the rest. */
class TopicRetentionTest {
    private static final int SUBSCRIBER = 2;
    private static final Duration OUTAGE = Duration.ofMinutes(3);

    /** The sequence numbers that the subscriber received, and those reported as lost. */
    private record Outcome(List<Long> received, List<Long> lost) {}

    @GrapevineTest(nodes = 3, seeds = 3)
    void messagesOlderThanTheDefaultRetentionAreReportedAsLost(SimulatedCluster cluster) {
        Outcome outcome = publishDuringOutage(cluster, cluster.node(0).topic("t", Codec.BYTES), 3, 10);

        assertThat(outcome.received()).isEmpty();
        assertThat(outcome.lost()).containsExactly(1L, 2L, 3L);
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    void aLongerRetentionCoversTheOutage(SimulatedCluster cluster) {
        Topic<byte[]> topic =
                cluster.node(0).topic("t", Codec.BYTES, TopicOptions.DEFAULT.withRetention(Duration.ofHours(1)));

        Outcome outcome = publishDuringOutage(cluster, topic, 40, 100_000);

        assertThat(outcome.received()).containsExactlyInAnyOrderElementsOf(sequences(40));
        assertThat(outcome.lost()).isEmpty();
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    @Tag("slow")
    void theBufferLimitEvictsTheOldestMessagesDespiteTheRetention(SimulatedCluster cluster) {
        int bufferBytes = 2 << 20;
        cluster.settings(index -> Grapevine.builder("node-" + index).topicBufferBytes(bufferBytes));
        cluster.awaitJoined();
        Topic<byte[]> topic =
                cluster.node(0).topic("t", Codec.BYTES, TopicOptions.DEFAULT.withRetention(Duration.ofHours(1)));

        Outcome outcome = publishDuringOutage(cluster, topic, 4_000, 1_000);

        assertThat(outcome.received()).contains(4_000L).hasSizeLessThanOrEqualTo(bufferBytes / 1_000);
        assertThat(outcome.lost()).contains(1L);
        List<Long> accountedFor = new ArrayList<>(outcome.received());
        accountedFor.addAll(outcome.lost());
        assertThat(accountedFor.stream().sorted().toList()).isEqualTo(sequences(4_000));
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void limitsAreValidated(SimulatedCluster cluster) {
        assertThatThrownBy(() -> TopicOptions.DEFAULT.withRetention(Duration.ofHours(25)))
                .hasMessage("retention must be between zero and one day: PT25H");
        assertThatThrownBy(() -> Grapevine.builder("a").topicBufferBytes((2 << 20) - 1))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("topicBufferBytes");
    }

    private static Outcome publishDuringOutage(
            SimulatedCluster cluster, Topic<byte[]> topic, int messages, int sizeBytes) {
        Outcome outcome = new Outcome(new ArrayList<>(), new ArrayList<>());
        Topic<byte[]> subscribed = cluster.node(SUBSCRIBER).topic(topic.name(), Codec.BYTES);
        subscribed.onMessage(message -> outcome.received().add(message.sequence()));
        subscribed.onLost(loss -> {
            var range = (Topic.Loss.Range) loss;
            assertThat(range.origin()).isEqualTo("node-0");
            LongStream.rangeClosed(range.first(), range.last()).forEach(outcome.lost()::add);
        });
        cluster.node(SUBSCRIBER).topic("other", Codec.BYTES).onLost(loss -> {
            throw new AssertionError("loss reported on the wrong topic: " + loss);
        });

        Fault partition = cluster.partition(SUBSCRIBER);
        for (int i = 0; i < messages; i++) topic.publish(new byte[sizeBytes]).join();
        cluster.runFor(OUTAGE);
        partition.heal();
        cluster.awaitJoined();
        cluster.runFor(Duration.ofMinutes(1));
        return outcome;
    }

    private static List<Long> sequences(int count) {
        return LongStream.rangeClosed(1, count).boxed().toList();
    }
}
