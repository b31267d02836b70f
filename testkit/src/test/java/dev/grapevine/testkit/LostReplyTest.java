package dev.grapevine.testkit;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.Topic;
import dev.grapevine.TopicOptions;
import dev.grapevine.core.Guarantee;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A reset loses the reply to a pull, and only the writer notices. Its topic then keeps the slow link busy. */
class LostReplyTest {
    private static final TopicOptions FIFO = TopicOptions.DEFAULT.withGuarantee(Guarantee.FIFO);

    @ParameterizedTest
    @ValueSource(ints = {9, 27, 54})
    void aFollowerDoesNotTakeOtherTrafficForTheReply(int resetAfterMillis) {
        try (SimulatedCluster cluster = SimulatedCluster.of(2, 1)) {
            cluster.settings(i -> Grapevine.builder("n" + i).heapBytes(64 << 20));
            cluster.awaitJoined();
            cluster.simulation().bandwidth(cluster.host(0), 300_000);
            cluster.node(1).topic("t", Codec.BYTES, FIFO).onMessage(message -> {});
            cluster.runFor(ofSeconds(1));
            LwwMap<byte[]> written = cluster.node(0).state().lwwMap("m", Codec.BYTES);
            LwwMap<byte[]> followed = cluster.node(1).state().lwwMap("m", Codec.BYTES);
            for (int i = 0; i < 150; i++) written.put("k" + i, new byte[20_000]).join();

            cluster.runFor(ofMillis(resetAfterMillis));
            Fault reset = cluster.rejectTcp();
            cluster.runFor(ofMillis(30));
            reset.heal();
            flood(cluster.node(0).topic("t", Codec.BYTES, FIFO));

            cluster.eventually(
                    "the follower has all", ofSeconds(20), () -> followed.keys().size() == 150);
        }
    }

    private static void flood(Topic<byte[]> topic) {
        CompletableFuture<?> next;
        do next = topic.publish(new byte[100_000]);
        while (next.state() == CompletableFuture.State.SUCCESS);
        CompletableFuture<?> unused = next.thenRun(() -> flood(topic));
    }
}
