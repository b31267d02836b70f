package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.Topic;
import dev.grapevine.TopicOptions;
import dev.grapevine.sim.Partition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A newcomer's initial sync does not wait for a message that died with its publisher. */
class SyncPastGapTest {
    @ParameterizedTest(name = "{0} messages before the gap")
    @ValueSource(ints = {0, 1})
    void aNewcomerIsReadyOnceItHasWhatIsRetained(int before) {
        try (SimulatedCluster cluster = SimulatedCluster.of(3, 1)) {
            cluster.awaitJoined();
            cluster.node(0).onMessage("t", Codec.STRING, message -> {}); // so that a survivor retains the topic
            Topic<String> topic =
                    cluster.node(2).topic("t", Codec.STRING, TopicOptions.DEFAULT.withRetention(Duration.ofHours(1)));
            for (int i = 0; i < before; i++) topic.publish("before");
            cluster.runFor(Duration.ofSeconds(5));
            cluster.simulation().network().partition(Partition.split(3, 3), Partition.Scope.TCP);
            topic.publish("x".repeat(20_000));
            cluster.runFor(Duration.ofMillis(1)); // so that it is a batch of its own
            topic.publish("behind the gap");
            cluster.runFor(Duration.ofMillis(50));
            cluster.crash(2);
            cluster.runFor(Duration.ofSeconds(1));
            cluster.simulation().network().heal();

            // The members give the message up one after the other, and newcomers meet every stage of that.
            for (int i = 0; i < 10; i++) {
                cluster.runFor(Duration.ofSeconds(9));
                Grapevine newcomer = cluster.add();
                List<String> received = new ArrayList<>();
                newcomer.topic("t", Codec.STRING).onMessage(message -> received.add(message.value()));
                newcomer.initialSync(Duration.ofSeconds(5)).join();

                assertThat(received).hasSize(before + 1).contains("behind the gap");
            }
        }
    }
}
