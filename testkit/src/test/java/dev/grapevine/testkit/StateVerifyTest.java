package dev.grapevine.testkit;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.LwwMap;
import dev.grapevine.NodeHealth.Kind;
import dev.grapevine.Verification;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.StateKey;
import java.util.ArrayList;
import java.util.List;

class StateVerifyTest {
    private static final String VALUE = "x".repeat(2_000); // so large that the store does not copy it

    private static LwwMap<String> orders(SimulatedCluster cluster, int node) {
        return cluster.node(node).state().lwwMap("orders", Codec.STRING);
    }

    private static void write(SimulatedCluster cluster) {
        cluster.awaitJoined();
        orders(cluster, 0).put("42", VALUE).join().replicatedToAll().join();
    }

    private static void flipABit(SimulatedCluster cluster, int node) {
        var store = ((NodeMachine) cluster.host(node).machine()).state().store();
        store.get(StateKey.shared(Namespaces.lwwMap("orders"), "42"))
                .latest()
                .value()
                .bytes()[7] ^= 1;
        assertThat(orders(cluster, node).get("42").orElseThrow()).isNotEqualTo(VALUE);
    }

    private static Verification verify(SimulatedCluster cluster) {
        return cluster.node(0).state().verify(ofSeconds(3)).join();
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aFlippedBitIsRepairedAndReportedByItsMember(SimulatedCluster cluster) {
        write(cluster);
        flipABit(cluster, 2);
        cluster.eventually(
                "the audit finds it",
                ofMinutes(3),
                () -> cluster.node(2).health().has(Kind.STATE_DIVERGED));

        assertThat(cluster.node(2)
                        .health()
                        .reason(Kind.STATE_DIVERGED)
                        .orElseThrow()
                        .message())
                .contains("orders/42", "1 of 1 keys were repaired");
        assertThat(orders(cluster, 2).get("42")).contains(VALUE);
        assertThat(cluster.node(0).health().reasons()).isEmpty();
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aVerificationNamesTheKeyAndTheMember(SimulatedCluster cluster) {
        write(cluster);
        assertThat(verify(cluster).isConsistent()).isTrue();
        flipABit(cluster, 1);

        assertThat(verify(cluster).differences())
                .containsExactly(new Verification.Difference("orders", "42", List.of("node-1"), true));
        assertThat(verify(cluster).isConsistent()).isTrue();
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aListenerGetsTheRepairedValue(SimulatedCluster cluster) {
        write(cluster);
        List<String> heard = new ArrayList<>();
        orders(cluster, 1).onChange(change -> heard.add(change.value()));
        flipABit(cluster, 1);
        verify(cluster);
        orders(cluster, 0)
                .put("42", VALUE, ofMinutes(10))
                .join()
                .replicatedToAll()
                .join();
        cluster.runFor(ofSeconds(1));
        flipABit(cluster, 1);
        verify(cluster);
        cluster.runFor(ofSeconds(1));

        assertThat(heard)
                .as("a repair, a write with a time to live, and its repair")
                .hasSize(3)
                .containsOnly(VALUE);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aSilentMemberIsNotTakenForVerified(SimulatedCluster cluster) {
        write(cluster);
        cluster.pause(2);

        assertThat(verify(cluster).unverified()).contains("node-2");
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aNodeThatHasNotJoinedYetVerifiesTheClusterAndNotJustItself(SimulatedCluster cluster) {
        write(cluster);
        flipABit(cluster, 2);

        Verification result = cluster.add().state().verify(ofSeconds(15)).join();

        assertThat(result.verified()).containsExactly("node-0", "node-1", "node-2", "node-3");
        assertThat(result.differences()).isNotEmpty();
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aNodeThatCannotReachItsSeedsIsNotVerified(SimulatedCluster cluster) {
        write(cluster);
        cluster.partition(0);
        cluster.restart(0);

        assertThat(verify(cluster).unverified()).containsExactly("node-0");
    }
}
