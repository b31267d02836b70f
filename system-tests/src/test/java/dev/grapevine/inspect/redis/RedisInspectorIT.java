package dev.grapevine.inspect.redis;

import static dev.grapevine.system.Conditions.within;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import dev.grapevine.agent.http.ClusterEvent;
import dev.grapevine.agent.http.MemberView;
import dev.grapevine.cli.output.Output;
import dev.grapevine.core.Address;
import dev.grapevine.inspect.ClusterHealth;
import dev.grapevine.inspect.InspectionSnapshot;
import dev.grapevine.inspect.InspectionSnapshot.MemberInfo;
import dev.grapevine.inspect.TestKeys;
import dev.grapevine.system.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.RedisClusterClient;

/** Inspects clusters of real Redis servers, both as a client and as an observer on the bus. */
@Timeout(120)
class RedisInspectorIT {
    @AutoClose
    private final RedisServers servers;

    RedisInspectorIT() throws Exception {
        servers = new RedisServers(executable());
    }

    /** Returns the server to test against. */
    String executable() throws Exception {
        return "redis-server";
    }

    private static RedisInspector inspector(Jedis contact) {
        return RedisServers.inspector(RedisServers.addressOf(contact));
    }

    private static InspectionSnapshot snapshot(RedisObserver observer) {
        return within(Duration.ofSeconds(90)).until(observer::snapshot, view -> true);
    }

    private InspectionSnapshot await(Jedis node, Predicate<InspectionSnapshot> condition) {
        return within(Duration.ofSeconds(90)).until(inspector(node)::snapshot, condition);
    }

    @Test
    void showsSlotsFailuresAndViews() throws Exception {
        Jedis lone = servers.start();
        assertThat(inspector(lone).snapshot().warnings()).containsExactly("16384 of 16384 slots have no owner.");
        List<Jedis> masters = servers.cluster();
        Jedis a = masters.get(0);
        Jedis b = masters.get(1);
        InspectionSnapshot healthy = await(
                masters.get(2),
                view -> view.members().size() == 3 && view.health().status() == ClusterHealth.Status.HEALTHY);
        assertThat(healthy.members()).extracting(MemberInfo::status).containsOnly("alive");
        assertThat(healthy.members()).anySatisfy(item -> assertThat(item.tags()).containsEntry("slots", "5000-9999"));

        assertThat(healthy.warnings()).isEmpty();
        assertThat(healthy.notes()).singleElement().asString().startsWith("No replica");

        String victim = RedisServers.addressOf(b).toString();
        a.clusterSetSlotMigrating(93, b.clusterMyId());
        assertThat(inspector(b).snapshot().health().summary()).contains("slot 93 is redirected", victim);
        a.clusterSetSlotStable(93);

        b.aclSetUser("default", "-cluster|forget");
        assertThatThrownBy(() -> new RedisObserver(inspector(a), Address.loopback(0), item -> {}))
                .hasMessageContainingAll(victim, "CLUSTER FORGET");
        assertThat(a.clusterNodes().lines()).as("it has not joined").hasSize(3);

        servers.kill(b);
        InspectionSnapshot broken = await(
                a,
                view -> view.warnings().contains("Uncovered: slots 5000-9999 of " + victim + ", which has failed.")
                        && view.views().stream()
                                .filter(item -> item.error().isEmpty())
                                .allMatch(item -> item.suspicions().equals(Map.of(victim, "failed"))));
        assertThat(broken.views())
                .filteredOn(item -> !item.error().isEmpty())
                .flatExtracting(MemberView::members)
                .containsExactly(victim);
        assertThatThrownBy(() -> inspector(b).snapshot()).hasMessageContaining(victim);
    }

    @Test
    void anObserverReportsEachFailoverStepAndLeavesNoTrace() throws Exception {
        List<Jedis> masters = servers.cluster();
        Jedis a = masters.get(0);
        Jedis b = masters.get(1);
        Jedis second = servers.replicate(b);
        String victim = RedisServers.addressOf(second).toString();
        String successor = RedisServers.addressOf(b).toString();
        List<String> warnings = new ArrayList<>();
        try (RedisObserver observer = new RedisObserver(inspector(a), Address.loopback(0), warnings::add)) {
            RedisServers.await(() -> snapshot(observer).members().size() == 5);
            RedisServers.await(() -> snapshot(observer).health().status() == ClusterHealth.Status.HEALTHY);
            for (Jedis item : List.of(a, b, second))
                RedisServers.await(() -> item.clusterInfo().contains("known_nodes:5"));
            try (RedisClusterClient client = RedisClusterClient.create(RedisServers.addressOf(a))) {
                client.set("foo", "bar");
                assertThat(client.get("foo")).isEqualTo("bar");
            }

            // A manual failover, followed by a crash of the new master.
            second.clusterFailover();
            RedisServers.await(() -> lastEvent(observer, "promoted") != null);
            assertThat(lastEvent(observer, "promoted").subject()).isEqualTo(victim);
            assertThat(String.join("\n", lastEvent(observer, "promoted").evidence()))
                    .contains("requests votes to replace " + successor);
            RedisServers.await(() -> b.info("replication").contains("master_link_status:up"));

            servers.kill(second);
            RedisServers.await(() -> lastEvent(observer, "promoted").subject().equals(successor));
            assertThat(snapshot(observer).events())
                    .filteredOn(item -> List.of(victim, successor).contains(item.subject()))
                    .extracting(ClusterEvent::kind)
                    .containsSubsequence("failed", "votes-requested", "slots-moved", "promoted");
            assertThat(lastEvent(observer, "promoted").subject()).isEqualTo(successor);
            String evidence = String.join("\n", lastEvent(observer, "promoted").evidence());
            assertThat(evidence)
                    .containsSubsequence(victim + " is marked as failed", "requests votes to replace " + victim);
            // Redis broadcasts FAIL, but only gossips PFAIL, which may therefore never reach the observer.
            if (snapshot(observer).events().stream()
                    .anyMatch(item ->
                            item.kind().equals("suspected") && item.subject().equals(victim)))
                assertThat(evidence).containsSubsequence("suspects " + victim, victim + " is marked as failed");
            RedisServers.await(() -> snapshot(observer).warnings().stream().noneMatch(item -> item.contains("slots")));
        }
        for (Jedis item : List.of(a, masters.get(2), b))
            assertThat(item.clusterNodes().lines()).hasSize(4);
        assertThat(warnings).singleElement().asString().contains(victim, "CLUSTER FORGET");
    }

    private static ClusterEvent lastEvent(RedisObserver observer, String kind) {
        return snapshot(observer).events().stream()
                .filter(item -> item.kind().equals(kind))
                .reduce((before, last) -> last)
                .orElse(null);
    }

    @Test
    void anObserverJoinsOverTls(@TempDir Path folder) throws Exception {

        TestKeys keys = TestKeys.in(folder);
        Path key = pem(
                folder,
                "PRIVATE KEY",
                keys.store().getKey("a", TestKeys.PASSWORD.toCharArray()).getEncoded());
        Path certificate =
                pem(folder, "CERTIFICATE", keys.store().getCertificate("a").getEncoded());
        int port = Ports.free();
        // Redis drops a bus link whose handshake exceeds the node timeout, as a cold JVM's TLS handshake does with the
        // 1 s of the other tests. This one is not about timeouts, so it uses Redis' default.
        Jedis server = servers.start(
                "--cluster-node-timeout",
                "15000",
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
        RedisInspector encrypted = new RedisInspector(
                new RedisClient(null, null, new RedisClient.Tls(keys.context(), false)),
                new RedisClient.Endpoint(new HostAndPort("127.0.0.1", port), List.of("127.0.0.1")));
        joinAndLeave(encrypted, server, Address.loopback(0));
    }

    @Test
    void anObserverJoinsOverIpv6() throws Exception {
        Jedis server = servers.start("--bind", "127.0.0.1", "::1");
        server.clusterAddSlotsRange(0, 16_383);
        HostAndPort address =
                HostAndPort.from("[::1]:" + RedisServers.addressOf(server).getPort());
        RedisInspector inspector = RedisServers.inspector(address);
        joinAndLeave(inspector, server, Address.ipv4(0, 0));
        assertThat(inspector.snapshot().members()).extracting(MemberInfo::name).containsExactly(address.toString());

        assertThat(RedisNodeLine.parse("id :0@0 master,noaddr - 0 0 1 disconnected", "[::1]")
                        .name())
                .isEqualTo("id");
    }

    @Test
    void anObserverNeverLogsInAtANodeThatTheClusterDoesNotList() throws Exception {
        Jedis member = servers.start();
        Jedis outsider = servers.start();
        List<String> warnings = new CopyOnWriteArrayList<>();
        try (RedisObserver observer = new RedisObserver(inspector(member), Address.loopback(0), warnings::add)) {
            int busPort =
                    RedisNodeLine.parse(observerLine(member, observer), "").busPort();
            outsider.sendCommand(Protocol.Command.CLUSTER, "MEET", "127.0.0.1", "1", "" + busPort);
            RedisServers.await(() -> outsider.clusterNodes().contains(observer.id()));
            outsider.configResetStat();
        }
        assertThat(outsider.info("stats")).contains("total_connections_received:0");
        assertThat(warnings).isEmpty();
        assertThat(member.clusterNodes().lines()).hasSize(1);
    }

    @Test
    void aServerRestartsWithAnObserverInItsTable() throws Exception {
        Jedis server = servers.start();
        server.clusterAddSlotsRange(0, 16_383);
        try (RedisObserver observer = new RedisObserver(inspector(server), Address.loopback(0), warning -> {})) {
            server.clusterSaveConfig();
            servers.restart(server);
            try (Jedis again = new Jedis(RedisServers.addressOf(server))) {
                RedisServers.await(() -> observerLine(again, observer).endsWith(" connected"));
                assertThat(RedisNodeLine.parse(observerLine(again, observer), "")
                                .isObserver())
                        .isTrue();
                assertThat(again.clusterShards())
                        .filteredOn(shard -> !shard.getSlots().isEmpty())
                        .hasSize(1);
            }
        }
    }

    private static String observerLine(Jedis server, RedisObserver observer) {
        return server.clusterNodes()
                .lines()
                .filter(line -> line.startsWith(observer.id()))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void joinNeedsConfirmationAndNoErrorRepeatsAPassword() {
        assertThat(RedisServers.inspect("redis://user:secret@127.0.0.1:1").text())
                .contains("HOST:PORT")
                .doesNotContain("secret");
        assumeFalse(Output.isInteractive());
        RedisServers.Result unconfirmed = RedisServers.inspect("127.0.0.1:1", "--join");
        assertThat(unconfirmed.exitCode()).isEqualTo(2);
        assertThat(unconfirmed.text()).contains("CLUSTER FORGET", "--yes");
    }

    private static void joinAndLeave(RedisInspector inspector, Jedis server, Address bindAddress) throws Exception {
        List<String> warnings = new ArrayList<>();
        try (RedisObserver observer = new RedisObserver(inspector, bindAddress, warnings::add)) {
            assertThat(snapshot(observer).members()).hasSize(2);
            assertThat(server.clusterNodes().lines()).hasSize(2).allMatch(item -> item.contains(" connected"));
            assertThat(observerLine(server, observer)).contains(":0@", " slave - ");
        }
        assertThat(server.clusterNodes().lines()).hasSize(1);
        assertThat(warnings).isEmpty();
    }

    private static Path pem(Path folder, String kind, byte[] content) throws IOException {
        return Files.writeString(
                folder.resolve(kind.replace(' ', '-')),
                "-----BEGIN " + kind + "-----\n" + Base64.getMimeEncoder().encodeToString(content) + "\n-----END "
                        + kind + "-----\n");
    }
}
