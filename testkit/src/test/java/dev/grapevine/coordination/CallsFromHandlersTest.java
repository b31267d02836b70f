package dev.grapevine.coordination;

import static dev.grapevine.coordination.Groups.group;
import static dev.grapevine.coordination.Groups.start;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.RpcMethod;
import dev.grapevine.testkit.GrapevineTest;
import dev.grapevine.testkit.SimulatedCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Locks and rate limiters send requests, so an RPC handler that calls one no longer has its key to itself. */
class CallsFromHandlersTest {
    @GrapevineTest(nodes = 3, seeds = 1)
    void aHandlerThatAsksForALockSharesItsKey(SimulatedCluster cluster) {
        assertThat(events(
                        cluster,
                        name -> group(cluster, 0).lock(name).tryAcquire().join()))
                .containsExactly("first starts", "relayed runs", "first ends");
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aHandlerThatAsksARateLimiterSharesItsKey(SimulatedCluster cluster) {
        RateLimit limit = RateLimit.of(10, ofSeconds(1));
        assertThat(events(
                        cluster,
                        key -> group(cluster, 0)
                                .rateLimiter("r", limit)
                                .tryAcquire(key)
                                .join()))
                .containsExactly("first starts", "relayed runs", "first ends");
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aHandlerThatAsksNeitherKeepsItsKey(SimulatedCluster cluster) {
        assertThat(events(cluster, name -> {})).containsExactly("first starts", "first ends", "relayed runs");
    }

    /** While a handler on node 0 makes calls and works, another handler sends a request for the same key. */
    private static List<String> events(SimulatedCluster cluster, Consumer<String> call) {
        start(cluster);
        List<String> events = new ArrayList<>();
        RpcMethod<String, String> orders = cluster.node(0).rpc().method("orders", Codec.STRING, Codec.STRING);
        RpcMethod<String, String> relay = cluster.node(0).rpc().method("relay", Codec.STRING, Codec.STRING);
        orders.onRequest(request -> {
            if (request.value().equals("first")) {
                events.add("first starts");
                for (int i = 0; i < 10; i++) call.accept("name-" + i); // so that other nodes own some of them
                cluster.runFor(ofSeconds(2));
                events.add("first ends");
            } else events.add("relayed runs");
            request.respond("");
        });
        relay.onRequest(request ->
                request.respond(orders.requestOwner("k", "relayed").join().value()));
        cluster.node(0).ring("orders");

        var first = orders.requestOwner("k", "first");
        cluster.eventually("the first handler runs", ofSeconds(10), () -> !events.isEmpty());
        relay.request("node-0", "").join();
        first.join();
        return events;
    }
}
