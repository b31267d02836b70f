package dev.grapevine.testkit;

import static dev.grapevine.transport.EncryptionMode.ACCEPT;
import static dev.grapevine.transport.EncryptionMode.PREFER;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.RpcMethod;
import dev.grapevine.transport.EncryptionMode;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two nodes that need a relay keep talking while encryption is switched on, whichever node is restarted first. */
class EncryptionRolloutTest {
    private static RpcMethod<String, String> echo(Grapevine node) {
        return node.rpc().method("echo", Codec.STRING, Codec.STRING);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void requestsPassARelayThatIsRestartedLast(boolean isUdpBlocked) {
        EncryptionMode[] modes = {ACCEPT, ACCEPT, ACCEPT};
        try (SimulatedCluster cluster = SimulatedCluster.of(3, 1)) {
            cluster.settings(number -> Grapevine.builder("node-" + number)
                    .encryptionKey(new byte[32])
                    .encryptionMode(modes[number]));
            cluster.deploy(node -> echo(node).onRequest(request -> request.respond(request.value())));
            cluster.awaitJoined();
            if (isUdpBlocked) cluster.dropUdp();
            cluster.disconnect(0, 2);
            cluster.runFor(ofSeconds(40));

            for (int number : List.of(0, 2, 1)) {
                cluster.node(number).close();
                modes[number] = PREFER;
                cluster.start(number);
                cluster.runFor(ofSeconds(30));
                for (String text : List.of("small", "large".repeat(10_000)))
                    for (int caller : List.of(0, 2))
                        assertThat(echo(cluster.node(caller))
                                        .request("node-" + (2 - caller), text)
                                        .join()
                                        .value())
                                .isEqualTo(text);
            }
        }
    }
}
