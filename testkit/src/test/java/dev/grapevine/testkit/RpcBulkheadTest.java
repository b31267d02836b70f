package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.RejectedException;
import dev.grapevine.Response;
import dev.grapevine.RpcException;
import dev.grapevine.RpcMethod;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Callers, handlers and peers do not hold each other up. */
class RpcBulkheadTest {
    @ParameterizedTest(name = "{0} requests of {1} bytes every 100 ms")
    @CsvSource({"150, 1", "8, 500000"})
    @Tag("slow")
    void onlyTheCallerThatFloodsAHandlerIsRejected(int count, int sizeBytes) {
        try (SimulatedCluster cluster = SimulatedCluster.of(3, 1)) {
            cluster.settings(index -> Grapevine.builder("node-" + index).heapBytes(index == 2 ? 128 << 20 : 1 << 30));
            cluster.awaitJoined();
            cluster.node(2).rpc().method("slow", Codec.STRING, Codec.STRING).onRequest(4, request -> {
                cluster.runFor(Duration.ofMillis(100));
                request.respond("");
            });
            cluster.node(2).rpc().method("quick", Codec.STRING, Codec.STRING).onRequest(request -> request.respond(""));
            List<CompletableFuture<Response<String>>> flood = new ArrayList<>();
            List<CompletableFuture<Response<String>>> modest = new ArrayList<>();

            for (int round = 0; round < 50; round++) {
                for (int i = 0; i < count; i++)
                    flood.add(cluster.node(0)
                            .rpc()
                            .method("slow", Codec.BYTES, Codec.STRING)
                            .request("node-2", new byte[sizeBytes]));
                modest.add(cluster.node(0)
                        .rpc()
                        .method("quick", Codec.STRING, Codec.STRING)
                        .request("node-2", ""));
                modest.add(cluster.node(1)
                        .rpc()
                        .method("quick", Codec.STRING, Codec.STRING)
                        .request("node-2", ""));
                modest.add(cluster.node(1)
                        .rpc()
                        .method("slow", Codec.STRING, Codec.STRING)
                        .request("node-2", ""));
                cluster.runFor(Duration.ofMillis(100));
            }
            cluster.runFor(Duration.ofSeconds(1));

            assertThat(modest).allMatch(response -> response.state() == Future.State.SUCCESS);
            assertThat(flood)
                    .anyMatch(response -> response.isCompletedExceptionally()
                            && response.exceptionNow() instanceof RpcException error
                            && error.reason() == RpcException.Reason.BUSY);
        }
    }

    @GrapevineTest(nodes = 6, seeds = 1)
    void stoppedMembersTakeOnlyTheirShareOfASmallHeap(SimulatedCluster cluster) {
        cluster.settings(index -> Grapevine.builder("node-" + index).heapBytes(128 << 20));
        cluster.awaitJoined();
        cluster.node(1).rpc().method("h", Codec.STRING, Codec.STRING).onRequest(request -> request.respond(""));
        for (int i = 2; i < 6; i++) cluster.pause(i);
        byte[] payload = new byte[100_000];

        List<CompletableFuture<Response<String>>> requests = IntStream.range(0, 1_000)
                .mapToObj(i -> cluster.node(0)
                        .rpc()
                        .method("h", Codec.BYTES, Codec.STRING)
                        .request("node-" + (2 + i % 4), payload))
                .toList();
        cluster.node(0)
                .rpc()
                .method("h", Codec.BYTES, Codec.BYTES)
                .request("node-1", new byte[1 << 20])
                .join();

        long queued = requests.stream().filter(request -> !request.isDone()).count();
        assertThat(queued * payload.length).isBetween(8L << 20, 16L << 20);
        assertThat(requests.getLast().exceptionNow()).isInstanceOf(RejectedException.class);
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    @Tag("slow")
    void theLargestPayloadPassesWithASmallHeap(SimulatedCluster cluster) {
        cluster.settings(index -> Grapevine.builder("node-" + index).heapBytes(128 << 20));
        cluster.awaitJoined();
        cluster.node(1)
                .rpc()
                .method("echo", Codec.BYTES, Codec.BYTES)
                .onRequest(request -> request.respond(request.value()));

        for (int i = 0; i < 2; i++)
            assertThat(cluster.node(0)
                            .rpc()
                            .method("echo", Codec.BYTES, Codec.BYTES)
                            .request("node-1", new byte[16 << 20])
                            .join()
                            .value()
                            .length)
                    .isEqualTo(16 << 20);
    }

    /** Each digit of a route is the next node to ask. */
    @ParameterizedTest
    @ValueSource(strings = {"1010101", "0000", "1201201", "1100"})
    void chainsOfRequestsComplete(String route) {
        try (SimulatedCluster cluster = SimulatedCluster.of(3, 1)) {
            cluster.awaitJoined();
            for (Grapevine node : cluster.nodes())
                node.rpc()
                        .method("hop", Codec.STRING, Codec.STRING)
                        .onRequest(request -> request.respond(
                                request.value().isEmpty()
                                        ? "end"
                                        : follow(node, request.value()).join().value()));

            // Several chains at once, which also cross each other.
            List<CompletableFuture<Response<String>>> chains = new ArrayList<>();
            for (Grapevine node : cluster.nodes()) {
                chains.add(follow(node, route));
                chains.add(follow(node, route.substring(1)));
            }

            assertThat(chains).allMatch(chain -> chain.join().value().equals("end"));
        }
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void requestsForOneKeyExcludeEachOtherAlsoIfHandlersSendSome(SimulatedCluster cluster) {
        AtomicInteger total = new AtomicInteger();
        cluster.deploy(node -> {
            node.ring("add");
            RpcMethod<String, String> add = node.rpc().method("add", Codec.STRING, Codec.STRING);
            add.onRequest(request -> {
                int before = total.get();
                cluster.runFor(Duration.ofMillis(20));
                total.set(before + 1);
                request.respond("");
            });
            return node.rpc()
                    .method("relay", Codec.STRING, Codec.STRING)
                    .onRequest(request ->
                            request.respond(add.requestOwner("k", "").join().value()));
        });
        cluster.runFor(Duration.ofSeconds(5));

        List<CompletableFuture<?>> calls = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            calls.add(cluster.node(0)
                    .rpc()
                    .method("add", Codec.STRING, Codec.STRING)
                    .requestOwner("k", ""));
            calls.add(cluster.node(0)
                    .rpc()
                    .method("relay", Codec.STRING, Codec.STRING)
                    .request("node-1", ""));
        }
        calls.forEach(CompletableFuture::join);

        assertThat(total).hasValue(10);
    }

    /** Each letter of a route is the next key to ask for. */
    @GrapevineTest(nodes = 2, seeds = 2)
    void chainsOfRequestsForKeysCompleteAlthoughTheyReturnAndCross(SimulatedCluster cluster) {
        BiFunction<Grapevine, String, CompletableFuture<Response<String>>> follow = (node, route) -> node.rpc()
                .method("hop", Codec.STRING, Codec.STRING)
                .requestOwner(route.substring(0, 1), route.substring(1));
        cluster.deploy(node -> {
            node.ring("hop");
            return node.rpc().method("hop", Codec.STRING, Codec.STRING).onRequest(request -> {
                cluster.runFor(Duration.ofMillis(5));
                request.respond(
                        request.value().isEmpty()
                                ? "end"
                                : follow.apply(node, request.value()).join().value());
            });
        });
        cluster.runFor(Duration.ofSeconds(5));

        List<CompletableFuture<Response<String>>> chains = new ArrayList<>();
        for (String route : List.of("aaa", "abab", "baba", "ba", "abba", "a", "bba"))
            for (Grapevine node : cluster.nodes()) chains.add(follow.apply(node, route));

        assertThat(chains).allMatch(chain -> chain.join().value().equals("end"));
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aChainContinuesInDependentStages(SimulatedCluster cluster) {
        for (Grapevine node : cluster.nodes()) {
            node.rpc().method("first", Codec.STRING, Codec.STRING).onRequest(request -> request.respond(""));
            node.rpc().method("hop", Codec.STRING, Codec.STRING).onRequest(request -> {
                if (!request.value().isEmpty())
                    node.rpc()
                            .method("first", Codec.STRING, Codec.STRING)
                            .request(request.sender(), "")
                            .thenCompose(response -> follow(node, request.value()))
                            .join();
                request.respond("");
            });
        }

        assertThat(follow(cluster.node(0), "10101").join().member()).isEqualTo("node-1");
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    void forwardedRequestsKeepTheirOrder(SimulatedCluster cluster) {
        List<String> handled = new ArrayList<>();
        cluster.node(1).rpc().method("h", Codec.BYTES, Codec.BYTES).onRequest(1, request -> {
            cluster.node(1).rpc().method("h", Codec.BYTES, Codec.BYTES).request("node-2", request.value());
            request.respond(new byte[0]);
        });
        cluster.node(2).rpc().method("h", Codec.STRING, Codec.STRING).onRequest(1, request -> {
            cluster.runFor(Duration.ofMillis(cluster.random().nextInt(20)));
            handled.add(request.value());
            request.respond("");
        });
        List<String> sent = IntStream.range(0, 50).mapToObj(String::valueOf).toList();

        for (String payload : sent)
            cluster.node(0).rpc().method("h", Codec.STRING, Codec.STRING).request("node-1", payload);
        cluster.runFor(Duration.ofSeconds(3));

        assertThat(handled).isEqualTo(sent);
    }

    private static CompletableFuture<Response<String>> follow(Grapevine from, String route) {
        return from.rpc()
                .method("hop", Codec.STRING, Codec.STRING)
                .request("node-" + route.charAt(0), route.substring(1));
    }

    @GrapevineTest(nodes = 2, seeds = 3)
    void requestsThatOvertakeEachOtherWaitForNoRetransmission(SimulatedCluster cluster) {
        List<String> handled = new ArrayList<>();
        cluster.node(1).rpc().method("log", Codec.STRING, Codec.STRING).onRequest(1, request -> {
            handled.add(request.value());
            request.respond("");
        });
        cluster.node(0)
                .rpc()
                .method("log", Codec.STRING, Codec.STRING)
                .request("node-1", "first")
                .join();
        List<String> sent =
                IntStream.range(0, 100).mapToObj(i -> "request " + i).toList();
        for (String text : sent)
            cluster.node(0).rpc().method("log", Codec.STRING, Codec.STRING).request("node-1", text);
        cluster.runFor(Duration.ofMillis(20)); // a retransmission takes 250 ms
        assertThat(handled.subList(1, handled.size())).isEqualTo(sent);
    }
}
