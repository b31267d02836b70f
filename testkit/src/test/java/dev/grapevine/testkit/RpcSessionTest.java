package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The RPC session between two members recovers when they disagree about it, and when its connection breaks. */
class RpcSessionTest {
    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3})
    void aRequestForTheEarlierTenantOfAnAddressDoesNoHarm(long seed) {
        try (SimulatedCluster cluster = SimulatedCluster.of(3, seed)) {
            int[] starts = {0};
            cluster.settings(index -> Grapevine.builder("pod-" + starts[0]++));
            cluster.deploy(node -> node.rpc()
                    .method("echo", Codec.BYTES, Codec.BYTES)
                    .onRequest(request -> request.respond(request.value())));
            cluster.awaitJoined();
            cluster.node(0)
                    .rpc()
                    .method("echo", Codec.STRING, Codec.STRING)
                    .request("pod-2", "first")
                    .join();
            cluster.runFor(Duration.ofSeconds(1));

            cluster.restart(2);
            cluster.node(0).rpc().method("echo", Codec.STRING, Codec.STRING).request("pod-2", "to the dead");

            assertSettles(cluster);
        }
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3})
    void aSessionThatOnlyOneSideHasForgottenIsReplacedOnce(long seed) {
        try (SimulatedCluster cluster = SimulatedCluster.of(3, seed)) {
            cluster.deploy(node -> node.rpc()
                    .method("echo", Codec.BYTES, Codec.BYTES)
                    .onRequest(request -> request.respond(request.value())));
            cluster.awaitJoined();
            cluster.node(0)
                    .rpc()
                    .method("echo", Codec.STRING, Codec.STRING)
                    .request("node-2", "first")
                    .join();
            cluster.pause(2);
            cluster.runFor(Duration.ofSeconds(30));
            cluster.node(0).forceLeave("node-2").join();
            cluster.eventually(
                    "node-2 is forgotten",
                    Duration.ofDays(2),
                    () -> cluster.node(0).member("node-2").isEmpty());

            cluster.resume(2);
            cluster.node(2).rpc().method("echo", Codec.STRING, Codec.STRING).request("node-0", "in the old session");

            assertSettles(cluster);
        }
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3})
    void framesThatWereLostWithAConnectionAreSentAgain(long seed) {
        try (SimulatedCluster cluster = SimulatedCluster.of(3, seed)) {
            cluster.deploy(node -> node.rpc()
                    .method("echo", Codec.BYTES, Codec.BYTES)
                    .onRequest(request -> request.respond(request.value())));
            cluster.awaitJoined();
            cluster.node(0)
                    .rpc()
                    .method("echo", Codec.BYTES, Codec.BYTES)
                    .request("node-2", new byte[5000])
                    .join(); // opens the connection
            cluster.powerOff(2);
            cluster.start(2);
            cluster.runFor(Duration.ofSeconds(1));

            byte[] echo = cluster.node(0)
                    .rpc()
                    .method("echo", Codec.BYTES, Codec.BYTES)
                    .request("node-2", new byte[5000])
                    .join()
                    .value();

            assertThat(echo).hasSize(5000);
        }
    }

    private static void assertSettles(SimulatedCluster cluster) {
        cluster.runFor(Duration.ofSeconds(10));
        cluster.awaitJoined();
        long before = cluster.node(0).metrics().get("udp_packets_out");
        cluster.runFor(Duration.ofSeconds(1));
        assertThat(cluster.node(0).metrics().get("udp_packets_out") - before).isLessThan(50);
        assertThat(cluster.node(0)
                        .rpc()
                        .method("echo", Codec.STRING, Codec.STRING)
                        .request(cluster.node(2).name(), "again")
                        .join()
                        .value())
                .isEqualTo("again");
    }
}
