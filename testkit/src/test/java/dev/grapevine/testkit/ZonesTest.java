package dev.grapevine.testkit;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.membership.Status;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.Latency;
import dev.grapevine.sim.Link;
import dev.grapevine.sim.Observer;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The promises of {@code docs/how-to/zones.md}. Member {@code i} is in zone {@code i % 3}, and newcomers are in zone 1. */
class ZonesTest {
    private static final int MEMBERS = 36;

    private final SimulatedCluster cluster = SimulatedCluster.of(MEMBERS, Long.getLong("grapevine.seed", 1));

    @BeforeEach
    void start() {
        cluster.settings(i -> Grapevine.builder("node-" + i).tags(Map.of("zone", "z" + (i < MEMBERS ? i % 3 : 1))));
        cluster.awaitJoined();
        cluster.runFor(ofSeconds(3));
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private static LwwMap<byte[]> map(Grapevine node) {
        return node.state().lwwMap("m", Codec.BYTES);
    }

    private void put(String key, int bytes) {
        cluster.await(map(cluster.node(0)).put(key, new byte[bytes]));
    }

    private void awaitKeys(int count, Duration within) {
        cluster.eventually(
                "all have " + count + " keys",
                within,
                () -> cluster.up().stream().allMatch(node -> map(node).keys().size() == count));
    }

    private long crossed() {
        return cluster.simulation().bytesBetweenZones();
    }

    @ParameterizedTest(name = "{0} writes of {1} bytes")
    @CsvSource({"40,900,15", "3,200000,700", "150,2000,1"})
    @Tag("slow")
    void aWriteEntersEachZoneAboutOnce(int writes, int bytes, int pauseMillis) {
        long before = crossed();
        for (int i = 0; i < writes; i++) {
            put("k" + i, bytes);
            cluster.runFor(ofMillis(pauseMillis));
        }
        awaitKeys(writes, ofSeconds(1));
        assertThat((crossed() - before) / (double) (writes * bytes))
                .as("crossings, with all overhead")
                .isBetween(2.0, 3.0);
    }

    @ParameterizedTest
    @ValueSource(ints = {900, 50_000})
    void writesGetAroundDeadGatewaysBeforeTheyAreDeclaredFailed(int bytes) {
        Set<Address> receivers = new HashSet<>();
        cluster.simulation().onEvent(new Observer() {
            @Override
            public void performing(long atNanos, Host host, Effect effect) {
                if (host.index() != 0) return;
                if (effect instanceof Effect.OpenStream open) receivers.add(open.to());
                if (effect instanceof Effect.SendDatagram send && send.packet().remaining() > bytes)
                    receivers.add(send.to());
            }
        });
        put("first", bytes);
        awaitKeys(1, ofSeconds(1));
        cluster.runFor(ofSeconds(1));
        for (int i = 0; i < MEMBERS; i++)
            if (i % 3 != 0 && receivers.contains(cluster.node(i).address())) cluster.powerOff(i);
        assertThat(cluster.up()).hasSize(MEMBERS - 2);
        put("second", bytes);
        if (bytes < 1_000) {
            awaitKeys(2, ofMillis(150));
            return;
        }
        // A zone hears of it within two rounds of 200 ms, and a member waits for at most six more before it pulls.
        for (int zone : new int[] {1, 2})
            cluster.eventually(
                    "zone " + zone + " has the value",
                    ofMillis(8 * 200),
                    () -> cluster.up().stream()
                            .filter(node -> node.member(node.name())
                                    .orElseThrow()
                                    .zone()
                                    .equals("z" + zone))
                            .anyMatch(node -> map(node).keys().size() == 2));
        awaitKeys(2, ofMillis(10 * 200)); // anti-entropy goes on for log2(N) + 4 rounds
    }

    @Test
    void aZoneThatIsCutOffIsDetectedAndCatchesUpLater() {
        Fault partition = cluster.partition(
                IntStream.range(0, MEMBERS).filter(i -> i % 3 == 2).toArray());
        put("small", 10);
        put("large", 100_000);
        cluster.eventually(
                "the zone is missed",
                ofSeconds(10),
                () -> cluster.node(0).members().stream()
                        .allMatch(member -> (member.status() == Status.ALIVE)
                                != member.zone().equals("z2")));
        partition.heal();
        awaitKeys(2, ofSeconds(15));
    }

    /** Two thirds of uniform probes cross, and zones of twelve keep a third of those. */
    @Test
    void someProbesCrossButMostDoNot() {
        LongSupplier sent = () -> cluster.simulation().hosts().stream()
                .mapToLong(host -> host.traffic().bytesSent())
                .sum();
        long sentBefore = sent.getAsLong();
        long before = crossed();
        cluster.runFor(ofSeconds(15));
        assertThat((double) (crossed() - before) / (sent.getAsLong() - sentBefore))
                .isBetween(0.15, 0.4);
    }

    @Test
    void newcomersSyncFromTheirOwnZone() {
        cluster.deploy(node -> node.topic("t", Codec.BYTES).onMessage(message -> {}));
        put("large", 300_000);
        cluster.await(cluster.node(0).topic("t", Codec.BYTES).publish(new byte[300_000]));
        cluster.runFor(ofSeconds(5));
        long before = crossed();
        for (int i = 0; i < 6; i++) {
            Grapevine newcomer = cluster.add();
            cluster.await(newcomer.initialSync(ofSeconds(5)));
            assertThat(map(newcomer).get("large")).isPresent();
        }
        assertThat(crossed() - before).isLessThan(300_000);
    }

    @Test
    void aWholeNewZoneSyncsFromTheOthers() {
        put("large", 100_000);
        awaitKeys(1, ofSeconds(1));
        for (int i = 2; i < MEMBERS; i += 3) cluster.restart(i);
        awaitKeys(1, ofSeconds(5));
    }

    @Test
    void coordinatesTellDistantZonesApart() {
        long near = 300_000;
        long far = 50_000_000;
        cluster.link(Link.LAN.latency(
                new Latency.Matrix(new long[][] {{near, far, far}, {far, near, far}, {far, far, near}})));
        cluster.runFor(ofSeconds(120));
        List<Duration> estimates = IntStream.range(1, MEMBERS)
                .mapToObj(i -> cluster.await(cluster.node(0).rtt("node-" + (i - 1), "node-" + i)))
                .sorted()
                .toList();
        assertThat(estimates.get(MEMBERS / 2)).isBetween(ofMillis(75), ofMillis(125));
    }

    @Test
    void theMetricAgreesWithTheNetworkExceptForHeaders() {
        put("large", 500_000);
        awaitKeys(1, ofSeconds(1));
        assertThat(cluster.host(0).traffic().bytesSentByZone())
                .containsOnlyKeys("z0", "z1", "z2")
                .allSatisfy(
                        (zone, bytes) -> assertThat(cluster.node(0).metrics().get("zone_sent_bytes_" + zone))
                                .isBetween(bytes * 9 / 10, bytes));
    }

    @Test
    void aRoundTripIsEstimatedBetweenNodesThatCannotExchangeAPacket() {
        cluster.disconnect(1, 2);
        cluster.link(Link.LAN.latency(new Latency.Matrix(new long[][] {
            {10_000_000, 10_000_000, 10_000_000},
            {10_000_000, 10_000_000, 10_000_000},
            {10_000_000, 10_000_000, 10_000_000}
        })));
        cluster.runFor(ofSeconds(60));
        assertThat(cluster.await(cluster.node(0).rtt("node-1", "node-2"))).isBetween(ofMillis(10), ofMillis(40));
    }
}
