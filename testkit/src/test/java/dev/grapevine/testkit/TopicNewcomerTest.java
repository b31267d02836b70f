package dev.grapevine.testkit;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.Topic;
import dev.grapevine.TopicOptions;
import dev.grapevine.core.Guarantee;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;

/** A copy that waited in a socket has an uncertain age. A member that starts when it expires must still see no hole. */
class TopicNewcomerTest {
    private static final TopicOptions FIFO = TopicOptions.DEFAULT.withGuarantee(Guarantee.FIFO);

    @GrapevineTest(nodes = 4, seeds = 3)
    @Tag("slow")
    void afterAPause(SimulatedCluster cluster) {
        cluster.after(ofSeconds(10), () -> cluster.pause(1));
        cluster.after(ofSeconds(42), () -> cluster.resume(1));
        assertNewcomersSeeNoHole(cluster);
    }

    @GrapevineTest(nodes = 4, seeds = 3)
    @Tag("slow")
    void afterAShortPartition(SimulatedCluster cluster) {
        cluster.after(ofSeconds(10), () -> cluster.after(ofSeconds(4), cluster.partition(1)::heal));
        assertNewcomersSeeNoHole(cluster);
    }

    @GrapevineTest(nodes = 4, seeds = 3)
    @Tag("slow")
    void afterALongPartition(SimulatedCluster cluster) {
        cluster.after(ofSeconds(10), () -> cluster.after(ofSeconds(20), cluster.partition(1)::heal));
        assertNewcomersSeeNoHole(cluster);
    }

    @GrapevineTest(nodes = 4, seeds = 3)
    @Tag("slow")
    void afterAPauseThatNeighborsWaitFor(SimulatedCluster cluster) {
        cluster.after(ofSeconds(10), () -> cluster.pause(1));
        cluster.after(ofSeconds(19), () -> cluster.resume(1));
        assertNewcomersSeeNoHole(cluster);
    }

    /** The seeds subscribe to nothing, as agents do, so their copies lack the bodies. The member list arrives after those. */
    @GrapevineTest(nodes = 8, seeds = 1)
    @Tag("slow")
    void norIfItKnowsOnlyMembersThatDoNotSubscribe(SimulatedCluster cluster) {
        cluster.settings(i -> Grapevine.builder("node-" + i).tags(Map.of("padding", "x".repeat(400))));
        cluster.awaitJoined();
        Topic<String> topic = cluster.node(7).topic("t", Codec.STRING, FIFO);
        topic.onMessage(message -> {});
        for (int i = 0; i < 20; i++) {
            topic.publish("m");
            cluster.runFor(ofMillis(500));
        }
        Fault noList = cluster.dropTcp(0, 1, 2);
        List<Object> heard = new ArrayList<>();
        Topic<String> late = cluster.add().topic("t", Codec.STRING, FIFO);
        late.onLost(heard::add);
        late.onMessage(message -> heard.add(message.sequence()));
        Fault onlySeeds = cluster.disconnect(7, 8);
        for (int i = 0; i < 30; i++) {
            topic.publish("m");
            cluster.runFor(ofMillis(100));
        }
        noList.heal();
        onlySeeds.heal();
        cluster.runFor(ofSeconds(20));
        assertThat(heard)
                .hasToString(LongStream.rangeClosed(1, 50).boxed().toList().toString());
    }

    private static void assertNewcomersSeeNoHole(SimulatedCluster cluster) {
        List<String> holes = new ArrayList<>();
        cluster.deploy(node -> {
            Topic<byte[]> topic = node.topic("t", Codec.BYTES, FIFO);
            List<Long> received = new ArrayList<>();
            topic.onLost(loss -> holes.add(node.name() + " at " + cluster.now() + ": " + loss));
            topic.onMessage(message -> {
                if (!received.isEmpty() && message.sequence() != received.getLast() + 1)
                    holes.add(message.sequence() + " follows " + received.getLast());
                received.add(message.sequence());
            });
            return topic;
        });
        for (int i = 0; i < 1_100; i++) {
            cluster.node(0).topic("t", Codec.BYTES, FIFO).publish(new byte[i % 10 == 0 ? 5_000 : 100]);
            if (i == 500) cluster.loss(0.02);
            if (i > 500 && i % 30 == 0) cluster.restart(3);
            cluster.runFor(ofMillis(100));
        }
        assertThat(holes).isEmpty();
    }
}
