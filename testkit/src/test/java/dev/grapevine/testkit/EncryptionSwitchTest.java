package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.Topic;
import dev.grapevine.WriteResult;
import dev.grapevine.core.Effect;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.Observer;
import dev.grapevine.transport.EncryptionMode;
import dev.grapevine.transport.TransportMode;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Encryption is switched on, and off again, by rolling restarts. The cluster works after each single restart. */
class EncryptionSwitchTest {
    private static final int NODES = 4;
    private static final Duration LIMIT = Duration.ofSeconds(10);
    private static final String SECRET = "a secret that an eavesdropper looks for";

    private enum Stage {
        NO_KEY(builder -> builder),
        ACCEPT(builder -> builder.encryptionKey(new byte[32]).encryptionMode(EncryptionMode.ACCEPT)),
        PREFER(builder -> builder.encryptionKey(new byte[32]).encryptionMode(EncryptionMode.PREFER)),
        REQUIRE(builder -> builder.encryptionKey(new byte[32]));

        final UnaryOperator<Grapevine.Builder> settings;

        Stage(UnaryOperator<Grapevine.Builder> settings) {
            this.settings = settings;
        }
    }

    private final Stage[] stages = new Stage[NODES];
    private boolean secretWasReadable;
    private int writes;

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void onAndOffAgain(TransportMode transport) {
        try (SimulatedCluster cluster = SimulatedCluster.of(NODES, Long.getLong("grapevine.seed", 1))) {
            Arrays.fill(stages, Stage.NO_KEY);
            cluster.settings(
                    i -> stages[i].settings.apply(Grapevine.builder("node-" + i).transport(transport)));
            cluster.deploy(node -> node.rpc()
                    .method("echo", Codec.BYTES, Codec.BYTES)
                    .onRequest(request -> request.respond(request.value())));
            cluster.awaitJoined();
            eavesdrop(cluster);

            rollOut(cluster, Stage.ACCEPT, Stage.PREFER, Stage.REQUIRE);
            assertThat(leaksSecret(cluster)).isFalse();
            rollOut(cluster, Stage.PREFER, Stage.ACCEPT, Stage.NO_KEY);
            assertThat(leaksSecret(cluster)).isTrue();
        }
    }

    private void rollOut(SimulatedCluster cluster, Stage... steps) {
        for (Stage stage : steps)
            for (int i = 0; i < NODES; i++) {
                stages[i] = stage;
                cluster.node(i).close();
                Grapevine restarted = cluster.start(i);
                restarted.initialSync(LIMIT).join();
                assertThat(restarted.state().lwwMap("map", Codec.STRING).keys()).hasSize(writes);
                useEveryPath(cluster);
            }
    }

    private void useEveryPath(SimulatedCluster cluster) {
        String description = "the cluster works with " + Arrays.toString(stages);
        cluster.eventually(
                description, LIMIT, () -> cluster.nodes().stream().allMatch(node -> node.liveMembers() == NODES));
        List<CompletableFuture<?>> calls = new ArrayList<>();
        for (Grapevine node : cluster.nodes()) {
            calls.add(node.state()
                    .lwwMap("map", Codec.STRING)
                    .put("key" + writes++, SECRET)
                    .thenCompose(WriteResult::replicatedToAll));
            calls.add(node.topic("topic", Codec.STRING)
                    .publish(SECRET.repeat(100))
                    .thenCompose(Topic.Publication::deliveredToAll));
            for (Grapevine other : cluster.nodes())
                calls.add(node.rpc().method("echo", Codec.STRING, Codec.STRING).request(other.name(), SECRET));
        }
        cluster.eventually(description, LIMIT, () -> calls.stream().allMatch(CompletableFuture::isDone));
        calls.forEach(CompletableFuture::join);
    }

    private boolean leaksSecret(SimulatedCluster cluster) {
        secretWasReadable = false;
        useEveryPath(cluster);
        return secretWasReadable;
    }

    private void eavesdrop(SimulatedCluster cluster) {
        cluster.simulation().onEvent(new Observer() {
            @Override
            public void performing(long atNanos, Host host, Effect effect) {
                if (effect instanceof Effect.SendDatagram datagram) read(datagram.packet());
                if (effect instanceof Effect.WriteStream write) read(write.bytes());
            }

            private void read(ByteBuffer bytes) {
                secretWasReadable |= StandardCharsets.ISO_8859_1
                        .decode(bytes.duplicate())
                        .toString()
                        .contains(SECRET);
            }
        });
    }
}
