package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Codec;
import dev.grapevine.Topic;
import dev.grapevine.core.Limit;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.stack.ProtocolSettings;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ShrunkLimitsTest {
    @Test
    void limitsAndTheMessageHistoryBothReachTheMachine() {
        try (SimulatedCluster cluster = SimulatedCluster.of(1, 1)) {
            cluster.messageHistory(Duration.ofMinutes(2));
            cluster.shrinkLimits(Map.of(Limit.TREE_FANOUT, 2));
            ProtocolSettings settings =
                    ((NodeMachine) cluster.host(0).machine()).settings().protocols();
            assertThat(settings.historyNanos()).isEqualTo(Duration.ofMinutes(2).toNanos());
            assertThat(settings.limits().shrunk()).isEqualTo(Map.of(Limit.TREE_FANOUT, 2));
            assertThatThrownBy(() -> cluster.shrinkLimits(Map.of(Limit.TREE_FANOUT, 1)))
                    .hasMessage("TREE_FANOUT must be in 2..8: 1");
        }
    }

    @Test
    void aMemberCatchesUpWithoutPausesHoweverFewBatchesItAsksFor() {
        try (SimulatedCluster cluster = SimulatedCluster.of(2, 1)) {
            cluster.shrinkLimits(Map.of(Limit.BATCHES_PER_REQUEST, 2));
            cluster.awaitJoined();
            Topic<String> topic = cluster.node(0).topic("news", Codec.STRING);
            Set<String> received = new HashSet<>();
            cluster.node(1).topic("news", Codec.STRING).onMessage(message -> received.add(message.value()));
            cluster.await(topic.publish("first"));
            cluster.runFor(Duration.ofSeconds(2));

            Fault partition = cluster.partition(0);
            cluster.eventually(
                    "the publisher is alone",
                    Duration.ofSeconds(30),
                    () -> cluster.node(0).liveMembers() == 1);
            for (int i = 0; i < 60; i++) {
                cluster.await(topic.publish("missed " + i));
                cluster.runFor(Duration.ofMillis(50));
            }
            long crossings = Limit.BATCHES_PER_REQUEST.crossings();
            partition.heal();

            cluster.eventually("all has arrived", Duration.ofSeconds(8), () -> received.size() == 61);
            assertThat(Limit.BATCHES_PER_REQUEST.crossings()).isGreaterThan(crossings);
        }
    }
}
