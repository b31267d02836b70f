package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RpcIT {
    @Test
    void requestsOfAnySizeArriveInOrder() {
        try (Grapevine a = Grapevine.start("a");
                Grapevine b = Grapevine.start("b", "127.0.0.1:" + a.port())) {
            List<Integer> sizes = new CopyOnWriteArrayList<>();
            b.rpc().method("size", Codec.BYTES, Codec.STRING).onRequest(1, request -> {
                sizes.add(request.value().length);
                request.respond(request.sender() + " " + request.value().length);
            });
            b.rpc().method("echo", Codec.BYTES, Codec.BYTES).onRequest(request -> request.respond(request.value()));
            a.awaitMembers(2, Duration.ofSeconds(20));
            byte[] largest = new byte[16 << 20];
            assertThat(a.rpc()
                            .method("echo", Codec.BYTES, Codec.BYTES)
                            .request("b", largest, Duration.ofSeconds(60))
                            .join()
                            .value())
                    .isEqualTo(largest);
            List<CompletableFuture<Response<String>>> responses = new ArrayList<>();
            for (int size : List.of(1, 3_000_000, 0, 70_000, 5))
                responses.add(a.rpc()
                        .method("size", Codec.BYTES, Codec.STRING)
                        .request("b", new byte[size], Duration.ofSeconds(60)));
            assertThat(responses.stream().map(response -> response.join().value()))
                    .containsExactly("a 1", "a 3000000", "a 0", "a 70000", "a 5");
            assertThat(sizes).containsExactly(1, 3_000_000, 0, 70_000, 5);
            assertThatThrownBy(() -> a.rpc()
                            .method("none", Codec.STRING, Codec.STRING)
                            .request("b", "")
                            .join())
                    .hasCauseInstanceOf(RpcException.class)
                    .hasMessageContaining("b has no such handler: none");
            assertThatThrownBy(() -> a.rpc()
                            .method("size", Codec.STRING, Codec.STRING)
                            .request("c", "")
                            .join())
                    .hasMessageContaining("unknown member: c");
        }
    }

    /** The probes for the old process reach the new one, so the caller knows it before its setup has ended. */
    @Test
    void aRequestToARestartedNodeWaitsForTheHandlerThatItsSetupRegisters() {
        Duration timeout = Duration.ofSeconds(30);
        try (Grapevine a = Grapevine.start("a")) {
            Grapevine.Builder builder = Grapevine.builder("b").seeds(a.address().toString());
            try (Grapevine first = builder.start()) {
                a.awaitMembers(2, timeout);
                builder.bind(first.address().toString());
                first.kill();
            }
            long generation = a.member("b").orElseThrow().generation();
            List<CompletableFuture<Response<String>>> responses = new ArrayList<>();

            try (Grapevine second = builder.start(b -> {
                b.rpc().method("early", Codec.STRING, Codec.STRING).onRequest(request -> request.respond(""));
                a.awaitMembers(
                        members -> members.stream()
                                .anyMatch(member -> member.name().equals("b") && member.generation() > generation),
                        timeout);
                responses.add(a.rpc().method("late", Codec.STRING, Codec.STRING).request("b", "", timeout));
                // Requests arrive in order, so after this response the first one is there too.
                a.rpc()
                        .method("early", Codec.STRING, Codec.STRING)
                        .request("b", "", timeout)
                        .join();
                b.rpc().method("late", Codec.STRING, Codec.STRING).onRequest(request -> request.respond("served"));
            })) {
                assertThat(responses.getFirst().join()).isEqualTo(new Response<>(second.name(), "served"));
            }
        }
    }

    @Test
    void aHandlerMaySendRequestsItself() {
        try (Grapevine a = Grapevine.start("a");
                Grapevine b = Grapevine.start("b", "127.0.0.1:" + a.port())) {
            for (Grapevine node : List.of(a, b)) {
                node.rpc()
                        .method("echo", Codec.BYTES, Codec.BYTES)
                        .onRequest(request -> request.respond(request.value()));
                node.rpc()
                        .method("back", Codec.BYTES, Codec.BYTES)
                        .onRequest(request -> request.respond(node.rpc()
                                .method("echo", Codec.BYTES, Codec.BYTES)
                                .request(request.sender(), request.value())
                                .join()
                                .value()));
                node.awaitMembers(2, Duration.ofSeconds(20));
            }
            for (int i = 0; i < 3; i++) {
                b.rpc().method("new " + i, Codec.STRING, Codec.STRING).onRequest(request -> request.respond(""));
                a.rpc()
                        .method("new " + i, Codec.STRING, Codec.STRING)
                        .request("b", "")
                        .join();
                for (int j = 0; j < 500; j++)
                    assertThat(a.rpc()
                                    .method("echo", Codec.STRING, Codec.STRING)
                                    .request("b", "x")
                                    .join()
                                    .value())
                            .isEqualTo("x");
                assertThat(a.rpc()
                                .method("back", Codec.STRING, Codec.STRING)
                                .request("b", "y")
                                .join()
                                .value())
                        .isEqualTo("y");
                assertThat(b.rpc()
                                .method("back", Codec.STRING, Codec.STRING)
                                .request("a", "z")
                                .join()
                                .value())
                        .isEqualTo("z");
            }
        }
    }

    @Test
    @SuppressWarnings("NullAway")
    void badArgumentsNeverReachTheMachine() {
        try (Grapevine a = Grapevine.start("a")) {
            assertThatThrownBy(() ->
                            a.rpc().method("echo", Codec.STRING, Codec.STRING).request(null, ""))
                    .hasMessage("member name must not be null");
            assertThatThrownBy(() ->
                            a.rpc().method(null, Codec.STRING, Codec.STRING).request("a", ""))
                    .hasMessage("handler name must not be null");
            assertThatThrownBy(() ->
                            a.rpc().method("r", Codec.STRING, Codec.STRING).requestOwner("\ud800", ""))
                    .hasMessageStartingWith("key contains an unpaired surrogate");
            assertThatThrownBy(() -> a.rpc()
                            .method("r", Codec.BYTES, Codec.BYTES)
                            .requestOwner("k", new byte[0], Duration.ZERO)
                            .join())
                    .hasMessageContaining("timeout must be positive");
        }
    }

    @Test
    void aStageThatDependsOnARetriedRequestMayBlock() throws Exception {
        try (Grapevine a = Grapevine.start("a")) {
            a.ring("r", RingOptions.exclusive(3));
            a.rpc().method("r", Codec.STRING, Codec.STRING).onRequest(request -> request.respond(""));
            // The ring lacks a quorum, so the request is retried until it times out.
            CompletableFuture<Boolean> timeoutsStillFire = a.rpc()
                    .method("r", Codec.STRING, Codec.STRING)
                    .requestOwner("k", "", Duration.ofSeconds(1))
                    .handle((response, failed) -> {
                        return new CompletableFuture<Boolean>()
                                .completeOnTimeout(true, 1, TimeUnit.MILLISECONDS)
                                .join();
                    });
            assertThat(timeoutsStillFire.get(20, TimeUnit.SECONDS)).isTrue();
        }
    }

    @Test
    void aNodeSurvivesCallersThatAreInterrupted(@TempDir Path folder) throws Exception {
        try (Grapevine a = Grapevine.builder("a")
                        .dataDirectory(folder.resolve("state"))
                        .record(folder.resolve("recording"))
                        .start();
                Grapevine b = Grapevine.start("b", "127.0.0.1:" + a.port())) {
            b.rpc().method("echo", Codec.BYTES, Codec.BYTES).onRequest(request -> request.respond(request.value()));
            a.awaitMembers(2, Duration.ofSeconds(20));
            for (int i = 0; i < 50; i++) {
                Thread.currentThread().interrupt();
                a.topic("t", Codec.STRING).publish("x");
                a.state().lwwMap("m", Codec.STRING).put("k", "v" + i);
                a.rpc().method("echo", Codec.STRING, Codec.STRING).request("b", "x");
                a.members();
                assertThat(Thread.interrupted()).isTrue();
            }
            assertThat(a.rpc()
                            .method("echo", Codec.STRING, Codec.STRING)
                            .request("b", "still here")
                            .join()
                            .value())
                    .isEqualTo("still here");
            a.state()
                    .lwwMap("m", Codec.STRING)
                    .put("k", "last")
                    .join()
                    .replicatedToAll()
                    .get(20, TimeUnit.SECONDS);
            a.state().flush().get(20, TimeUnit.SECONDS);
            assertThat(b.state().lwwMap("m", Codec.STRING).get("k")).contains("last");
        }
    }
}
