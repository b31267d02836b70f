package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.RpcMethod;
import dev.grapevine.Subscription;

class HandlerWithdrawalTest {
    @GrapevineTest(nodes = 1, seeds = 1)
    void aWithdrawalDoesNotUndoALaterRegistration(SimulatedCluster cluster) {
        Grapevine node = cluster.node(0);
        RpcMethod<String, String> who = node.rpc().method("who", Codec.STRING, Codec.STRING);
        Subscription first = who.onRequest(request -> request.respond("first"));
        first.close();
        who.onRequest(request -> request.respond("second"));

        first.close();

        assertThat(who.request(node.name(), "").join().value()).isEqualTo("second");
    }
}
