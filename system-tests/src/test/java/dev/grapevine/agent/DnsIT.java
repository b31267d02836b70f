package dev.grapevine.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.OPTRecord;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.SOARecord;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

@Timeout(120)
class DnsIT {
    private static final String WEB = "web.service.consul.";

    @RegisterExtension
    final TestAgents agents = new TestAgents();

    private static Map<String, Object> service(String name, String address) {
        return Map.of("Name", name, "ID", name + address, "Address", address, "Port", 80);
    }

    private static Map<String, Object> web(String address) {
        return Map.of("services", List.of(service("web", address)));
    }

    private static List<String> data(Message message) {
        return message.getSection(Section.ANSWER).stream()
                .map(Record::rdataToString)
                .toList();
    }

    private static List<String> lookUp(Agent agent, String name, int type) throws IOException {
        return data(TestAgents.dns(agent, name, type));
    }

    private static void awaitAddresses(Agent agent, String name, String... expected) {
        await().atMost(TestAgents.TIMEOUT)
                .untilAsserted(() -> assertThat(lookUp(agent, name, Type.A)).containsExactlyInAnyOrder(expected));
    }

    /** Asks over a connected socket, which like a resolver accepts a response only from the address that it asked. */
    private static Message askByUdp(InetAddress server, int port, int type, int payloadBytes) throws IOException {
        Message query = Message.newQuery(Record.newRecord(Name.fromString(WEB), type, DClass.IN));
        query.addRecord(new OPTRecord(payloadBytes, 0, 0), Section.ADDITIONAL);
        try (DatagramSocket socket =
                new DatagramSocket(0, InetAddress.getByName(server.getAddress().length == 4 ? "127.0.0.1" : "::1"))) {
            socket.connect(server, port);
            socket.setSoTimeout(10_000);
            socket.send(new DatagramPacket(query.toWire(), query.toWire().length));
            DatagramPacket packet = new DatagramPacket(new byte[payloadBytes], payloadBytes);
            socket.receive(packet);
            return new Message(packet.getData());
        }
    }

    private Agent startWithInstances(int count) {
        List<Map<String, Object>> services = IntStream.range(0, count)
                .mapToObj(i -> service("web", "10.1." + i / 250 + "." + (1 + i % 250)))
                .toList();
        Agent agent = agents.startReady("a", Map.of("services", services));
        await().atMost(TestAgents.TIMEOUT)
                .until(() -> lookUp(agent, WEB, Type.SRV).size() == count);
        return agent;
    }

    @Test
    void anAnswerFillsTheSizeThatTheClientOffers() throws Exception {
        Message answer = askByUdp(
                InetAddress.getLoopbackAddress(), TestAgents.dnsPort(startWithInstances(100)), Type.SRV, 8_192);
        assertThat(answer.getHeader().getFlag(Flags.TC)).isFalse();
        assertThat(answer.getSection(Section.ANSWER)).hasSize(100);
        assertThat(answer.getSection(Section.ADDITIONAL))
                .filteredOn(record -> record.getType() == Type.A)
                .hasSize(100);
    }

    @Test
    void aTruncatedAnswerHasTheSameInstancesEachTimeAndTcpHasAll() throws Exception {
        Agent agent = startWithInstances(300);
        Set<Set<String>> subsets = new HashSet<>();
        Set<List<String>> orders = new HashSet<>();
        for (int i = 0; i < 10; i++) {
            Message answer = askByUdp(InetAddress.getLoopbackAddress(), TestAgents.dnsPort(agent), Type.SRV, 1_232);
            assertThat(answer.getHeader().getFlag(Flags.TC)).isTrue();
            subsets.add(Set.copyOf(data(answer)));
            orders.add(data(answer));
        }
        assertThat(subsets).hasSize(1);
        assertThat(orders).hasSizeGreaterThan(1);
    }

    @Test
    void aWildcardServerRespondsFromTheAddressThatWasAsked() throws Exception {
        List<InetAddress> others = NetworkInterface.networkInterfaces()
                .flatMap(NetworkInterface::inetAddresses)
                .filter(address -> !address.isLoopbackAddress() && address.getAddress().length == 4)
                .toList();
        assumeFalse(others.isEmpty(), "this host has no address besides loopback");
        Agent agent = agents.startReady(
                "a", Map.of("dns.address", "0.0.0.0:0", "services", List.of(service("web", "10.0.0.1"))));
        awaitAddresses(agent, WEB, "10.0.0.1");
        assertThat(data(askByUdp(others.getFirst(), TestAgents.dnsPort(agent), Type.A, 512)))
                .containsExactly("10.0.0.1");
    }

    @Test
    void hostNamesDoNotHideAddressesAndAreResolvedInsideTheZone() throws Exception {
        Agent agent = agents.startReady(
                "a",
                Map.of(
                        "services",
                        List.of(
                                service("web", "db.example.org"),
                                service("web", "10.0.0.1"),
                                service("alias", "web.service.consul"),
                                service("ping", "pong.service.consul"),
                                service("pong", "ping.service.consul"))));
        awaitAddresses(agent, "alias.service.consul.", WEB, "10.0.0.1");
        for (int i = 0; i < 20; i++) assertThat(lookUp(agent, WEB, Type.A)).containsExactly("10.0.0.1");
        assertThat(lookUp(agent, WEB, Type.AAAA)).isEmpty();
        assertThat(lookUp(agent, WEB, Type.SRV)).contains("1 1 80 db.example.org.");
        assertThat(lookUp(agent, "ping.service.consul.", Type.A)).as("a loop").hasSizeLessThan(5);
    }

    @Test
    void addressesResolveToHostsAndServices() throws Exception {
        Agent agent = agents.startReady(
                "a", Map.of("services", List.of(service("web", "10.0.0.7"), service("six", "2001:db8::1"))));
        awaitAddresses(agent, WEB, "10.0.0.7");
        assertThat(lookUp(agent, "1.0.0.127.in-addr.arpa.", Type.PTR)).containsExactly("a.node.dc1.consul.");
        assertThat(lookUp(agent, "7.0.0.10.in-addr.arpa.", Type.PTR)).containsExactly(WEB);
        await().untilAsserted(() -> assertThat(
                        lookUp(agent, "1" + ".0".repeat(23) + ".8.b.d.0.1.0.0.2.ip6.arpa.", Type.PTR))
                .containsExactly("six.service.consul."));
        assertThat(TestAgents.dns(agent, "8.0.0.10.in-addr.arpa.", Type.PTR).getRcode())
                .isEqualTo(Rcode.NXDOMAIN);
    }

    @Test
    void negativeAnswersAreCachedAsLongAsOthers() throws Exception {
        Message answer = TestAgents.dns(agents.startReady("a", Map.of("dns.ttl", 7)), WEB, Type.A);
        SOARecord soa = (SOARecord) answer.getSection(Section.AUTHORITY).getFirst();
        assertThat(List.of(soa.getTTL(), soa.getMinimum())).containsOnly(7L);
    }

    @Test
    void theOwnZoneIsPreferredWhileItHasAnInstance() throws Exception {
        Agent a =
                agents.startReady("a", Map.of("tags.zone", "east", "dns.prefer-zone", true, "dns.only-passing", true));
        Agent b = agents.startReady("b", Map.of("tags.zone", "west", "services", List.of(service("web", "10.0.2.1"))));
        agents.put(
                a,
                "/v1/agent/service/register",
                "{'Name': 'web', 'Address': '10.0.1.1', 'Check': {'TTL': '1h', 'Status': 'passing'}}");
        awaitAddresses(b, WEB, "10.0.1.1", "10.0.2.1");
        agents.awaitBody(a, "/v1/health/service/web", "10.0.2.1");
        awaitAddresses(a, WEB, "10.0.1.1");

        agents.put(a, "/v1/agent/check/warn/service:web", "");
        awaitAddresses(a, WEB, "10.0.2.1");
    }

    @Test
    void anAgentThatKeepsHealthDropsAFailedHostButNoneWhileItIsCutOff() throws Exception {
        Agent a = agents.startReady(
                "a", Map.of("keep-health-when-isolated", true, "services", List.of(service("web", "10.0.0.1"))));
        Agent b = agents.startReady("b", web("10.0.0.2"));
        Agent c = agents.startReady("c", web("10.0.0.3"));
        Agent d = agents.startReady("d", web("10.0.0.4"));
        awaitAddresses(a, WEB, "10.0.0.1", "10.0.0.2", "10.0.0.3", "10.0.0.4");
        d.node().kill();
        awaitAddresses(a, WEB, "10.0.0.1", "10.0.0.2", "10.0.0.3");
        agents.awaitBody(a, "/v1/health/state/critical", "\"d\""); // DNS drops it earlier, as a suspect

        b.node().kill();
        c.node().kill();
        await().atMost(TestAgents.TIMEOUT)
                .pollInterval(Duration.ofMillis(20))
                .during(Duration.ofSeconds(1))
                .until(() -> {
                    if (lookUp(a, WEB, Type.A).size() != 3
                            || lookUp(a, "b.node.consul.", Type.A).isEmpty())
                        throw new IllegalStateException("an instance was dropped; the members are "
                                + a.node().members());
                    return a.node().liveMembers() == 1;
                });
        assertThat(agents.get(a, "/v1/health/state/critical").body())
                .contains("\"d\"")
                .doesNotContain("\"b\"");
    }
}
