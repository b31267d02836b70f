package dev.grapevine.system.networks;

import static dev.grapevine.system.networks.RealCluster.FIRST;
import static dev.grapevine.system.networks.RealCluster.HOSTS;
import static dev.grapevine.system.networks.RealCluster.LAST;
import static dev.grapevine.system.networks.RealCluster.OUTSIDE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.system.Conditions;
import dev.grapevine.system.TestNetwork;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;
import org.junit.jupiter.api.io.TempDir;

/**
 * The cases of {@code docs/how-to/networking.md} on a real kernel, with network namespaces, nftables and HAProxy. On each,
 * every feature works within ten seconds, and {@code grapevine doctor} names what is degraded.
 */
@Tag("alone")
@Timeout(180)
class NetworksIT {
    private static final String INPUT = "filter hook input priority 0";
    private static final String PEERS = "peers: peers-degraded";
    private static final List<Integer> ALL_HOSTS = List.of(1, 2, 3, 4, OUTSIDE);

    private TestNetwork network;
    private RealCluster cluster;

    @RegisterExtension
    final TestExecutionExceptionHandler printLogs = (context, failure) -> {
        System.out.println(cluster.logs());
        throw failure;
    };

    @BeforeEach
    void createNetwork() {
        network = new TestNetwork();
        cluster = new RealCluster(network);
    }

    @AfterEach
    void removeNetwork() throws IOException {
        if (network == null) return;
        cluster.close();
        network.close();
    }

    @Test
    void udpDroppedAtOneMember() throws Exception {
        network.addChain(LAST, INPUT, "meta l4proto udp drop");
        startAndUseEveryFeature();
        assertThat(Doctor.problems(cluster, LAST)).contains("udp: udp-blocked");
        assertThat(Doctor.problems(cluster, FIRST)).containsExactly(PEERS, "orders-4: udp-blocked");
    }

    @Test
    @Tag("long")
    void tcpRejected() throws Exception {
        for (int host : HOSTS) network.addChain(host, INPUT, "tcp dport 7946 reject with tcp reset");
        startAndUseEveryFeature();
        assertThat(Doctor.problems(cluster, FIRST)).contains("tcp: tcp-blocked", "orders-4: tcp-blocked");
    }

    @Test
    @Tag("long")
    void tcpDropped() throws Exception {
        for (int host : HOSTS) network.addChain(host, INPUT, "tcp dport 7946 drop");
        startAndUseEveryFeature();
        assertThat(Doctor.problems(cluster, FIRST)).contains("tcp: tcp-blocked", "orders-4: tcp-blocked");
    }

    @Test
    @Tag("long")
    void theLargestMessagesCrossSlowLinks() throws Exception {
        for (int host : HOSTS) network.limitRate(host, "10mbit");
        cluster.start();
        cluster.assertAllAnswer("sync", "ready");

        assertThat(cluster.member(FIRST).ask("publish 2 1048576")).isEqualTo("delivered");

        Conditions.within(MemberMain.LIMIT).untilAsserted(() -> cluster.assertAllAnswer("received", 2));
        cluster.assertAllAnswer("failed", List.of());
    }

    @Test
    @Tag("long")
    void largeValuesCrossSlowLinks() throws Exception {
        for (int host : HOSTS) network.limitRate(host, "8mbit");
        cluster.start();
        cluster.assertAllAnswer("sync", "ready");

        cluster.member(FIRST).ask("put 2 1048576");

        Conditions.within(MemberMain.LIMIT).untilAsserted(() -> cluster.assertAllAnswer("keys", 2));
        cluster.assertAllAnswer("failed", List.of());
    }

    @Test
    void mtuOf1280() throws Exception {
        dropFragmentsAbove(1_280);
        startAndUseEveryFeature();
        assertThat(Doctor.problems(cluster, FIRST)).contains("mtu: reduced-mtu", "orders-4: reduced-mtu");
    }

    @Test
    @Tag("long")
    void mtuOf1400() throws Exception {
        dropFragmentsAbove(1_400);
        startAndUseEveryFeature();
        assertThat(Doctor.problems(cluster, FIRST)).contains("mtu: reduced-mtu", "orders-4: reduced-mtu");
    }

    @Test
    @Tag("long")
    void sidecars(@TempDir Path folder) throws Exception {
        for (int host : HOSTS) cluster.addSidecar(host, folder);
        startAndUseEveryFeature();
        assertThat(Doctor.problems(cluster, FIRST)).isEmpty();
    }

    @Test
    @Tag("long")
    void sidecarsAndTcpOnly(@TempDir Path folder) throws Exception {
        for (int host : HOSTS) {
            cluster.addSidecar(host, folder);
            network.addChain(host, INPUT, "meta l4proto udp drop");
        }
        cluster.options(host -> List.of("-Dtransport=TCP"));
        startAndUseEveryFeature();
        assertThat(Doctor.problems(cluster, FIRST)).isEmpty();
    }

    /** As with {@code docker run -p 17946:7946}: only the published port is open, and packets leave from another. */
    @Test
    @Tag("long")
    void portMapping() throws Exception {
        for (int host : HOSTS) {
            network.addChain(
                    host,
                    "nat hook prerouting priority -100",
                    "meta l4proto { tcp, udp } th dport 17946 redirect to :7946");
            network.addChain(
                    host,
                    INPUT,
                    "ct status dnat accept",
                    "ct state established accept",
                    "meta l4proto { tcp, udp } th dport 7946 drop");
        }
        cluster.addresses(host -> network.address(host) + ":17946");
        cluster.options(host -> List.of("-Dadvertise=" + cluster.address(host)));
        startAndUseEveryFeature();
        assertThat(Doctor.problems(cluster, FIRST)).isEmpty();
    }

    @Test
    @Tag("long")
    void aDeadMembersAddressGoesToAnotherApplication() throws Exception {
        startAndUseEveryFeature();
        MemberProcess billing = cluster.launch(5, "billing-1", cluster.address(5));
        assertThat(billing.ask("put 1 10")).isEqualTo("replicated");

        cluster.kill(LAST);
        MemberProcess successor = cluster.launch(LAST, "billing-2", cluster.address(5));
        assertThat(successor.ask("sync")).isEqualTo("ready");
        assertThat(successor.ask("publish 1 10")).isEqualTo("delivered");
        assertThat(cluster.member(FIRST).ask("put 1 10")).isEqualTo("replicated");

        Conditions.within(Duration.ofSeconds(30)).during(Duration.ofSeconds(15)).untilAsserted(() -> {
            cluster.assertAllAnswer("known", List.of("orders-1", "orders-2", "orders-3", "orders-4"));
            cluster.assertAllAnswer("keys", 403);
            assertThat(successor.ask("known")).isEqualTo("[billing-1, billing-2]");
            assertThat(successor.ask("keys")).isEqualTo("1");
        });
        assertThat(Doctor.problems(cluster, FIRST)).containsExactly(PEERS, "orders-4: member-failed");
    }

    @Test
    void ipv6OnlyAndAPairThatCannotReachEachOther() throws Exception {
        replaceAddresses(host -> "2001:db8::" + host + "/64 nodad");
        cluster.addresses(host -> "[2001:db8::" + host + "]:7946");
        network.addChain(FIRST, INPUT, "ip6 saddr 2001:db8::" + LAST + " drop");
        network.addChain(LAST, INPUT, "ip6 saddr 2001:db8::" + FIRST + " drop");
        startAndUseEveryFeature();
        assertThat(Doctor.problems(cluster, FIRST)).containsExactly(PEERS, "orders-4: unreachable");
    }

    @Test
    @Tag("long")
    void ipv6OnlyWithAnAdvertisedInterface() throws Exception {
        replaceAddresses(host -> "2001:db8::" + host + "/64 nodad");
        cluster.addresses(host -> "[2001:db8::" + host + "]:7946");
        cluster.options(host -> List.of("-Dadvertise=eth0"));
        startAndUseEveryFeature();
        assertThat(Doctor.problems(cluster, FIRST)).isEmpty();
    }

    @Test
    @Tag("long")
    void addressesOutsideThePrivateRanges() throws Exception {
        replaceAddresses(host -> "198.51.100." + host + "/24");
        cluster.addresses(host -> "198.51.100." + host + ":7946");
        startAndUseEveryFeature();
        assertThat(Doctor.problems(cluster, FIRST)).isEmpty();
    }

    @Test
    @Tag("long")
    void oneMemberWithIpv6OnlyAmongDualStackMembers() throws Exception {
        network.configure(LAST, "-4 addr flush dev eth0");
        cluster.addresses(host -> host == FIRST || host == LAST
                ? "[" + network.address6(host) + "]:7946"
                : network.address(host) + ":7946");
        startAndUseEveryFeature();
        assertThat(Doctor.problems(cluster, FIRST)).isEmpty();
    }

    @Test
    @Tag("long")
    void aPairThatCannotReachEachOther() throws Exception {
        for (int host : HOSTS) network.configure(host, "-6 addr flush dev eth0");
        network.cut(List.of(FIRST), List.of(LAST));
        startAndUseEveryFeature();
        assertThat(Doctor.problems(cluster, FIRST)).containsExactly(PEERS, "orders-4: unreachable");
    }

    @Test
    @Tag("long")
    void advertisedNamesThatDoNotResolveYet() throws Exception {
        for (int host : HOSTS) network.writeEtcFile(host, "hosts", "127.0.0.1 localhost\n");
        cluster.options(host -> List.of("-Dadvertise=orders-" + host + ".example"));
        cluster.start();
        for (int host : HOSTS)
            network.writeEtcFile(host, "hosts", network.address(host) + " orders-" + host + ".example\n");
        cluster.useEveryFeature();
        assertThat(Doctor.problems(cluster, FIRST)).isEmpty();
    }

    /** The name server is silent, so a lookup of the machine's own name would take longer than the start may. */
    @Test
    @Tag("long")
    void aMachineWhoseOwnNameDoesNotResolve() throws Exception {
        network.addChain(8, INPUT, "meta l4proto { tcp, udp } th dport 53 drop");
        for (int host : ALL_HOSTS)
            network.writeEtcFile(host, "resolv.conf", "nameserver " + network.address(8) + "\noptions timeout:15\n");
        cluster.launcher("unshare", "--uts", "sh", "-c", "hostname nowhere && exec \"$@\"", "sh");
        startAndUseEveryFeature();
        assertThat(Doctor.problems(cluster, FIRST)).isEmpty();
    }

    private void startAndUseEveryFeature() throws Exception {
        cluster.start();
        cluster.useEveryFeature();
    }

    private void dropFragmentsAbove(int mtu) throws IOException {
        for (int host : ALL_HOSTS) {
            network.configure(host, "link set eth0 mtu " + mtu);
            network.addChain( // before the kernel reassembles them, at priority -400
                    host,
                    "filter hook prerouting priority -450",
                    "ip frag-off & 0x3fff != 0 drop",
                    "exthdr frag exists drop");
        }
    }

    /** Leaves each host with only this address and its link-local one. */
    private void replaceAddresses(IntFunction<String> address) throws IOException {
        for (int host : ALL_HOSTS) {
            network.configure(host, "addr flush dev eth0 scope global");
            network.configure(host, "addr add dev eth0 " + address.apply(host));
        }
    }
}
