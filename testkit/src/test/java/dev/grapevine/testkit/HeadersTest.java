package dev.grapevine.testkit;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.RpcMethod;
import dev.grapevine.Topic;
import dev.grapevine.tracing.Tracing;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;

class HeadersTest {
    private static final Map<String, String> LARGEST = Map.of("k", "x".repeat(8_188));

    private static Map<String, String> headersOf(long number) {
        if (number % 3 == 0) return Map.of();
        return number % 100 < 15 ? LARGEST : Map.of("n", "ü" + number, "N", "");
    }

    private static RpcMethod<byte[], String> echo(Grapevine node) {
        return node.rpc().method("echo", Codec.BYTES, Codec.STRING);
    }

    @GrapevineTest(nodes = 8, seeds = 2)
    @Tag("slow")
    void eachMessageKeepsItsHeadersThroughBatchingFilteringAndRepair(SimulatedCluster cluster) {
        List<Topic.Message<Long>> received = new ArrayList<>();
        for (int node = 0; node < 8; node++)
            cluster.node(node).topic("t" + node % 4, Codec.LONG).onMessage(received::add);
        cluster.loss(0.1);
        for (long number = 0; number < 1_000; number++) {
            cluster.node(0).topic("t" + number % 4, Codec.LONG).publish(number, headersOf(number));
            if (number % 50 == 0) cluster.runFor(ofSeconds(1));
            if (number == 500) cluster.after(ofSeconds(3), cluster.partition(2, 5)::heal);
        }
        cluster.eventually("all arrive", ofSeconds(60), () -> received.size() == 2_000);
        for (Topic.Message<Long> message : received)
            assertThat(message.headers()).isEqualTo(headersOf(message.value()));
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void theLargestPayloadsHaveRoomForTheLargestHeaders(SimulatedCluster cluster) {
        List<Map<String, String>> received = new ArrayList<>();
        cluster.node(1).topic("t", Codec.BYTES).onMessage(message -> received.add(message.headers()));
        echo(cluster.node(1)).onRequest(request -> {
            received.add(request.headers());
            request.respond("");
        });
        cluster.node(0).topic("t", Codec.BYTES).publish(new byte[1 << 20], LARGEST);
        for (Grapevine node : cluster.nodes())
            echo(node)
                    .request("node-1", new byte[16 << 20], ofSeconds(30), LARGEST)
                    .join();
        cluster.runFor(ofSeconds(5));
        assertThat(received).containsExactly(LARGEST, LARGEST, LARGEST);
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void invalidHeadersAreRejected(SimulatedCluster cluster) {
        Grapevine node = cluster.node(0);
        for (Map<String, String> headers :
                List.of(Map.of("k", "x".repeat(8_189)), Map.of("", "x"), Map.of("k", "\ud800"))) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> node.topic("t", Codec.LONG).publish(1L, headers))
                    .withMessageStartingWith("header");
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> echo(node).requestOwner("key", new byte[0], ofSeconds(1), headers))
                    .withMessageStartingWith("header");
        }
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void headersCountAgainstTheMemoryLimits(SimulatedCluster cluster) {
        cluster.settings(index -> Grapevine.builder("node-" + index).heapBytes(64 << 20));
        cluster.awaitJoined();
        Topic<Long> topic = cluster.node(0).topic("t", Codec.LONG);
        RpcMethod<byte[], String> echo = echo(cluster.node(0));
        assertThat(IntStream.range(0, 2_000)
                        .anyMatch(i -> topic.publish(1L, LARGEST).isCompletedExceptionally()))
                .isTrue();
        assertThat(IntStream.range(0, 2_000)
                        .anyMatch(i -> echo.request("node-1", new byte[0], ofSeconds(1), LARGEST)
                                .isCompletedExceptionally()))
                .isTrue();
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aTracingThatThrowsFailsNothing(SimulatedCluster cluster) {
        List<Tracing> broken = List.of(operation -> new BrokenSpan(), operation -> {
            throw new IllegalStateException();
        });
        cluster.settings(index -> Grapevine.builder("node-" + index).tracing(broken.get(index)));
        cluster.awaitJoined();
        cluster.deploy(node -> echo(node)
                .onRequest(request -> request.respond(request.headers().toString())));
        for (int from = 0; from < 2; from++)
            assertThat(echo(cluster.node(from))
                            .request("node-" + (1 - from), new byte[0], ofSeconds(1), Map.of("a", "b"))
                            .join()
                            .value())
                    .isEqualTo("{a=b}");
    }

    private static final class BrokenSpan implements Tracing.Span {
        @Override
        public Map<String, String> headers() {
            throw new IllegalStateException();
        }

        @Override
        public Tracing.Scope activate() {
            throw new IllegalStateException();
        }

        @Override
        public void end(@Nullable Throwable error) {
            throw new IllegalStateException();
        }
    }
}
