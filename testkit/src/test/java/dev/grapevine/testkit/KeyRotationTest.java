package dev.grapevine.testkit;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.Keyring;
import dev.grapevine.RejectedException;
import dev.grapevine.RpcMethod;
import dev.grapevine.management.Key;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KeyRotationTest {
    private static final Key OLD = new Key("01".repeat(32));
    private static final Key NEW = new Key("02".repeat(32));
    private static final String TOO_LARGE_FOR_UDP = "x".repeat(3_000);

    private final List<CompletableFuture<?>> replies = new ArrayList<>();

    private static RpcMethod<String, String> echo(Grapevine node) {
        return node.rpc().method("echo", Codec.STRING, Codec.STRING);
    }

    /** Keeps a connection busy in both directions. */
    private void sendRequests(SimulatedCluster cluster) {
        for (int i = 0; i < 20; i++) {
            replies.add(echo(cluster.node(i % 2)).request("node-" + (1 - i % 2), TOO_LARGE_FOR_UDP));
            cluster.runFor(ofMillis(100));
        }
    }

    @ParameterizedTest
    @Tag("slow")
    @CsvSource({"0, 0", "0, 1", "1, 0", "1, 1"})
    void aRotationLosesNoPacketOnABusyConnection(int firstToUse, int firstToRemove) {
        try (SimulatedCluster cluster = SimulatedCluster.of(2, 1)) {
            cluster.settings(index -> Grapevine.builder("node-" + index).encryptionKey(OLD.bytes()));
            cluster.awaitJoined();
            for (Grapevine node : cluster.nodes()) echo(node).onRequest(request -> request.respond(TOO_LARGE_FOR_UDP));
            sendRequests(cluster);

            for (Grapevine node : cluster.nodes()) cluster.await(node.keyring().install(NEW.bytes()));
            for (int index : List.of(firstToUse, 1 - firstToUse)) {
                cluster.await(cluster.node(index).keyring().use(NEW.bytes()));
                sendRequests(cluster);
            }
            for (int index : List.of(firstToRemove, 1 - firstToRemove)) {
                cluster.await(cluster.node(index).keyring().remove(OLD.bytes()));
                sendRequests(cluster);
            }
            cluster.runFor(ofSeconds(10));

            for (CompletableFuture<?> reply : replies) assertThat(reply).isCompleted();
            for (Grapevine node : cluster.nodes())
                assertThat(node.metrics().get("bad_packets_unknown_key")).isZero();
        }
    }

    @Test
    void aRotationThroughTheKeyringSurvivesARestart(@TempDir Path data) {
        try (SimulatedCluster cluster = SimulatedCluster.of(1, 1)) {
            cluster.settings(index -> withOldKey(data));
            Keyring keyring = cluster.node(0).keyring();
            // In order although nobody waits, and also after a rejection.
            CompletableFuture<Void> tooEarly = keyring.use(NEW.bytes());
            keyring.install(NEW.bytes());
            keyring.use(NEW.bytes());
            keyring.remove(OLD.bytes()).join();
            assertThatThrownBy(tooEarly::join).hasCauseInstanceOf(RejectedException.class);

            cluster.restart(0);
            assertThat(cluster.node(0).keyring().keys()).containsExactly(NEW.bytes());
        }
    }

    @Test
    void aChangeThatCannotBeStoredHasNoEffect(@TempDir Path data) throws IOException {
        Files.createDirectories(data.resolve("keyring.new/in the way"));
        try (SimulatedCluster cluster = SimulatedCluster.of(1, 1)) {
            cluster.settings(index -> withOldKey(data));
            Keyring keyring = cluster.node(0).keyring();
            assertThatThrownBy(keyring.install(NEW.bytes())::join).hasMessageContaining("cannot store its keys");
            assertThat(keyring.keys()).containsExactly(OLD.bytes());
        }
    }

    @Test
    void aRotationWithSimulatedDisksLeavesTheRealOneAlone(@TempDir Path data) {
        try (SimulatedCluster cluster = SimulatedCluster.of(1, 1)) {
            cluster.simulateDisks();
            cluster.settings(index -> withOldKey(data));
            cluster.node(0).keyring().install(NEW.bytes()).join();
            assertThat(data).isEmptyDirectory();
        }
    }

    private static Grapevine.Builder withOldKey(Path data) {
        return Grapevine.builder("node-0").encryptionKey(OLD.bytes()).dataDirectory(data);
    }
}
