package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.TopicOptions;
import dev.grapevine.core.Guarantee;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

class TopicOptionsTest {
    private static final TopicOptions FIFO = TopicOptions.DEFAULT.withGuarantee(Guarantee.FIFO);

    @GrapevineTest(nodes = 1, seeds = 1)
    void aTopicOpensAgainWithAnyCodecButOnlyWithEqualOptions(SimulatedCluster cluster) {
        Grapevine node = cluster.node(0);
        node.topic("t", Codec.STRING, FIFO);

        assertThat(node.topic("t", Codec.LONG, new TopicOptions(Guarantee.FIFO, Duration.ofMinutes(1)))
                        .options())
                .isEqualTo(FIFO);
        assertThatThrownBy(() -> node.topic("t", Codec.STRING))
                .hasMessage("cannot open topic t with TopicOptions[guarantee=reliable, retention=PT1M]:"
                        + " it is open with TopicOptions[guarantee=fifo, retention=PT1M]");
        assertThatThrownBy(() -> node.topic("t", Codec.STRING, FIFO.withRetention(Duration.ofHours(1))))
                .hasMessageContainingAll("PT1H", "PT1M");
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aFrameworksListenerLeavesTheOptionsToTheApplication(SimulatedCluster cluster) {
        Grapevine node = cluster.node(0);
        List<String> received = new ArrayList<>();

        node.onMessage("t", Codec.STRING, message -> received.add("before " + message.value()));
        node.topic("t", Codec.STRING, FIFO);
        node.onMessage("t", Codec.STRING, message -> received.add("after " + message.value()));
        node.topic("t", Codec.STRING, FIFO).publish("m");
        cluster.runFor(Duration.ofSeconds(1));

        assertThat(received).containsExactlyInAnyOrder("before m", "after m");
    }
}
