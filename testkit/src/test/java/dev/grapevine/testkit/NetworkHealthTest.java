package dev.grapevine.testkit;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth.Kind;
import dev.grapevine.NodeHealth.Reason;
import dev.grapevine.RpcMethod;
import dev.grapevine.Subscription;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Health blames the network only while the network is at fault. */
class NetworkHealthTest {
    private static final byte[] OLD_KEY = key(1);
    private static final byte[] NEW_KEY = key(2);

    private static byte[] key(int filler) {
        byte[] key = new byte[32];
        Arrays.fill(key, (byte) filler);
        return key;
    }

    private static List<Reason> reasons(SimulatedCluster cluster, int index) {
        return cluster.node(index).health().reasons();
    }

    private static SimulatedCluster withOldKey() {
        SimulatedCluster cluster = SimulatedCluster.of(3, 1);
        cluster.settings(index -> Grapevine.builder("node-" + index).encryptionKey(OLD_KEY));
        cluster.awaitJoined();
        return cluster;
    }

    private static void rotate(SimulatedCluster cluster, int... nodes) {
        for (int node : nodes) cluster.await(cluster.node(node).keyring().install(NEW_KEY));
        for (int node : nodes) cluster.await(cluster.node(node).keyring().use(NEW_KEY));
    }

    @Test
    void aNodeThatHasMissedARotationIsReportedForItsKeyOnBothSides() {
        try (SimulatedCluster cluster = withOldKey()) {
            rotate(cluster, 0, 1);
            cluster.await(cluster.node(0).keyring().remove(OLD_KEY)); // node-1 has both keys, and relays
            cluster.runFor(ofSeconds(30));

            cluster.always("only the key is blamed", ofSeconds(120), () -> {
                for (int index : List.of(0, 2))
                    assertThat(reasons(cluster, index)).singleElement().satisfies(reason -> {
                        assertThat(reason.kind()).isEqualTo(Kind.KEY_MISMATCH);
                        assertThat(reason.affected()).containsExactly("node-" + (2 - index));
                        assertThat(reason.message()).contains("no encryption key in common");
                    });
                return true;
            });

            rotate(cluster, 2);
            cluster.eventually(
                    "all are healthy",
                    ofSeconds(30),
                    () -> reasons(cluster, 0).isEmpty() && reasons(cluster, 2).isEmpty());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aNodeThatARotationHasLockedOutNamesTheKey(boolean restarts) {
        try (SimulatedCluster cluster = withOldKey()) {
            rotate(cluster, 0, 1);
            for (int node : List.of(0, 1))
                cluster.await(cluster.node(node).keyring().remove(OLD_KEY));
            if (restarts) cluster.restart(2);
            cluster.runFor(ofSeconds(60));

            Reason reason = reasons(cluster, 2).getFirst();
            assertThat(reason.kind()).isEqualTo(restarts ? Kind.NOT_JOINED : Kind.ISOLATED);
            assertThat(reason.message()).contains("no encryption key in common");
            assertThat(cluster.nodes().subList(0, 2).stream().flatMap(node -> node.health().reasons().stream()))
                    .isNotEmpty()
                    .allSatisfy(other -> {
                        assertThat(other.kind()).isEqualTo(Kind.KEY_MISMATCH);
                        assertThat(other.affected()).containsExactly("node-2");
                    });

            cluster.crash(2);
            cluster.settings(index -> Grapevine.builder("node-" + index).encryptionKey(NEW_KEY));
            cluster.start(2);
            cluster.awaitJoined();
            cluster.dropUdp(0);
            cluster.always(
                    "the key is not blamed for the next fault",
                    ofSeconds(40),
                    () -> cluster.nodes().stream()
                            .noneMatch(node -> node.health().has(Kind.KEY_MISMATCH)));
        }
    }

    /** A group goes on calling a failed member while that may hold locks, which can be for a minute. The ring reports that. */
    @Test
    void nobodyIsSentToTakeAThreadDumpOnAFailedMember() {
        try (SimulatedCluster cluster = SimulatedCluster.of(3, 1)) {
            cluster.awaitJoined();
            cluster.powerOff(2);
            Grapevine caller = cluster.node(0);
            RpcMethod<String, String> method = caller.rpc().method("grapevine/group/g", Codec.STRING, Codec.STRING);
            caller.every(ofSeconds(1), () -> method.request("node-2", "", ofSeconds(1)));

            cluster.runFor(ofSeconds(40));

            assertThat(caller.health().reasons()).isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"leaves", "is removed", "restarts"})
    void failingRequestsAreNotReportedForAProcessThatHasEnded(String end) {
        try (SimulatedCluster cluster = SimulatedCluster.of(3, 1)) {
            cluster.awaitJoined();
            cluster.node(2).rpc().method("m", Codec.STRING, Codec.STRING).onRequest(request -> {});
            Grapevine caller = cluster.node(0);
            RpcMethod<String, String> method = caller.rpc().method("m", Codec.STRING, Codec.STRING);
            Subscription calls = caller.every(ofSeconds(1), () -> method.request("node-2", "", ofSeconds(1)));
            cluster.runFor(ofSeconds(30));
            calls.close();
            cluster.runFor(ofSeconds(2));
            assertThat(caller.health().has(Kind.RPC_FAILING)).isTrue();

            switch (end) {
                case "leaves" -> cluster.node(2).close();
                case "restarts" -> cluster.restart(2);
                default -> {
                    cluster.crash(2);
                    cluster.eventually("it has failed", ofSeconds(15), () -> caller.liveMembers() == 2);
                    cluster.await(caller.forceLeave("node-2"));
                }
            }

            cluster.eventually(
                    "the reason ends", ofSeconds(3), () -> reasons(cluster, 0).isEmpty());
        }
    }
}
