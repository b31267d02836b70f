package dev.grapevine.inspect.redis;

import static dev.grapevine.inspect.redis.RedisServers.addressOf;
import static dev.grapevine.inspect.redis.RedisServers.await;
import static dev.grapevine.inspect.redis.RedisServers.inspect;
import static dev.grapevine.system.Conditions.within;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.core.Address;
import dev.grapevine.inspect.ClusterHealth.Status;
import dev.grapevine.inspect.InspectionSnapshot;
import dev.grapevine.inspect.redis.RedisServers.Result;
import dev.grapevine.system.TestNetwork;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.args.ClusterFailoverOption;

/** Breaks real clusters, and compares what the inspector prints with what the servers and redis-cli say. */
@Timeout(180)
class RedisOutageDrillIT {
    @AutoClose
    private final RedisServers servers = new RedisServers();

    RedisOutageDrillIT() throws Exception {}

    /** Runs {@code --once} until the output contains {@code expected}, and prints it for the documentation. */
    private static Result awaitOutput(Jedis contact, String expected) {
        Result result = within(Duration.ofSeconds(90))
                .until(
                        () -> inspect(addressOf(contact).toString()),
                        run -> run.text().contains(expected));
        System.out.println(result.text());
        return result;
    }

    @Test
    void aMajorityOfMastersIsDown() throws Exception {
        List<Jedis> masters = servers.cluster();
        Jedis survivor = masters.getFirst();
        Jedis replica = servers.replicate(masters.get(1));
        assertThat(awaitOutput(survivor, "is healthy: all 16384 slots are served, and all 4")
                        .exitCode())
                .isZero();

        servers.kill(masters.get(1), masters.get(2));
        await(() -> replica.clusterInfo().contains("cluster_state:fail"));
        Result once = awaitOutput(survivor, "CLUSTERDOWN on 2 of 2");
        assertThatThrownBy(() -> survivor.get("b")).hasMessageStartingWith("CLUSTERDOWN");
        assertThat(survivor.clusterInfo()).contains("cluster_slots_ok:5000");
        Result joined = inspect(addressOf(survivor).toString(), "--join", "--yes");
        System.out.println(joined.text());
        for (Result result : List.of(once, joined)) {
            assertThat(result.exitCode()).isOne();
            assertThat(result.text())
                    .startsWith("Redis cluster is down")
                    .contains("11384 of 16384 slots have no working master")
                    .contains("slots 5000-9999 of " + addressOf(masters.get(1)))
                    .contains("the votes of 2 of 3 masters, and its replicas reach 1")
                    .contains("TAKEOVER on " + addressOf(replica))
                    .contains(addressOf(masters.get(2)) + ": it has no replica")
                    .contains("to " + addressOf(replica) + " is down")
                    .doesNotContain("no owner", "1 of 1 masters", "unassigned");
        }
        assertThat(survivor.clusterNodes().lines()).as("the observer has left").hasSize(4);

        replica.clusterFailover(ClusterFailoverOption.TAKEOVER); // the advice works
        await(() -> inspect(addressOf(survivor).toString()).text().contains("6384 of 16384 slots have no working"));
    }

    @Test
    void aMasterIsUpButRefusesWrites() throws Exception {
        Jedis master = servers.cluster().getFirst();
        servers.replicate(master);
        awaitOutput(master, "is healthy");
        for (String[] fault :
                new String[][] {{"maxmemory", "1", "OOM"}, {"min-replicas-to-write", "2", "NOREPLICAS"}}) {
            master.configSet(fault[0], fault[1]);
            assertThatThrownBy(() -> master.set("b", "1")).hasMessageStartingWith(fault[2]);
            assertThat(inspect(addressOf(master).toString()).text())
                    .startsWith("Redis cluster is down")
                    .contains(fault[2]);
            master.configSet(fault[0], "0");
        }

        Path snapshot = servers.directory(master).resolve("dump.rdb");
        Files.deleteIfExists(snapshot);
        Files.createDirectory(snapshot);
        master.configSet("save", "3600 1");
        master.bgsaveSchedule();
        awaitOutput(master, "refuses writes (MISCONF");
        assertThatThrownBy(() -> master.set("b", "1")).hasMessageStartingWith("MISCONF");
        master.configSet("save", "");
        master.set("b", "1");
        assertThat(awaitOutput(master, "is degraded").text()).contains("failed to save its data");
    }

    @Test
    @Tag("long")
    void theContactCrashes() throws Exception {
        List<Jedis> masters = servers.cluster();
        Jedis contact = masters.getFirst();
        Jedis replica = servers.replicate(contact);
        awaitOutput(contact, "is healthy: all 16384 slots are served, and all 4");
        RedisInspector inspector = RedisServers.inspector(addressOf(contact));
        RedisInspector joining = RedisServers.inspector(addressOf(contact));
        assertThat(inspector.snapshot().health().status()).isEqualTo(Status.HEALTHY);
        joining.snapshot();

        servers.kill(contact);
        assertThat(inspector.snapshot().health().status()).isNotEqualTo(Status.HEALTHY);
        List<String> warnings = new ArrayList<>();
        try (RedisObserver observer = new RedisObserver(joining, Address.loopback(0), warnings::add)) {
            await(() -> replica.info("replication").contains("role:master"));
            within(Duration.ofSeconds(90))
                    .until(observer::snapshot, view -> view.health().status() == Status.DEGRADED);
        }
        assertThat(warnings).singleElement().asString().contains("Connection refused", "--cluster call");
        InspectionSnapshot after = within(Duration.ofSeconds(90))
                .until(inspector::snapshot, view -> view.health().status() == Status.DEGRADED);
        System.out.println(after.health().describe("Redis") + "\nVia " + after.source());
        assertThat(after.health().summary()).contains(addressOf(contact) + ", which has failed");
        assertThat(after.members())
                .filteredOn(member -> member.name().equals(addressOf(replica).toString()))
                .singleElement()
                .satisfies(member -> assertThat(member.tags()).containsEntry("slots", "0-4999"));
        assertThat(replica.set("b", "served")).isEqualTo("OK");

        servers.kill(replica, masters.get(1), masters.get(2));
        assertThatThrownBy(inspector::snapshot).hasMessage("no server responds (Connection refused)");
    }

    @Test
    @Tag("long")
    void theNetworkSplits() throws Exception {
        try (TestNetwork network = new TestNetwork();
                RedisServers hosts = new RedisServers()) {
            hosts.runOn(network);
            List<Jedis> masters = hosts.cluster();
            Jedis isolated = masters.getFirst();
            Jedis replica = hosts.replicate(isolated);
            awaitOutput(isolated, "is healthy: all 16384 slots are served, and all 4");

            network.cut(List.of(1), List.of(2, 3, 4));
            await(() -> replica.info("replication").contains("role:master"));
            for (Jedis contact : List.of(isolated, replica)) {
                Result result = awaitOutput(
                        contact, "is degraded: CLUSTERDOWN on 1 of 4 responding servers (" + addressOf(isolated) + ")");
                assertThat(result.exitCode()).isOne();
                assertThat(result.text())
                        .contains("Network split")
                        .contains(addressOf(isolated) + " sees 5000 slots with different owners");
            }
            RedisInspector watching = RedisServers.inspector(addressOf(replica));
            watching.snapshot();
            assertThatThrownBy(() -> isolated.set("b", "refused")).hasMessageStartingWith("CLUSTERDOWN");
            assertThat(watching.snapshot().health().status())
                    .as("a client is refused")
                    .isEqualTo(Status.DOWN);
            assertThat(replica.set("b", "served")).isEqualTo("OK");

            network.heal(List.of(1), List.of(2, 3, 4));
            assertThat(awaitOutput(isolated, "is healthy").exitCode()).isZero();
            assertThat(RedisServers.cli(
                                    "--cluster", "check", addressOf(isolated).toString())
                            .exitCode())
                    .isZero();
        }
    }

    @Test
    @Tag("long")
    void twoServersHaveOneId() throws Exception {
        List<Jedis> masters = servers.cluster();
        RedisInspector inspector = RedisServers.inspector(addressOf(masters.getFirst()));
        try (RedisObserver observer = new RedisObserver(inspector, Address.loopback(0), warning -> {})) {
            Jedis original = masters.getLast();
            await(() -> original.clusterNodes().contains(observer.id()));
            original.clusterSaveConfig();
            Path copy = servers.directory(original).resolve("copy.conf");
            Files.copy(copy.resolveSibling("nodes.conf"), copy);
            assertThat(servers.start("--cluster-config-file", copy.toString()).clusterMyId())
                    .isEqualTo(original.clusterMyId());
            within(Duration.ofSeconds(90))
                    .until(
                            observer::snapshot,
                            view -> view.health().status() != Status.HEALTHY
                                    && view.warnings().toString().contains("both have the node id")
                                    && view.events().toString().contains("duplicate-id"));
        }
    }

    @Test
    @Tag("long")
    void aRemovedServerIsNoOutage() throws Exception {
        Jedis master = servers.cluster().getFirst();
        Jedis replica = servers.replicate(master);
        awaitOutput(replica, "all 4 servers report");
        RedisInspector inspector = RedisServers.inspector(addressOf(replica));
        inspector.snapshot();
        RedisServers.cli("--cluster", "del-node", addressOf(master).toString(), replica.clusterMyId());
        within(Duration.ofSeconds(30))
                .until(inspector::snapshot, view -> view.health().summary().contains("all 3 servers report"));
        assertThat(inspect(addressOf(replica).toString()).text())
                .startsWith("Redis cluster health is unknown")
                .contains("ask another")
                .doesNotContain("no owner");
    }

    @Test
    @Tag("long")
    void aReplicationLinkBreaks() throws Exception {
        Jedis master = servers.cluster().getFirst();
        Jedis replica = servers.replicate(master);
        awaitOutput(master, "is healthy");
        master.aclSetUser("default", "-psync", "-sync");
        master.sendCommand(Protocol.Command.CLIENT, "KILL", "TYPE", "replica");
        assertThat(awaitOutput(master, "is degraded: the replication link").exitCode())
                .isOne();
        assertThat(replica.info("replication")).contains("master_link_status:down");
    }
}
