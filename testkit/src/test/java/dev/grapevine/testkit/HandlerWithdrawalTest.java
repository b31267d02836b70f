package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.RejectedException;
import dev.grapevine.RpcMethod;
import dev.grapevine.Subscription;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.runtime.Driver;
import java.util.ArrayDeque;
import java.util.Queue;

class HandlerWithdrawalTest {
    @GrapevineTest(nodes = 1, seeds = 1)
    void aWithdrawalDoesNotUndoARegistrationThatRacesWithIt(SimulatedCluster cluster) {
        Queue<Runnable> beforePost = new ArrayDeque<>(); // stands for another thread
        Grapevine node = OverloadedNode.addWithDriver(
                cluster,
                driver -> OverloadedNode.proxy(Driver.class, (self, method, arguments) -> {
                    if (method.getName().equals("post") && !beforePost.isEmpty())
                        beforePost.remove().run();
                    return method.invoke(driver, arguments);
                }));
        RpcMethod<String, String> who = node.rpc().method("who", Codec.STRING, Codec.STRING);
        Subscription first = who.onRequest(request -> request.respond("first"));
        Runnable registerSecond = () -> {
            try {
                who.onRequest(request -> request.respond("second"));
            } catch (RejectedException e) {
                assertThat(e.reason()).isEqualTo(RejectionReason.CONFLICT);
            }
        };
        beforePost.add(registerSecond);

        first.close();

        assertThat(beforePost).isEmpty();
        registerSecond.run(); // in case the name was still taken
        assertThat(who.request(node.name(), "").join().value()).isEqualTo("second");
    }
}
