package dev.grapevine.testkit;

import static java.time.Duration.ofSeconds;

import dev.grapevine.Codec;
import dev.grapevine.Topic;
import dev.grapevine.TopicOptions;
import dev.grapevine.core.Guarantee;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What arrives just after a pause may have waited for all of it, so a node drops what could have expired meanwhile. */
class TopicPauseTest {
    @AutoClose
    private final SimulatedCluster cluster = SimulatedCluster.of(2, 1);

    private Topic<byte[]> topic(int node) {
        return cluster.node(node).topic("t", Codec.BYTES, new TopicOptions(Guarantee.FIFO, ofSeconds(5)));
    }

    @ParameterizedTest(name = "it knows the publisher: {0}")
    @ValueSource(booleans = {false, true})
    void aLargeMessageThatWasDroppedIsFetchedAgainAndHoldsUpNoOther(boolean isKnown) {
        cluster.awaitJoined();
        List<Integer> sizes = new ArrayList<>();
        topic(1).onMessage(message -> sizes.add(message.value().length));
        if (isKnown) topic(0).publish(new byte[1]);
        cluster.runFor(ofSeconds(5));
        sizes.clear();

        cluster.pause(1);
        cluster.runFor(ofSeconds(6));
        topic(0).publish(new byte[700_000]);
        cluster.runFor(ofSeconds(1));
        cluster.resume(1);
        topic(0).publish(new byte[2]);

        cluster.eventually("both arrive before they expire", ofSeconds(4), () -> sizes.equals(List.of(700_000, 2)));
    }
}
