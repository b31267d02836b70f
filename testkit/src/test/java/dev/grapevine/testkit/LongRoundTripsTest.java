package dev.grapevine.testkit;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth;
import dev.grapevine.membership.Profile;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.Latency;
import dev.grapevine.sim.Link;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Timeouts follow the measured round trip, also where it is longer than the profile expects. */
class LongRoundTripsTest {
    private static void separateRegions(SimulatedCluster cluster, int regions, int roundTripMillis) {
        Link far = Link.LAN.latency(new Latency.Constant(roundTripMillis * 500_000L));
        for (Host from : cluster.simulation().hosts())
            for (Host to : cluster.simulation().hosts())
                if (from.index() % regions != to.index() % regions)
                    cluster.simulation().network().link(from, to, far);
    }

    private static long sum(SimulatedCluster cluster, String metric) {
        return cluster.nodes().stream()
                .mapToLong(node -> node.metrics().get(metric))
                .sum();
    }

    @ParameterizedTest
    @CsvSource({"LAN, 100", "LAN, 600", "WAN, 600", "WAN, 1800"})
    void withoutTcpAMegabyteTakesTheSameNumberOfRoundTripsAtAnyDistance(Profile profile, int roundTripMillis) {
        try (SimulatedCluster cluster = SimulatedCluster.of(2, 1)) {
            cluster.settings(index -> Grapevine.builder("node-" + index).profile(profile));
            cluster.awaitJoined();
            separateRegions(cluster, 2, roundTripMillis);
            cluster.dropTcp();
            cluster.node(1).rpc().method("m", Codec.BYTES, Codec.STRING).onRequest(request -> request.respond(""));
            cluster.runFor(ofSeconds(120));
            Duration start = cluster.now();
            long sentBytes = sum(cluster, "sent_bytes_transport");

            cluster.await(cluster.node(0)
                    .rpc()
                    .method("m", Codec.BYTES, Codec.STRING)
                    .request("node-1", new byte[1_000_000], ofSeconds(200)));

            assertThat(cluster.now().minus(start).dividedBy(ofMillis(roundTripMillis)))
                    .as("15 full windows, the way up to them, and the attempt to connect")
                    .isLessThanOrEqualTo(22);
            assertThat(sum(cluster, "sent_bytes_transport") - sentBytes)
                    .as("with headers, and the first window, which a check of the path repeats")
                    .isLessThan(1_100_000);
            assertThat(cluster.node(0).health().reasons())
                    .allMatch(reason -> reason.kind() == NodeHealth.Kind.TCP_BLOCKED);
        }
    }

    @ParameterizedTest
    @CsvSource({"2, 160, false, 20000, 20", "4, 280, true, 1000, 0"})
    void topicsWithTheLanProfileSendTheirFirstMessagesOnce(
            int regions, int roundTripMillis, boolean hasZones, int bytes, int intervalMillis) {
        try (SimulatedCluster cluster = SimulatedCluster.of(8, 1)) {
            cluster.settings(index -> Grapevine.builder("node-" + index)
                    .tags(hasZones ? Map.of("zone", "region-" + index % regions) : Map.of()));
            separateRegions(cluster, regions, roundTripMillis);
            cluster.deploy(node -> node.topic("t", Codec.BYTES).onMessage(message -> {}));
            cluster.awaitJoined();
            cluster.runFor(ofSeconds(10));

            for (int i = 0; i < 40; i++) {
                cluster.node(0).topic("t", Codec.BYTES).publish(new byte[bytes]);
                cluster.runFor(ofMillis(intervalMillis));
            }
            cluster.runFor(ofSeconds(5));

            assertThat(sum(cluster, "topic_messages_delivered")).isEqualTo(40 * 7);
            assertThat(sum(cluster, "topic_payloads_out") / (40 * 7.0)).isLessThan(1.05);
        }
    }
}
