package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import java.time.Duration;
import org.junit.jupiter.api.Tag;

/** Requests arrive faster than their handler can process them. */
class SlowHandlerTest {
    @GrapevineTest(nodes = 2, seeds = 1)
    void timedOutRequestsAreShed(SimulatedCluster cluster) {
        cluster.node(1).rpc().method("slow", Codec.STRING, Codec.STRING).onRequest(request -> {
            cluster.runFor(Duration.ofSeconds(1));
            request.respond("");
        });
        for (int i = 0; i < 100; i++)
            cluster.node(0).rpc().method("slow", Codec.STRING, Codec.STRING).request("node-1", "");
        cluster.runFor(Duration.ofSeconds(6));
        assertThat(cluster.node(0)
                        .rpc()
                        .method("slow", Codec.STRING, Codec.STRING)
                        .request("node-1", "")
                        .join()
                        .member())
                .isEqualTo("node-1");
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void theTimeoutParameterIsHonored(SimulatedCluster cluster) {
        Grapevine node = cluster.node(0);
        node.rpc().method("slow", Codec.STRING, Codec.STRING).onRequest(request -> {
            cluster.runFor(Duration.ofSeconds(20));
            request.respond("");
        });
        node.rpc()
                .method("slow", Codec.STRING, Codec.STRING)
                .request("node-0", "", Duration.ofSeconds(21))
                .join();
        cluster.eventually(
                "it owns the key",
                Duration.ofSeconds(2),
                () -> node.ring("slow").owns("key"));
        node.rpc()
                .method("slow", Codec.STRING, Codec.STRING)
                .requestOwner("key", "", Duration.ofSeconds(21))
                .join();
        assertThatThrownBy(() -> node.rpc()
                        .method("slow", Codec.STRING, Codec.STRING)
                        .request("node-0", "", Duration.ofSeconds(19))
                        .join())
                .hasMessageContaining("did not respond in time");
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    @Tag("slow")
    void theQueueBehindAHangingHandlerIsBounded(SimulatedCluster cluster) {
        Grapevine node = cluster.node(0);
        node.rpc().method("hang", Codec.STRING, Codec.STRING).onRequest(request -> {
            cluster.runFor(Duration.ofMinutes(10));
            request.respond("");
        });
        byte[] large = new byte[16 << 20];
        for (int i = 0; i < 8; i++) {
            node.rpc().method("hang", Codec.BYTES, Codec.BYTES).request("node-0", large);
            cluster.runFor(Duration.ofSeconds(7));
        }
        assertThatThrownBy(() -> node.rpc()
                        .method("hang", Codec.BYTES, Codec.BYTES)
                        .request("node-0", large)
                        .join())
                .hasMessageContaining("node-0 is busy");
    }
}
