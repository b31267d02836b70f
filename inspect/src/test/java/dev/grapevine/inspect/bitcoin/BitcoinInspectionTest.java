package dev.grapevine.inspect.bitcoin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bitcoin.BitcoinCommand;
import dev.grapevine.bitcoin.BitcoinPeer;
import dev.grapevine.bitcoin.Hash;
import dev.grapevine.bitcoin.Network;
import dev.grapevine.bitcoin.NetworkReport;
import dev.grapevine.bitcoin.NetworkReport.Tip;
import dev.grapevine.bitcoin.PeerAddress;
import dev.grapevine.bitcoin.Propagation;
import dev.grapevine.core.Address;
import dev.grapevine.inspect.ClusterHealth;
import dev.grapevine.inspect.InspectionSnapshot.MemberInfo;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests whom the Bitcoin inspector connects to, and what it concludes, in cases that need the main network. */
class BitcoinInspectionTest {
    private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");
    private static final Address OWN = address("10.0.0.5");

    private final List<Address> connections = new ArrayList<>();

    private static Address address(String text) {
        return Objects.requireNonNull(Address.parse(text, 8333));
    }

    private static List<Address> publicNodes(int from, int to) {
        return IntStream.range(from, to)
                .mapToObj(i -> Address.ipv4(0x0B00_0001 + i, 8333))
                .toList();
    }

    private static List<PeerAddress> advertise(List<Address> addresses) {
        return addresses.stream().map(address -> PeerAddress.of(0, 9, address)).toList();
    }

    private static BitcoinPeer peer(Address address) {
        return new BitcoinPeer(
                address, false, "/Satoshi:29.0.0/", 70_016, 9, 0, List.of(), 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, "");
    }

    private BitcoinNodes nodes(Address contact) {
        return new BitcoinNodes(List.of(contact), Discovery.SAMPLE, command -> {
            if (command instanceof BitcoinCommand.Connect(Address address)) connections.add(address);
            if (command instanceof BitcoinCommand.Disconnect(Address address)) connections.remove(address);
        });
    }

    @Test
    void aPrivateContactLeadsToASampleOfPublicNodesWhoseFailuresAreReplaced() {
        BitcoinNodes nodes = nodes(OWN);
        nodes.onAddresses(OWN, advertise(publicNodes(0, 5_000)));
        for (int i = 0; i < 100; i++) nodes.dialNext(i);
        assertThat(connections).hasSize(9);
        connections.stream().limit(8).forEach(address -> nodes.onConnected(peer(address)));
        nodes.onFailed(connections.get(8), "timed out");
        nodes.onFailed(connections.get(7), "closed by the peer");
        nodes.onFailed(OWN, "connection refused");
        for (int i = 0; i < 100; i++) nodes.dialNext(i);
        assertThat(connections).hasSize(9).contains(OWN);
        assertThat(nodes.members()).hasSize(7);
        assertThat(nodes.required()).containsExactly(OWN);
        assertThat(nodes.notes())
                .containsExactly("Other advertised addresses: 5000, of which 1 did not respond, 1 disconnected and"
                        + " 4990 were not tried; --map visits all.");
    }

    @Test
    void privateAddressesThatNeverRespondedCountOnlyIfTheyAreHalfOfAll() {
        BitcoinNodes nodes = nodes(OWN);
        nodes.onAddresses(OWN, advertise(List.of(address("10.0.0.6"), address("10.0.0.7"))));
        assertThat(nodes.required()).hasSize(3);
        nodes.onConnected(peer(address("10.0.0.6")));
        assertThat(nodes.required()).containsExactly(OWN, address("10.0.0.6"));
    }

    @Test
    void saysWhichAddressesItSkipped() {
        Address contact = address("11.0.0.1");
        BitcoinNodes nodes = nodes(contact);
        List<PeerAddress> advertised =
                new ArrayList<>(advertise(List.of(OWN, address("127.0.0.1"), address("11.0.0.2:25"))));
        advertised.add(new PeerAddress(0, 9, 4, "00".repeat(32), 8333));
        nodes.onAddresses(contact, advertised);
        nodes.onAddresses(contact, advertised);
        nodes.dialNext(0);
        assertThat(connections).containsExactly(contact);
        assertThat(nodes.notes().getFirst())
                .isEqualTo(
                        "Advertised addresses skipped: 1 on Tor, I2P or another overlay network; 1 on the loopback"
                                + " interface of another host; 1 private but advertised by a public node; 1 with a port below 1024.");
    }

    private static Tip tip(int height, int commonHeight, Duration age, List<Address> peers) {
        return new Tip(
                new Hash(height, commonHeight, 0, 0),
                height,
                NOW.minus(age).getEpochSecond(),
                commonHeight,
                age.isZero(),
                peers);
    }

    private static String health(List<Address> required, List<Address> responding, Tip... tips) {
        ClusterHealth health = diagnose(required, responding, tips);
        return health.status() + ": " + health.summary();
    }

    private static ClusterHealth diagnose(List<Address> required, List<Address> responding, Tip... tips) {
        List<BitcoinPeer> peers =
                responding.stream().map(BitcoinInspectionTest::peer).toList();
        NetworkReport report =
                new NetworkReport(peers, List.of(), List.of(tips), false, List.of(), List.of(), null, null, null);
        return new BitcoinHealth(Network.MAIN, report, required, NOW).health();
    }

    @Test
    void eachConditionNeedsItsOwnEvidence() {
        List<Address> all = publicNodes(0, 3);
        List<Address> two = publicNodes(0, 2);
        assertThat(diagnose(all, two, tip(9, 9, Duration.ofMinutes(5), publicNodes(0, 1)))
                        .conditions())
                .extracting(condition -> condition.name() + " " + condition.result())
                .containsExactly("nodes violated", "agreement not observed", "progress verified");
        assertThat(health(all, all, tip(9, 9, Duration.ofHours(-3), all)))
                .startsWith("unknown: the tip is from the future");
    }

    @Test
    void healthNeedsARecentTip() {
        List<Address> all = publicNodes(0, 3);
        assertThat(health(all, all, tip(9, 9, Duration.ofMinutes(40), all)))
                .isEqualTo("healthy: all 3 nodes agree on block 9, 40 min old");
        assertThat(health(all, all, tip(9, 9, Duration.ofHours(4), all)))
                .startsWith("degraded: the tip is stale, 4 h old");
        assertThat(health(all, all, tip(9, 9, Duration.ofDays(3), all)))
                .startsWith("down: the tip is stale, 3 days old");
        List<Address> one = all.subList(0, 1);
        assertThat(health(one, one, tip(9, 9, Duration.ofDays(3), one)))
                .startsWith("degraded: the tip is stale")
                .contains("only one node");
        assertThat(health(all, all)).isEqualTo("unknown: the tip of 3 of 3 nodes is not known");
        assertThat(health(all, List.of())).startsWith("unknown: no node responds");
    }

    @Test
    void aStragglerCountsOnlyIfItIsRequiredOrOneOfMany() {
        List<Address> all = publicNodes(0, 9);
        Duration age = Duration.ofMinutes(5);
        Tip best = tip(9, 9, age, publicNodes(1, 9));
        Tip straggler = tip(8, 8, age, publicNodes(0, 1));
        assertThat(health(List.of(), all, best, straggler)).isEqualTo("healthy: 8 of 9 nodes have block 9, 5 min old");
        assertThat(health(publicNodes(0, 1), all, best, straggler)).isEqualTo("degraded: 1 of 9 nodes is behind");
        assertThat(health(all, all, tip(9, 9, Duration.ZERO, publicNodes(1, 9)), straggler))
                .isEqualTo("healthy: 8 of 9 nodes have block 9, 0 min old and still spreading");
        assertThat(health(List.of(), all, tip(9, 9, age, publicNodes(3, 9)), tip(9, 7, age, publicNodes(0, 3))))
                .isEqualTo("degraded: the chain is split, with 3 of 9 nodes on another branch");
    }

    @Test
    void theClientsOfFiveThousandNodesFitInOneLine() {
        List<MemberInfo> members = publicNodes(0, 5_000).stream()
                .map(address -> new MemberInfo(
                        address.toString(),
                        address.toString(),
                        "alive",
                        Map.of("agent", "/Satoshi:" + address.low() % 10 + ".0(" + address + ")/")))
                .toList();
        List<String> summary = UserAgents.summary(members);
        assertThat(summary)
                .singleElement()
                .asString()
                .startsWith("Clients: Satoshi 0.0 (500), ")
                .endsWith("others (2000).");
    }

    @Test
    void anEventNamesItsKindOfIdAndKeepsItsTimeWhenTheNodeReadsItsClockAgain() {
        BitcoinAnnouncements announcements = new BitcoinAnnouncements();
        List<Propagation.Observation> seen = List.of(new Propagation.Observation(OWN, Propagation.Form.INV, 0));
        var first = announcements.toEvent(new Propagation(Hash.ZERO, false, false, 0, 1, seen, 0, null, List.of(), ""));
        var again = announcements.toEvent(new Propagation(Hash.ZERO, false, true, 0, 2, seen, 0, null, List.of(), ""));
        assertThat(first.message()).startsWith("txid ");
        assertThat(again.message()).startsWith("wtxid ");
        assertThat(again.time()).isEqualTo(first.time());
    }
}
