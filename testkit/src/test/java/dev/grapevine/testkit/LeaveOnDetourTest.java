package dev.grapevine.testkit;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.RpcMethod;
import dev.grapevine.membership.Status;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A node that has announced its leave still finishes its requests, so its peers must keep their way to it. */
class LeaveOnDetourTest {
    private static final String LARGE = "x".repeat(100_000);

    private static RpcMethod<String, String> method(SimulatedCluster cluster, int node, String name) {
        return cluster.node(node).rpc().method(name, Codec.STRING, Codec.STRING);
    }

    private static void breakPath(SimulatedCluster cluster, String defect) {
        switch (defect) {
            case "TCP dropped" -> cluster.dropTcp(1);
            case "TCP rejected" -> cluster.rejectTcp(1);
            case "UDP dropped" -> cluster.dropUdp(1);
            default -> cluster.disconnect(0, 1);
        }
    }

    @ParameterizedTest(name = "{0} {1} the leave")
    @CsvSource({
        "TCP dropped, before", "TCP rejected, before", "UDP dropped, before", "relayed, before",
        "TCP dropped, during", "TCP rejected, during", "UDP dropped, during", "relayed, during"
    })
    void aLeavingNodeGetsTheLargeResponseThatItsHandlerWaitsFor(String defect, String when) {
        try (SimulatedCluster cluster = SimulatedCluster.of(3, 1)) {
            cluster.awaitJoined();
            if (when.equals("before")) breakPath(cluster, defect);
            String caller = cluster.node(0).name();
            String leaver = cluster.node(1).name();
            method(cluster, 0, "inner")
                    .onRequest(request -> cluster.after(0, ofSeconds(1), () -> request.respond(LARGE)));
            method(cluster, 1, "outer")
                    .onRequest(request -> request.respond(method(cluster, 1, "inner")
                            .request(caller, "", ofSeconds(5))
                            .join()
                            .value()));
            cluster.runFor(ofSeconds(60));

            var response = method(cluster, 0, "outer").request(leaver, "", ofSeconds(5));
            cluster.runFor(ofMillis(100));
            cluster.node(1).leave();
            cluster.runFor(ofMillis(800));
            assertThat(cluster.node(0).member(leaver).orElseThrow().status()).isEqualTo(Status.LEFT);
            assertThat(response).isNotDone();
            if (when.equals("during")) breakPath(cluster, defect);

            assertThat(response.join().value()).isEqualTo(LARGE);
        }
    }
}
