package dev.grapevine.testkit;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Codec;
import dev.grapevine.RpcException;
import dev.grapevine.RpcMethod;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A caller waits for a leaving node for as long as that runs and has its response under way. */
class SlowResponseOfLeaverTest {
    private static final int LEAVER = 1;
    private static final int LARGE_BYTES = 4 << 20;

    private static RpcMethod<byte[], byte[]> method(SimulatedCluster cluster, int node) {
        return cluster.node(node).rpc().method("fetch", Codec.BYTES, Codec.BYTES);
    }

    /** Starts a request, and a leave while the handler runs. */
    private static CompletableFuture<Integer> requestAndLeave(
            SimulatedCluster cluster, int requestBytes, Duration handlerTime) {
        method(cluster, LEAVER)
                .onRequest(request -> cluster.after(LEAVER, handlerTime, () -> request.respond(new byte[LARGE_BYTES])));
        cluster.runFor(ofSeconds(40));
        var response = method(cluster, 0).request(cluster.node(LEAVER).name(), new byte[requestBytes], ofSeconds(60));
        cluster.runFor(ofMillis(500));
        cluster.node(LEAVER).leave();
        return response.thenApply(answer -> answer.value().length);
    }

    @ParameterizedTest(name = "{0}, request of {1} bytes")
    @CsvSource({"TCP, 1", "TCP, 5000", "UDP dropped, 1", "TCP dropped, 5000", "relayed, 1", "relayed, 5000"})
    void aResponseArrivesAlthoughItsTransferTakesLong(String path, int requestBytes) {
        try (SimulatedCluster cluster = SimulatedCluster.of(3, 1)) {
            cluster.awaitJoined();
            cluster.simulation().bandwidth(cluster.host(LEAVER), 500_000);
            switch (path) {
                case "UDP dropped" -> cluster.dropUdp(LEAVER);
                case "TCP dropped" -> cluster.dropTcp(LEAVER);
                case "relayed" -> cluster.disconnect(0, LEAVER);
                default -> {}
            }
            assertThat(requestAndLeave(cluster, requestBytes, ofSeconds(1)).join())
                    .isEqualTo(LARGE_BYTES);
        }
    }

    /** No byte of the response arrives until the node has given up its connection. */
    @ParameterizedTest
    @CsvSource({"1000, 1", "1900, 1", "1000, 5000", "1900, 5000"})
    void aResponseArrivesAlthoughItMustFindAnotherWay(int handlerMillis, int requestBytes) {
        try (SimulatedCluster cluster = SimulatedCluster.of(3, 1)) {
            cluster.awaitJoined();
            var response = requestAndLeave(cluster, requestBytes, ofMillis(handlerMillis));
            method(cluster, LEAVER).request(cluster.node(0).name(), new byte[5_000]); // opens a connection
            cluster.runFor(ofMillis(400));
            cluster.dropTcp(LEAVER);
            assertThat(response.join()).isEqualTo(LARGE_BYTES);
        }
    }

    @Test
    void aCallerStopsWaitingIfTheNodeDiesDuringTheTransfer() {
        try (SimulatedCluster cluster = SimulatedCluster.of(3, 1)) {
            cluster.awaitJoined();
            cluster.simulation().bandwidth(cluster.host(LEAVER), 500_000);
            var response = requestAndLeave(cluster, 1, ofSeconds(1));
            cluster.runFor(ofSeconds(5));
            assertThat(response).isNotDone();

            cluster.powerOff(LEAVER);
            Duration diedAt = cluster.now();

            assertThatThrownBy(response::join)
                    .cause()
                    .isInstanceOfSatisfying(
                            RpcException.class, e -> assertThat(e.reason()).isEqualTo(RpcException.Reason.MEMBER_GONE));
            assertThat(cluster.now().minus(diedAt)).isLessThan(ofSeconds(7));
        }
    }
}
