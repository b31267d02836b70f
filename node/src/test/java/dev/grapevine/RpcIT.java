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
            b.rpc().onRequest("size", request -> {
                sizes.add(request.bytes().length);
                request.respond(request.sender() + " " + request.bytes().length);
            });
            b.rpc().onRequest("echo", request -> request.respond(request.bytes()));
            a.awaitMembers(2, Duration.ofSeconds(20));
            byte[] largest = new byte[16 << 20];
            assertThat(a.rpc()
                            .request("b", "echo", largest, Duration.ofSeconds(60))
                            .join()
                            .bytes())
                    .isEqualTo(largest);
            List<CompletableFuture<Response>> responses = new ArrayList<>();
            for (int size : List.of(1, 3_000_000, 0, 70_000, 5))
                responses.add(a.rpc().request("b", "size", new byte[size], Duration.ofSeconds(60)));
            assertThat(responses.stream().map(response -> response.join().asString()))
                    .containsExactly("a 1", "a 3000000", "a 0", "a 70000", "a 5");
            assertThat(sizes).containsExactly(1, 3_000_000, 0, 70_000, 5);
            assertThatThrownBy(() -> a.rpc().request("b", "none", "").join())
                    .hasCauseInstanceOf(RpcException.class)
                    .hasMessageContaining("b has no such handler: none");
            assertThatThrownBy(() -> a.rpc().request("c", "size", "").join()).hasMessageContaining("unknown member: c");
        }
    }

    @Test
    void aHandlerMaySendRequestsItself() {
        try (Grapevine a = Grapevine.start("a");
                Grapevine b = Grapevine.start("b", "127.0.0.1:" + a.port())) {
            for (Grapevine node : List.of(a, b)) {
                node.rpc().onRequest("echo", request -> request.respond(request.bytes()));
                node.rpc()
                        .onRequest(
                                "back",
                                request -> request.respond(node.rpc()
                                        .request(request.sender(), "echo", request.bytes())
                                        .join()
                                        .bytes()));
                node.awaitMembers(2, Duration.ofSeconds(20));
            }
            for (int i = 0; i < 3; i++) {
                b.rpc().onRequest("new " + i, request -> {});
                a.rpc().request("b", "new " + i, "").join();
                for (int j = 0; j < 500; j++)
                    assertThat(a.rpc().request("b", "echo", "x").join().asString())
                            .isEqualTo("x");
                assertThat(a.rpc().request("b", "back", "y").join().asString()).isEqualTo("y");
                assertThat(b.rpc().request("a", "back", "z").join().asString()).isEqualTo("z");
            }
        }
    }

    @Test
    @SuppressWarnings("NullAway")
    void badArgumentsNeverReachTheMachine() {
        try (Grapevine a = Grapevine.start("a")) {
            assertThatThrownBy(() -> a.rpc().request(null, "echo", "")).hasMessage("member must not be null");
            assertThatThrownBy(() -> a.rpc().request("a", null, "")).hasMessage("handler must not be null");
            assertThatThrownBy(() -> a.rpc().requestOwner("r", "\ud800", ""))
                    .hasMessageStartingWith("key contains an unpaired surrogate");
            assertThatThrownBy(() -> a.rpc()
                            .requestOwner("r", "k", new byte[0], Duration.ZERO)
                            .join())
                    .hasMessageContaining("timeout must be positive");
        }
    }

    @Test
    void aStageThatDependsOnARetriedRequestMayBlock() throws Exception {
        try (Grapevine a = Grapevine.start("a")) {
            Ring ring = a.ring("r");
            a.rpc().onRequest("r", request -> {});
            // A node owns nothing in its first second, so the request is retried. By then the ring has no quorum.
            CompletableFuture<Boolean> timeoutsStillFire = a.rpc()
                    .requestOwner("r", "k", "", Duration.ofSeconds(1))
                    .handle((response, failed) -> {
                        return new CompletableFuture<Boolean>()
                                .completeOnTimeout(true, 1, TimeUnit.MILLISECONDS)
                                .join();
                    });
            ring.quorum(3);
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
            b.rpc().onRequest("echo", request -> request.respond(request.bytes()));
            a.awaitMembers(2, Duration.ofSeconds(20));
            for (int i = 0; i < 50; i++) {
                Thread.currentThread().interrupt();
                a.topic("t").publish("x");
                a.state().lwwMap("m").put("k", "v" + i);
                a.rpc().request("b", "echo", "x");
                a.members();
                assertThat(Thread.interrupted()).isTrue();
            }
            assertThat(a.rpc().request("b", "echo", "still here").join().asString())
                    .isEqualTo("still here");
            a.state().lwwMap("m").put("k", "last").join().replicatedToAll().get(20, TimeUnit.SECONDS);
            a.state().flush().get(20, TimeUnit.SECONDS);
            assertThat(b.state().lwwMap("m").getString("k")).contains("last");
        }
    }
}
