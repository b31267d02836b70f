package dev.grapevine.testkit;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth;
import dev.grapevine.membership.Profile;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.IpStack;
import dev.grapevine.sim.Latency;
import dev.grapevine.sim.Link;
import dev.grapevine.transport.TransportMode;
import java.time.Duration;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Every feature works on every network of {@code docs/how-to/networking.md}, and no member is declared failed. */
class NetworksTest {
    private static final long SEED = Long.getLong("grapevine.seed", 1);
    private static final int NODES = Integer.getInteger("grapevine.nodes", 5);
    private static final int LAST = NODES - 1;

    enum Network {
        SOUND(cluster -> {}),
        MTU_1280(cluster -> cluster.limitMtu(1_252)),
        MTU_1400(cluster -> cluster.limitMtu(1_372)),
        MTU_1420(cluster -> cluster.limitMtu(1_392)),
        UDP_DROPPED_AT_ONE(cluster -> cluster.dropUdp(LAST)),
        UDP_DROPPED(SimulatedCluster::dropUdp),
        TCP_DROPPED_AT_ONE(cluster -> cluster.dropTcp(LAST)),
        TCP_DROPPED(SimulatedCluster::dropTcp),
        TCP_REJECTED_AT_ONE(cluster -> cluster.rejectTcp(LAST)),
        TCP_REJECTED(SimulatedCluster::rejectTcp),
        TCP_REJECTED_AND_MTU_1280(TCP_REJECTED, MTU_1280),
        PAIR_DISCONNECTED(cluster -> cluster.disconnect(0, LAST)),
        ONE_WAY(cluster -> cluster.oneWay(0, LAST)),
        SIDECARS(SimulatedCluster::sidecar),
        SIDECARS_AND_UDP_DROPPED(SIDECARS, UDP_DROPPED),
        PORT_MAPPING_AT_ONE(cluster -> cluster.portMapping(LAST)),
        PORT_MAPPING(SimulatedCluster::portMapping),
        PORT_MAPPING_AND_TCP_DROPPED(PORT_MAPPING, TCP_DROPPED),
        PORT_MAPPING_AT_ONE_AND_TCP_DROPPED(PORT_MAPPING_AT_ONE, TCP_DROPPED),
        TWO_REGIONS(NetworksTest::separateRegions),
        THROTTLED(NetworksTest::throttleAll);

        final Consumer<SimulatedCluster> begin;

        Network(Consumer<SimulatedCluster> begin) {
            this.begin = begin;
        }

        Network(Network one, Network other) {
            this(one.begin.andThen(other.begin));
        }
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void aClusterFormsAndWorks(Network network) {
        try (SimulatedCluster cluster = cluster(TransportMode.AUTO, Profile.LAN)) {
            network.begin.accept(cluster);
            new FeatureTour(cluster).run();
        }
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void aRunningClusterWorksRightAfterTheNetworkChanges(Network network) {
        tourAfterChange(network, TransportMode.AUTO, Profile.LAN, Duration.ZERO);
    }

    @ParameterizedTest
    @EnumSource
    @Tag("nightly")
    void aRunningClusterWorksAMinuteAfterTheNetworkChanges(Network network) {
        tourAfterChange(network, TransportMode.AUTO, Profile.LAN, Duration.ofMinutes(1));
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.MATCH_NONE, names = ".*(TCP_|MTU_).*")
    @Tag("nightly")
    void tcpAloneSuffices(Network network) {
        tourAfterChange(network, TransportMode.TCP, Profile.LAN, Duration.ofMinutes(1));
    }

    @Test
    @Tag("slow")
    void droppedTcpDoesNotCostAConnectTimeoutAtEachHop() {
        try (SimulatedCluster cluster = SimulatedCluster.of(16, SEED)) {
            cluster.dropTcp();
            new FeatureTour(cluster).run();
        }
    }

    @Test
    @Tag("slow")
    void theWanProfileWorksAcrossRegions() {
        tourAfterChange(Network.TWO_REGIONS, TransportMode.AUTO, Profile.WAN, Duration.ofMinutes(1));
    }

    @Test
    @Tag("slow")
    void membersWithAndWithoutUdpShareACluster() {
        try (SimulatedCluster cluster = SimulatedCluster.of(NODES, SEED)) {
            cluster.settings(i -> node(i).transport(i % 2 == 0 ? TransportMode.AUTO : TransportMode.TCP));
            new FeatureTour(cluster).run();
        }
    }

    @Test
    void aMemberWithoutAUdpSocketIsNoFault() {
        try (SimulatedCluster cluster = SimulatedCluster.of(NODES, SEED)) {
            cluster.settings(i -> node(i).transport(i == 0 ? TransportMode.TCP : TransportMode.AUTO));
            cluster.awaitJoined();
            cluster.always(
                    "all are healthy",
                    Duration.ofMinutes(2),
                    () -> cluster.nodes().stream()
                            .noneMatch(node -> node.health().has(NodeHealth.Kind.UDP_BLOCKED)));
        }
    }

    @Test
    @Tag("slow")
    void aLargeValueSpreadsOverTcpAsFastAsWithUdp() {
        try (SimulatedCluster cluster = SimulatedCluster.of(30, SEED)) {
            cluster.settings(i -> node(i).transport(TransportMode.TCP));
            cluster.awaitJoined();
            cluster.runFor(Duration.ofSeconds(20));
            cluster.node(0).state().lwwMap("m", Codec.BYTES).put("k", new byte[300_000]);
            // The writer alone would need 8 s within its bandwidth limit.
            cluster.eventually(
                    "all have it",
                    Duration.ofSeconds(4),
                    () -> cluster.nodes().stream()
                            .allMatch(node -> node.state()
                                    .lwwMap("m", Codec.BYTES)
                                    .get("k")
                                    .isPresent()));
        }
    }

    @Test
    void anOverlayOfPartialViewsFormsWithoutUdp() {
        try (SimulatedCluster cluster = SimulatedCluster.of(12, SEED)) {
            cluster.dropUdp();
            cluster.settings(i -> node(i).partialView());
            int[] received = {0};
            cluster.deploy(node -> node.topic("t", Codec.BYTES).onMessage(message -> received[0]++));
            cluster.runFor(Duration.ofSeconds(10));
            cluster.node(5).topic("t", Codec.STRING).publish("m");
            cluster.eventually("all have it", Duration.ofSeconds(10), () -> received[0] == cluster.size());
        }
    }

    @Test
    @Tag("slow")
    void membersThatReachOnlyOneOtherStayAliveThroughIt() {
        try (SimulatedCluster cluster = SimulatedCluster.of(10, SEED)) {
            cluster.awaitJoined();
            for (int i = 1; i < 10; i++) for (int j = 1; j < i; j++) cluster.disconnect(i, j);
            cluster.runFor(Duration.ofSeconds(30));
            cluster.always(
                    "nobody is declared failed",
                    Duration.ofMinutes(2),
                    () -> cluster.nodes().stream().allMatch(node -> node.liveMembers() == 10));
            cluster.node(1)
                    .rpc()
                    .method("echo", Codec.BYTES, Codec.STRING)
                    .onRequest(request -> request.respond("here"));
            cluster.node(9)
                    .rpc()
                    .method("echo", Codec.BYTES, Codec.BYTES)
                    .request(cluster.node(1).name(), new byte[20_000])
                    .join();
        }
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void ipv6AloneSuffices(TransportMode transport) {
        try (SimulatedCluster cluster = cluster(transport, Profile.LAN)) {
            cluster.ipStacks(i -> IpStack.IPV6);
            new FeatureTour(cluster).run();
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"IPV4", "IPV6"})
    @Tag("slow")
    void dualStackMembersShareAClusterWithThoseOfOneFamily(IpStack single) {
        for (TransportMode transport : TransportMode.values())
            for (int singles : new int[] {0, 1})
                try (SimulatedCluster cluster = cluster(transport, Profile.LAN)) {
                    cluster.ipStacks(i -> i == LAST * singles || i == 1 ? single : IpStack.DUAL);
                    new FeatureTour(cluster).run();
                }
    }

    @Test
    void aReducedMtuIsNoLongerReportedOnceItHealsEvenWithoutLargeMessages() {
        try (SimulatedCluster cluster = cluster(TransportMode.AUTO, Profile.LAN)) {
            cluster.awaitJoined();
            Grapevine node = cluster.node(0);
            Fault tunnel = cluster.limitMtu(1_252);
            node.topic("large", Codec.BYTES).publish(new byte[2_000]);
            cluster.eventually(
                    "it is reported",
                    Duration.ofSeconds(10),
                    () -> node.health().has(NodeHealth.Kind.MTU_REDUCED));
            cluster.runFor(Duration.ofSeconds(10));
            tunnel.heal();
            cluster.eventually(
                    "the report ends",
                    Duration.ofSeconds(35),
                    () -> node.health().reasons().isEmpty());
        }
    }

    private static void tourAfterChange(Network network, TransportMode transport, Profile profile, Duration wait) {
        try (SimulatedCluster cluster = cluster(transport, profile)) {
            cluster.awaitJoined();
            FeatureTour tour = new FeatureTour(cluster);
            cluster.runFor(Duration.ofSeconds(10));
            network.begin.accept(cluster);
            cluster.runFor(wait);
            tour.run();
        }
    }

    static SimulatedCluster cluster(TransportMode transport, Profile profile) {
        SimulatedCluster cluster = SimulatedCluster.of(NODES, SEED);
        cluster.settings(i -> node(i).transport(transport).profile(profile));
        return cluster;
    }

    /** Has a name as long as a pod's, and a key: both take room in every packet. */
    private static Grapevine.Builder node(int index) {
        return Grapevine.builder("orders-7d9f8b6c5-" + index).encryptionKey(new byte[32]);
    }

    /** Puts the two halves 80 ms apart. */
    private static void separateRegions(SimulatedCluster cluster) {
        Link far = Link.LAN
                .latency(new Latency.Constant(40_000_000))
                .jitter(3_000_000)
                .loss(0.001);
        for (Host from : cluster.simulation().hosts())
            for (Host to : cluster.simulation().hosts())
                if (from.index() < NODES / 2 != to.index() < NODES / 2)
                    cluster.simulation().network().link(from, to, far);
    }

    /** Lets each node run for 20 ms in every 100, and now and then stand for 400, as under a CPU limit. */
    private static void throttleAll(SimulatedCluster cluster) {
        for (Host host : cluster.simulation().hosts())
            cluster.after(Duration.ofMillis(cluster.random().nextInt(100)), () -> throttle(cluster, host));
    }

    private static void throttle(SimulatedCluster cluster, Host host) {
        cluster.simulation().pause(host);
        cluster.simulation().after(Duration.ofMillis(cluster.random().nextInt(30) == 0 ? 400 : 80), () -> {
            cluster.simulation().resume(host);
            cluster.simulation().after(Duration.ofMillis(20), () -> throttle(cluster, host));
        });
    }
}
