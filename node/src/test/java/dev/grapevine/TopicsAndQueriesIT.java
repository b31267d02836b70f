package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.core.Guarantee;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Topics, queries and RTT estimates on real sockets. */
class TopicsAndQueriesIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @Test
    void everyMemberReceivesMessagesInOrderEvenIfItJoinsLate() throws Exception {
        try (Grapevine a = Grapevine.start("a");
                Grapevine b = Grapevine.start("b", "127.0.0.1:" + a.port())) {
            a.awaitMembers(2, TIMEOUT);
            b.awaitMembers(2, TIMEOUT);
            LinkedBlockingQueue<String> received = new LinkedBlockingQueue<>();
            b.topic("deploy", Codec.STRING)
                    .onMessage(message -> received.add(message.sequence() + " " + message.value()));
            Topic<String> topic = a.topic("deploy", Codec.STRING, TopicOptions.DEFAULT.withGuarantee(Guarantee.FIFO));
            Topic.Publication first = topic.publish("one").get(60, TimeUnit.SECONDS);
            topic.publish("two").get(60, TimeUnit.SECONDS);
            assertThat(received.poll(60, TimeUnit.SECONDS)).isEqualTo("1 one");
            assertThat(received.poll(60, TimeUnit.SECONDS)).isEqualTo("2 two");
            LinkedBlockingQueue<String> late = new LinkedBlockingQueue<>();
            try (Grapevine c = Grapevine.builder("c")
                    .seeds("127.0.0.1:" + a.port())
                    .start(node -> node.topic("deploy", Codec.STRING)
                            .onMessage(message -> late.add(message.sequence() + "")))) {
                assertThat(late.poll(60, TimeUnit.SECONDS)).isEqualTo("1");
                assertThat(late.poll(60, TimeUnit.SECONDS)).isEqualTo("2");
                assertThat(c.liveMembers()).isGreaterThanOrEqualTo(2);
            }
            assertThat(first.delivery().get(60, TimeUnit.SECONDS).received()).isGreaterThanOrEqualTo(1);
        }
    }

    @Test
    void anOversizedMessageIsRejected() {
        try (Grapevine a = Grapevine.start("a")) {
            assertThatThrownBy(() -> a.topic("t", Codec.BYTES)
                            .publish(new byte[(1 << 20) + 1])
                            .join())
                    .hasCauseInstanceOf(RejectedException.class)
                    .hasMessageContaining("at most 1048576 bytes");
            assertThatThrownBy(() -> a.topic("", Codec.STRING)).isInstanceOf(IllegalArgumentException.class);
        }
    }

    @Test
    void membersWithMatchingTagsRespondToAQuery() throws Exception {
        try (Grapevine a = Grapevine.start("a");
                Grapevine b = Grapevine.builder("b")
                        .seeds("127.0.0.1:" + a.port())
                        .tags(Map.of("role", "web"))
                        .start()) {
            a.awaitMembers(2, TIMEOUT);
            b.awaitMembers(2, TIMEOUT);
            for (Grapevine node : List.of(a, b))
                node.query("who", Codec.STRING, Codec.STRING)
                        .onRequest(request -> request.respond("by " + node.name()));
            Query.Result<String> result = a.query("who", Codec.STRING, Codec.STRING)
                    .tag("role", "web")
                    .timeout(TIMEOUT)
                    .send("")
                    .get(90, TimeUnit.SECONDS);
            assertThat(result.responses())
                    .singleElement()
                    .satisfies(response -> assertThat(response.value()).isEqualTo("by b"));
            assertThat(result.targets()).isEqualTo(1);
            Query.Result<String> all = a.query("who", Codec.STRING, Codec.STRING)
                    .timeout(TIMEOUT)
                    .send("")
                    .get(90, TimeUnit.SECONDS);
            assertThat(all.responses()).hasSize(2);
            assertThat(a.rtt("a", "b").get(60, TimeUnit.SECONDS)).isLessThan(Duration.ofSeconds(10));
            assertThatThrownBy(() -> a.rtt("a", "missing").get(60, TimeUnit.SECONDS))
                    .hasMessageContaining("unknown or failed member: missing");
        }
    }

    @Test
    void aLargeMessageArrivesLikeASmallOne() throws Exception {
        try (Grapevine a = Grapevine.start("a");
                Grapevine b = Grapevine.start("b", "127.0.0.1:" + a.port())) {
            a.awaitMembers(2, TIMEOUT);
            b.awaitMembers(2, TIMEOUT);
            LinkedBlockingQueue<byte[]> arrived = new LinkedBlockingQueue<>();
            b.topic("files", Codec.BYTES).onMessage(message -> arrived.add(message.value()));
            byte[] bytes = new byte[1 << 20];
            new java.util.Random(1).nextBytes(bytes);
            a.topic("files", Codec.BYTES).publish(bytes).get(60, TimeUnit.SECONDS);
            assertThat(arrived.poll(60, TimeUnit.SECONDS)).isEqualTo(bytes);
        }
    }

    @Test
    void nodesWithPartialViewsReceiveMessagesEvenIfTheyJoinLate() throws Exception {
        List<Grapevine> nodes = new ArrayList<>();
        LinkedBlockingQueue<String> received = new LinkedBlockingQueue<>();
        try {
            for (int i = 0; i < 12; i++) {
                Grapevine.Builder builder = Grapevine.builder("n" + i).encryptionKey(new byte[32]);
                if (i > 0) builder.seeds("localhost:" + nodes.getFirst().port());
                nodes.add(builder.partialView()
                        .start(node -> node.topic("events", Codec.STRING)
                                .onMessage(message -> received.add(message.value()))));
                if (i == 10)
                    nodes.getFirst()
                            .topic("events", Codec.STRING)
                            .publish("hello")
                            .get(60, TimeUnit.SECONDS);
            }
            for (int i = 0; i < 12; i++)
                assertThat(received.poll(60, TimeUnit.SECONDS)).isEqualTo("hello");
            for (Grapevine node : nodes) assertThat(node.members()).hasSizeBetween(2, 6);
        } finally {
            for (Grapevine node : nodes) node.close();
        }
        assertThat(received).isEmpty();
    }
}
