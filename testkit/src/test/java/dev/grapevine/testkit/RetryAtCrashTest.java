package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Response;
import dev.grapevine.Rpc;
import java.util.concurrent.CompletableFuture;

class RetryAtCrashTest {
    @GrapevineTest(nodes = 2, seeds = 1)
    void aRequestThatRetriesOneEndedByTheCrashEndsToo(SimulatedCluster cluster) {
        Rpc rpc = cluster.node(0).rpc();
        CompletableFuture<Response> retried =
                rpc.request("node-1", "price", "").exceptionallyCompose(error -> rpc.request("node-1", "price", ""));
        cluster.crash(0);
        assertThat(retried).isCompletedExceptionally();
    }
}
