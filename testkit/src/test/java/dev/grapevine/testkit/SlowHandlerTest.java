package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Grapevine;
import java.time.Duration;

/** Requests arrive faster than their handler can process them. */
class SlowHandlerTest {
    @GrapevineTest(nodes = 2, seeds = 1)
    void timedOutRequestsAreShed(SimulatedCluster cluster) {
        cluster.node(1).rpc().onRequest("slow", request -> cluster.runFor(Duration.ofSeconds(1)));
        for (int i = 0; i < 100; i++) cluster.node(0).rpc().request("node-1", "slow", "");
        cluster.runFor(Duration.ofSeconds(6));
        assertThat(cluster.node(0).rpc().request("node-1", "slow", "").join().member())
                .isEqualTo("node-1");
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void theTimeoutParameterIsHonored(SimulatedCluster cluster) {
        Grapevine node = cluster.node(0);
        node.rpc().onRequest("slow", request -> cluster.runFor(Duration.ofSeconds(20)));
        node.rpc().request("node-0", "slow", "", Duration.ofSeconds(21)).join();
        cluster.eventually(
                "it owns the key",
                Duration.ofSeconds(2),
                () -> node.ring("slow").owns("key"));
        node.rpc().requestOwner("slow", "key", "", Duration.ofSeconds(21)).join();
        assertThatThrownBy(() -> node.rpc()
                        .request("node-0", "slow", "", Duration.ofSeconds(19))
                        .join())
                .hasMessageContaining("did not respond in time");
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void theQueueBehindAHangingHandlerIsBounded(SimulatedCluster cluster) {
        Grapevine node = cluster.node(0);
        node.rpc().onRequest("hang", request -> cluster.runFor(Duration.ofMinutes(10)));
        byte[] large = new byte[16 << 20];
        for (int i = 0; i < 8; i++) {
            node.rpc().request("node-0", "hang", large);
            cluster.runFor(Duration.ofSeconds(7));
        }
        assertThatThrownBy(() -> node.rpc().request("node-0", "hang", large).join())
                .hasMessageContaining("node-0 is busy");
    }
}
