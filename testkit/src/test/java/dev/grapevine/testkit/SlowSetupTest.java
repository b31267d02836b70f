package dev.grapevine.testkit;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.Query;
import dev.grapevine.Response;
import dev.grapevine.Ring;
import dev.grapevine.RingOptions;
import dev.grapevine.RpcException;
import dev.grapevine.RpcMethod;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** A node restarts at its old address, and its peers find it there while its setup callback still runs. */
class SlowSetupTest {
    private static final int RESTARTING = 2;
    private static final Duration PATIENCE = ofSeconds(30);

    private final List<CompletableFuture<Response<String>>> calls = new ArrayList<>();
    private final List<String> handled = new ArrayList<>();

    @GrapevineTest(nodes = 3, seeds = 3)
    void requestsWaitForTheirHandlerAndKeepTheirOrder(SimulatedCluster cluster) {
        restart(cluster, node -> {
            for (String value : List.of("a", "b", "c")) calls.add(call(cluster, value, PATIENCE));
            cluster.runFor(ofSeconds(2));
            serve(node);
            calls.add(call(cluster, "d", PATIENCE));
        });

        assertThat(outcomes(cluster)).containsExactly("a", "b", "c", "d");
        assertThat(handled).containsExactly("a", "b", "c", "d");
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void healthReportsAListenerThatIsAddedAfterMoreEventsThanAreKept(SimulatedCluster cluster) {
        restart(cluster, node -> {
            LwwMap<String> map = node.state().lwwMap("m", Codec.STRING);
            map.onChange(change -> {});
            for (int i = 0; i < 16_384; i++) map.put("k" + i, "").join();
            node.onMember(change -> {});
        });
        cluster.runFor(ofSeconds(2));

        assertThat(cluster.node(RESTARTING).health().reasons())
                .anyMatch(reason -> reason.message().contains("MemberChanged may have missed events"));
    }

    /** The setup callback loads state before it subscribes, and meanwhile a retained message arrives that is not kept. */
    @GrapevineTest(nodes = 3, seeds = 1)
    void aSubscriberThatIsAddedAfterMoreEventsThanAreKeptIsToldOfALoss(SimulatedCluster cluster) {
        List<Object> messagesAndLosses = new ArrayList<>();
        restart(cluster, node -> {
            LwwMap<String> map = node.state().lwwMap("m", Codec.STRING);
            for (int i = 0; i < 16_384; i++) map.put("k" + i, "").join();
            cluster.node(0).topic("t", Codec.STRING).publish("retained").join();
            cluster.runFor(ofSeconds(5));
            node.topic("t", Codec.STRING).onMessage(messagesAndLosses::add);
            node.topic("t", Codec.STRING).onLost(messagesAndLosses::add);
        });
        cluster.runFor(ofSeconds(90));

        assertThat(messagesAndLosses).isNotEmpty();
    }

    /** Nobody probes a node that has left, but it contacts the peers in its data directory at once. */
    @GrapevineTest(nodes = 3, seeds = 3)
    void aRequestAlsoWaitsAfterAGracefulRestart(SimulatedCluster cluster) {
        cluster.simulateDisks();
        cluster.settings(
                index -> Grapevine.builder(cluster.node(index).name()).dataDirectory(Path.of("data-" + index)));
        cluster.runFor(PATIENCE);
        restart(cluster, Grapevine::close, node -> {
            calls.add(call(cluster, "a", PATIENCE));
            cluster.runFor(ofSeconds(2));
            serve(node);
        });

        assertThat(outcomes(cluster)).containsExactly("a");
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    void aHandlerIsMissingOnlyOnceTheSetupHasEnded(SimulatedCluster cluster) {
        restart(cluster, node -> {
            calls.add(call(cluster, "a", PATIENCE));
            cluster.runFor(ofSeconds(2));
            assertThat(calls.getFirst()).isNotDone();
        });
        calls.add(call(cluster, "b", PATIENCE));

        assertThat(outcomes(cluster)).containsExactly("NO_HANDLER", "NO_HANDLER");
        assertThat(pending(cluster.node(RESTARTING))).isZero();
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    void aLongSetupLetsRequestsTimeOutButTheNodeStaysAlive(SimulatedCluster cluster) {
        restart(cluster, node -> {
            calls.add(call(cluster, "a", ofSeconds(1)));
            cluster.always(
                    "the node is live",
                    ofSeconds(60),
                    () -> cluster.node(0).member(node.name()).orElseThrow().isLive());
            serve(node);
        });

        assertThat(outcomes(cluster)).containsExactly("TIMED_OUT");
        cluster.runFor(ofSeconds(1));
        assertThat(handled).isEmpty();
        assertThat(pending(cluster.node(RESTARTING))).isZero();
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void waitingRequestsAreBoundedAndMakeRoomWhenTheyTimeOut(SimulatedCluster cluster) {
        cluster.settings(index ->
                Grapevine.builder(cluster.node(index).name()).heapBytes(index == RESTARTING ? 64 << 20 : 1 << 30));
        String large = "x".repeat(1 << 20);
        restart(cluster, node -> {
            for (int i = 0; i < 40; i++) {
                calls.add(call(cluster, large, PATIENCE));
                cluster.runFor(ofMillis(500));
            }
            assertThat(outcomes(cluster)).containsOnly("TIMED_OUT", "BUSY");
            cluster.runFor(ofSeconds(1));
            calls.clear();
            calls.add(call(cluster, large, PATIENCE));
            cluster.runFor(ofSeconds(2));
            serve(node);
        });

        assertThat(outcomes(cluster).equals(List.of(large))).isTrue();
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    void aSetupThatThrowsLooksLikeACrash(SimulatedCluster cluster) {
        assertThatThrownBy(() -> restart(cluster, node -> {
                    calls.add(call(cluster, "a", ofSeconds(120)));
                    cluster.runFor(ofSeconds(2));
                    throw new IllegalStateException("no database");
                }))
                .hasMessage("no database");

        assertThat(outcomes(cluster)).containsExactly("MEMBER_GONE");
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    void aSetupMayWaitForTheClusterAndForHandlersThatItHasRegistered(SimulatedCluster cluster) {
        cluster.node(0)
                .rpc()
                .method("back", Codec.STRING, Codec.STRING)
                .onRequest(request ->
                        call(cluster, "b", PATIENCE).thenAccept(response -> request.respond(response.value())));
        restart(cluster, node -> {
            calls.add(call(cluster, "a", PATIENCE));
            node.initialSync(PATIENCE).join();
            cluster.runFor(ofSeconds(1));
            serve(node);
            calls.add(node.rpc()
                    .method("back", Codec.STRING, Codec.STRING)
                    .request(cluster.node(0).name(), ""));
            calls.add(echo(node).request(node.name(), "c"));

            assertThat(outcomes(cluster)).containsExactly("a", "b", "c");
        });
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    void aRequestForAKeyIsRetriedUntilItsOwnerHasAHandler(SimulatedCluster cluster) {
        String key = openRings(cluster);
        restart(cluster, node -> {
            Ring ring = node.ring("echo", RingOptions.exclusive(3));
            node.initialSync().join();
            cluster.eventually("it owns the key again", PATIENCE, () -> ring.owns(key));
            calls.add(echo(cluster.node(0)).requestOwner(key, "a"));
            cluster.runFor(ofSeconds(2));
            serve(node);
        });

        assertThat(outcomes(cluster)).containsExactly("a");
        assertThat(calls.getFirst().join().member())
                .isEqualTo(cluster.node(RESTARTING).name());
    }

    /** If the request waited at the old owner, it would time out there although the key has moved. */
    @GrapevineTest(nodes = 3, seeds = 3)
    void aRequestForAKeyFollowsItToAnotherOwnerDuringTheSetup(SimulatedCluster cluster) {
        String key = openRings(cluster);
        restart(cluster, node -> {
            calls.add(echo(cluster.node(0)).requestOwner(key, "a", ofSeconds(120)));

            assertThat(outcomes(cluster)).containsExactly("a");
        });
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    void messagesRumorsAndQueriesWaitForTheirListeners(SimulatedCluster cluster) {
        List<CompletableFuture<Query.Result<String>>> results = new ArrayList<>();
        restart(cluster, node -> {
            cluster.node(0).topic("news", Codec.STRING).publish("message");
            cluster.node(0).gossip(Codec.STRING, "rumor");
            results.add(query(cluster.node(0)).timeout(ofSeconds(10)).send("query"));
            cluster.runFor(ofSeconds(3));
            node.onMessage("news", Codec.STRING, message -> handled.add(message.value()));
            node.onRumor(Codec.STRING, rumor -> handled.add(rumor.value()));
            query(node).onRequest(request -> request.respond(request.value()));
        });

        assertThat(cluster.await(results.getFirst()).responses())
                .extracting(Response::value)
                .containsExactly("query");
        assertThat(handled).containsExactlyInAnyOrder("message", "rumor");
    }

    private static void restart(SimulatedCluster cluster, Consumer<Grapevine> setup) {
        restart(cluster, Grapevine::kill, setup);
    }

    /** Restarts a node, and goes on with its setup once node 0 lists the new process. */
    private static void restart(SimulatedCluster cluster, Consumer<Grapevine> stop, Consumer<Grapevine> setup) {
        cluster.awaitJoined();
        List<Grapevine> before = List.copyOf(cluster.nodes());
        String name = cluster.node(RESTARTING).name();
        long generation = cluster.node(0).member(name).orElseThrow().generation();
        cluster.deploy(node -> {
            if (before.contains(node)) return node;
            cluster.eventually(
                    "the new process is listed",
                    PATIENCE,
                    () -> cluster.node(0)
                            .member(name)
                            .filter(member -> member.isLive() && member.generation() > generation)
                            .isPresent());
            setup.accept(node);
            return node;
        });
        stop.accept(cluster.node(RESTARTING));
        cluster.start(RESTARTING);
    }

    /** Returns a key of the node that will restart. */
    private String openRings(SimulatedCluster cluster) {
        cluster.awaitJoined();
        List<Ring> rings = cluster.nodes().stream()
                .map(node -> node.ring("echo", RingOptions.exclusive(3)))
                .toList();
        cluster.nodes().forEach(this::serve);
        cluster.runFor(PATIENCE);
        return IntStream.range(0, 100)
                .mapToObj(number -> "key-" + number)
                .filter(rings.get(RESTARTING)::owns)
                .findFirst()
                .orElseThrow();
    }

    private void serve(Grapevine node) {
        echo(node).onRequest(1, request -> {
            handled.add(request.value());
            request.respond(request.value());
        });
    }

    private List<String> outcomes(SimulatedCluster cluster) {
        return calls.stream()
                .map(call -> cluster.await(
                        call.handle((response, error) -> error == null ? response.value() : reason(error))))
                .toList();
    }

    private static String reason(Throwable error) {
        if (error instanceof RpcException failure) return failure.reason().name();
        return error.getCause() == null ? error.toString() : reason(error.getCause());
    }

    private static long pending(Grapevine node) {
        return node.metrics().get("rpc_server_pending");
    }

    private static CompletableFuture<Response<String>> call(SimulatedCluster cluster, String value, Duration timeout) {
        return echo(cluster.node(0)).request(cluster.node(RESTARTING).name(), value, timeout);
    }

    private static RpcMethod<String, String> echo(Grapevine node) {
        return node.rpc().method("echo", Codec.STRING, Codec.STRING);
    }

    private static Query<String, String> query(Grapevine node) {
        return node.query("echo", Codec.STRING, Codec.STRING);
    }
}
