package dev.grapevine.testkit;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth;
import dev.grapevine.RpcMethod;
import org.junit.jupiter.api.Test;

/** A process starts while its predecessor still holds the name, and is admitted once that has stopped. */
class NameConflictTest {
    private static RpcMethod<String, String> echo(Grapevine node) {
        return node.rpc().method("echo", Codec.STRING, Codec.STRING);
    }

    private static boolean hasConflict(Grapevine node) {
        return node.health().has(NodeHealth.Kind.NAME_CONFLICT);
    }

    @Test
    void aHandlerThatIsRegisteredDuringTheConflictServesAfterIt() {
        try (SimulatedCluster cluster = SimulatedCluster.of(2, 1)) {
            cluster.settings(number -> Grapevine.builder("shop-" + Math.min(number, 1)));
            cluster.awaitJoined();
            Grapevine successor = cluster.add();
            cluster.eventually("it stays out", ofSeconds(10), () -> hasConflict(successor));
            echo(successor).onRequest(request -> request.respond(request.value()));

            cluster.node(1).close();
            cluster.eventually("it is admitted", ofMinutes(2), () -> successor.liveMembers() == 2);
            cluster.runFor(ofSeconds(1));

            assertThat(echo(cluster.node(0)).request("shop-1", "hello").join().value())
                    .isEqualTo("hello");
        }
    }
}
