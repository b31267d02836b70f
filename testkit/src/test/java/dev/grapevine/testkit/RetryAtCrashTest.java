package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Response;
import dev.grapevine.RpcMethod;
import java.util.concurrent.CompletableFuture;

class RetryAtCrashTest {
    @GrapevineTest(nodes = 2, seeds = 1)
    void aRequestThatRetriesOneEndedByTheCrashEndsToo(SimulatedCluster cluster) {
        RpcMethod<String, String> price = cluster.node(0).rpc().method("price", Codec.STRING, Codec.STRING);
        CompletableFuture<Response<String>> retried =
                price.request("node-1", "").exceptionallyCompose(error -> price.request("node-1", ""));
        cluster.crash(0);
        assertThat(retried).isCompletedExceptionally();
    }
}
