package dev.grapevine.cli.inspect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import dev.grapevine.agent.http.ClusterEvent;
import dev.grapevine.agent.http.MemberView;
import dev.grapevine.cli.inspect.InspectionSnapshot.MemberInfo;
import dev.grapevine.cli.inspect.RedisTap.Line;
import dev.grapevine.core.Address;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.RedisClusterClient;

/** Looks into clusters of real Redis servers, from outside and from inside. */
@Timeout(120)
class RedisTapTest {
    @AutoClose
    private final RedisLab lab = new RedisLab();

    private final RedisTap tap = new RedisTap(
            DefaultJedisClientConfig.builder().autoNegotiateProtocol(false).build());

    RedisTapTest() throws IOException {}

    private InspectionSnapshot await(Jedis node, Predicate<InspectionSnapshot> wanted) throws Exception {
        while (true) {
            InspectionSnapshot view = tap.look(RedisLab.at(node));
            if (wanted.test(view)) return view;
            Thread.sleep(50);
        }
    }

    @Test
    void seesSlotsFailuresAndWhoBelievesThem() throws Exception {
        Jedis lone = lab.start();
        assertThat(tap.look(RedisLab.at(lone)).warnings()).containsExactly("16384 of 16384 slots have no owner.");
        List<Jedis> masters = lab.cluster();
        Jedis a = masters.get(0);
        Jedis b = masters.get(1);
        InspectionSnapshot whole = await(
                masters.get(2),
                view -> view.members().size() == 3 && view.warnings().isEmpty());
        assertThat(whole.members()).extracting(MemberInfo::status).containsOnly("alive");
        assertThat(whole.members()).anySatisfy(each -> assertThat(each.tags()).containsEntry("slots", "5000-9999"));

        String gone = RedisLab.at(b).toString();
        a.clusterSetSlotMigrating(93, b.clusterMyId());
        assertThat(tap.look(RedisLab.at(b)).warnings())
                .containsExactly(RedisLab.at(a) + " is moving slots to " + gone + ": 93.");
        a.clusterSetSlotStable(93);

        b.aclSetUser("default", "-cluster|forget");
        assertThatThrownBy(() -> new RedisInsider(tap, RedisLab.at(a), Address.loopback(0), each -> {}))
                .hasMessageContainingAll(gone, "CLUSTER FORGET");
        assertThat(a.clusterNodes().lines()).as("it has not joined").hasSize(3);

        lab.kill(b);
        InspectionSnapshot broken = await(
                a,
                view -> view.warnings().contains("Nobody serves the slots 5000-9999 of " + gone + ", which has failed.")
                        && view.views().stream()
                                .filter(each -> each.error().isEmpty())
                                .allMatch(each -> each.suspicions().equals(Map.of(gone, "failed"))));
        assertThat(broken.views())
                .filteredOn(each -> !each.error().isEmpty())
                .flatExtracting(MemberView::members)
                .containsExactly(gone);
        assertThatThrownBy(() -> tap.look(RedisLab.at(b))).hasMessageContaining(gone);
    }

    @Test
    void anObserverTellsAFailoverStepByStepAndLeavesNoTrace() throws Exception {
        List<Jedis> masters = lab.cluster();
        Jedis a = masters.get(0);
        Jedis b = masters.get(1);
        Jedis second = lab.replicate(b);
        String gone = RedisLab.at(second).toString();
        String heir = RedisLab.at(b).toString();
        List<String> complaints = new ArrayList<>();
        try (RedisInsider insider = new RedisInsider(tap, RedisLab.at(a), Address.loopback(0), complaints::add)) {
            RedisLab.await(() -> insider.snapshot().members().size() == 5);
            RedisLab.await(() -> insider.snapshot().warnings().isEmpty());
            for (Jedis each : List.of(a, b, second))
                RedisLab.await(() -> each.clusterInfo().contains("known_nodes:5"));
            // Clients that know only the observer find the owners of their keys.
            try (RedisClusterClient client = RedisClusterClient.create(insider.clientPort())) {
                client.set("foo", "bar");
                assertThat(client.get("foo")).isEqualTo("bar");
            }

            // An operator lets the replica take over, and then that one fails.
            second.clusterFailover();
            RedisLab.await(() -> of(insider, "promoted") != null);
            assertThat(of(insider, "promoted").subject()).isEqualTo(gone);
            assertThat(String.join("\n", of(insider, "promoted").evidence()))
                    .contains("asks for votes to replace " + heir);
            RedisLab.await(() -> b.info("replication").contains("master_link_status:up"));

            lab.kill(second);
            RedisLab.await(() -> of(insider, "promoted").subject().equals(heir));
            assertThat(insider.snapshot().events())
                    .filteredOn(each -> List.of(gone, heir).contains(each.subject()))
                    .extracting(ClusterEvent::kind)
                    .containsSubsequence("suspected", "failed", "votes-asked", "slots-taken", "promoted");
            assertThat(of(insider, "promoted").subject()).isEqualTo(heir);
            assertThat(String.join("\n", of(insider, "promoted").evidence()))
                    .containsSubsequence("suspects " + gone, "given up " + gone, "asks for votes to replace " + gone);
            RedisLab.await(() -> insider.snapshot().warnings().stream().noneMatch(each -> each.contains("slots")));
        }
        for (Jedis each : List.of(a, masters.get(2), b))
            assertThat(each.clusterNodes().lines()).hasSize(4);
        assertThat(complaints).singleElement().asString().contains(gone, "CLUSTER FORGET");
    }

    private static ClusterEvent of(RedisInsider insider, String kind) {
        return insider.snapshot().events().stream()
                .filter(each -> each.kind().equals(kind))
                .reduce((before, last) -> last)
                .orElse(null);
    }

    @Test
    @SuppressWarnings("deprecation") // as in the command
    void anObserverJoinsOverTls(@TempDir Path folder) throws Exception {
        assumeThat(System.getProperty("redis.server"))
                .as("the servers of scripts/redis-versions are built without TLS")
                .isNull();
        TestKeys keys = TestKeys.in(folder);
        Path key = pem(
                folder,
                "PRIVATE KEY",
                keys.store().getKey("a", TestKeys.PASSWORD.toCharArray()).getEncoded());
        Path certificate =
                pem(folder, "CERTIFICATE", keys.store().getCertificate("a").getEncoded());
        int port;
        try (ServerSocket free = new ServerSocket(0)) {
            port = free.getLocalPort();
        }
        Jedis server = lab.start(
                "--tls-port",
                "" + port,
                "--tls-cluster",
                "yes",
                "--tls-key-file",
                "" + key,
                "--tls-cert-file",
                "" + certificate,
                "--tls-ca-cert-file",
                "" + certificate);
        server.clusterAddSlotsRange(0, 16_383);
        SSLContext before = SSLContext.getDefault();
        SSLContext.setDefault(keys.context()); // as if Java had been started with these keys
        try {
            RedisTap encrypted = new RedisTap(DefaultJedisClientConfig.builder()
                    .autoNegotiateProtocol(false)
                    .ssl(true)
                    .build());
            joinAndLeave(encrypted, server, new HostAndPort("127.0.0.1", port), Address.loopback(0));
        } finally {
            SSLContext.setDefault(before);
        }
    }

    @Test
    void anObserverJoinsOverIpv6() throws Exception {
        Jedis server = lab.start("--bind", "127.0.0.1", "::1");
        server.clusterAddSlotsRange(0, 16_383);
        HostAndPort at = HostAndPort.from("[::1]:" + RedisLab.at(server).getPort());
        joinAndLeave(tap, server, at, Address.ipv4(0, 0));
        assertThat(tap.look(at).members()).extracting(MemberInfo::name).containsExactly(at.toString());

        Line lost = new Line("id", ":0", 0, List.of("master", "noaddr"), "-", 1, List.of());
        assertThat(RedisTap.names(at, List.of(lost))).containsExactly(Map.entry("id", "id"));
    }

    @Test
    void anObserverNeverLogsInAtANodeThatTheClusterDoesNotList() throws Exception {
        Jedis member = lab.start();
        Jedis stranger = lab.start();
        List<String> complaints = new CopyOnWriteArrayList<>();
        String name = RedisLab.at(stranger).toString();
        try (RedisInsider insider = new RedisInsider(tap, RedisLab.at(member), Address.loopback(0), complaints::add)) {
            try (Jedis observer = new Jedis(insider.clientPort())) {
                observer.clusterMeet("127.0.0.1", RedisLab.at(stranger).getPort());
            }
            while (insider.snapshot().members().stream()
                    .noneMatch(each -> each.name().equals(name) && each.status().equals("alive"))) Thread.sleep(50);
            stranger.configResetStat();
        }
        assertThat(stranger.info("stats")).contains("total_connections_received:0");
        assertThat(complaints).singleElement().asString().contains(name, "CLUSTER FORGET");
        assertThat(member.clusterNodes().lines()).hasSize(1);
    }

    private static void joinAndLeave(RedisTap tap, Jedis server, HostAndPort at, Address own) throws Exception {
        List<String> complaints = new ArrayList<>();
        try (RedisInsider insider = new RedisInsider(tap, at, own, complaints::add)) {
            assertThat(insider.snapshot().members()).hasSize(2);
            assertThat(server.clusterNodes().lines())
                    .hasSize(2)
                    .allMatch(each -> each.contains("master") && each.contains(" connected"));
        }
        assertThat(server.clusterNodes().lines()).hasSize(1);
        assertThat(complaints).isEmpty();
    }

    private static Path pem(Path folder, String kind, byte[] content) throws IOException {
        return Files.writeString(
                folder.resolve(kind.replace(' ', '-')),
                "-----BEGIN " + kind + "-----\n" + Base64.getMimeEncoder().encodeToString(content) + "\n-----END "
                        + kind + "-----\n");
    }
}
