package dev.grapevine.testkit;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth;
import dev.grapevine.WriteResult;
import dev.grapevine.sim.IpStack;
import dev.grapevine.transport.TransportMode;
import org.junit.jupiter.api.Tag;

class DualStackTest {
    private static final int NODES = 5;

    /** A dual-stack node starts with IPv4 as its main address, and swaps the two when a peer reaches it over IPv6. */
    @GrapevineTest(nodes = NODES, seeds = 12)
    @Tag("slow")
    void swappingAddressesDoesNotLookLikeABlockedPath(SimulatedCluster cluster) {
        cluster.ipStacks(i -> i < 2 ? IpStack.IPV6 : IpStack.DUAL);
        cluster.awaitJoined();
        cluster.node(4)
                .state()
                .lwwMap("m", Codec.BYTES)
                .put("k", new byte[100_000])
                .thenCompose(WriteResult::replicatedToAll)
                .join();
        for (int restarted = 0; restarted < NODES; restarted++) {
            cluster.always("healthy", ofSeconds(10), () -> cluster.up().stream().allMatch(DualStackTest::isHealthy));
            cluster.crash(restarted);
            cluster.runFor(ofSeconds(8));
            cluster.start(restarted).initialSync(ofSeconds(10)).join();
        }
    }

    /** A newcomer swaps its addresses as it joins, and gossips to its predecessor, whose main address has just become its own. */
    @GrapevineTest(nodes = 3, seeds = 12)
    @Tag("slow")
    void aNodeThatMovesToTheAddressOfAFailedMemberReportsNoPathToItself(SimulatedCluster cluster) {
        cluster.ipStacks(i -> IpStack.DUAL);
        int[] started = {0};
        cluster.settings(i -> Grapevine.builder("pod" + started[0]++));
        cluster.dropUdp();
        cluster.seedsByName();
        cluster.awaitJoined();
        cluster.runFor(ofSeconds(5));
        cluster.crash(2);
        cluster.runFor(ofSeconds(1));
        Grapevine successor = cluster.start(2);
        cluster.always(
                "only peers are named",
                ofSeconds(10),
                () -> successor.health().reasons().stream()
                        .noneMatch(reason -> reason.members().contains(successor.name())));
    }

    /** Connections outlive the swap, and began with the other address. */
    @GrapevineTest(nodes = NODES, seeds = 6)
    void membersAreRecognizedOnConnectionsFromBeforeTheySwappedAddresses(SimulatedCluster cluster) {
        cluster.ipStacks(i -> i < 2 ? IpStack.IPV6 : IpStack.DUAL);
        cluster.settings(i -> Grapevine.builder("pod" + i).transport(TransportMode.TCP));
        cluster.awaitJoined();
        cluster.runFor(ofSeconds(2));
        for (int i = 0; i < NODES - 1; i++) {
            cluster.node(i).state().lwwMap("m", Codec.STRING).put("k" + i, "v").join();
            assertThat(cluster.node(i).leave().join().unconfirmed()).isEmpty();
        }
    }

    private static boolean isHealthy(Grapevine node) {
        return node.health().status() == NodeHealth.Status.HEALTHY;
    }
}
