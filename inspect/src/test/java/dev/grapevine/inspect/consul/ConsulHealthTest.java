package dev.grapevine.inspect.consul;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.inspect.ClusterHealth.Status;
import dev.grapevine.inspect.Condition;
import dev.grapevine.inspect.serf.SerfState;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ConsulHealthTest {
    /** Returns the condition {@code leader} for three servers, of which one is alive but cannot be asked. */
    private static Condition leaderIfTwoHave(String status) throws InterruptedException {
        SerfState.Member server = new SerfState.Member(
                "alive",
                new InetSocketAddress("127.0.0.1", 1),
                Map.of("role", "consul", "dc", "dc1", "expect", "3", "port", "1"));
        SerfState.Member gone = new SerfState.Member(status, null, Map.of());
        return new ConsulHealth(new ConsulRpc("", null, null), List.of(), false)
                .conditions(Map.of("a", server, "b", gone, "c", gone), Set.of())
                .getFirst();
    }

    @Test
    void consulIsDownWithoutAMajorityOfServersEvenAfterTheirTagsAreGone() throws InterruptedException {
        Condition leader = leaderIfTwoHave("failed");
        assertThat(leader.status()).isEqualTo(Status.DOWN);
        assertThat(leader.evidence()).contains("2 of 3 servers", "inferred");
    }

    @Test
    void aPortThatAcceptsAndClosesConnectionsSaysNothingAboutTheAgent() throws Exception {
        try (ServerSocket forward = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
            Thread.ofVirtual().start(() -> {
                try {
                    while (true) forward.accept().close();
                } catch (IOException e) {
                    // The test is over.
                }
            });
            InetSocketAddress api = new InetSocketAddress(forward.getInetAddress(), forward.getLocalPort());

            Condition agents = new ConsulAgents(new ConsulRpc("", null, null), List.of(api))
                    .conditions(Map.of(), Set.of(), null)
                    .getFirst();

            assertThat(agents.status()).isEqualTo(Status.UNKNOWN);
            assertThat(agents.evidence()).contains("no HTTP API of Consul responds");
        }
    }

    @Test
    void serversThatHaveLeftMayStillCountInRaft() throws InterruptedException {
        assertThat(leaderIfTwoHave("left").status()).isEqualTo(Status.UNKNOWN);
    }
}
