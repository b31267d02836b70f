package dev.grapevine.inspect.redis;

import static dev.grapevine.inspect.redis.RedisServers.addressOf;
import static dev.grapevine.inspect.redis.RedisServers.await;
import static dev.grapevine.inspect.redis.RedisServers.inspect;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.inspect.ClusterHealth.Status;
import dev.grapevine.system.TestNetwork;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.args.ClusterFailoverOption;

/** Compares what the inspector says about a failover with what real servers then do. */
@Tag("long")
@Timeout(180)
class RedisFailoverHealthIT {
    private static final String KEY = "b"; // on the first master

    @AutoClose
    private final RedisServers servers = new RedisServers();

    private final List<Jedis> all = new ArrayList<>();
    private Jedis master;
    private Jedis replica;

    RedisFailoverHealthIT() throws Exception {}

    private void start(RedisServers hosts, int masters) throws Exception {
        all.addAll(hosts.cluster(masters));
        master = all.getFirst();
        replica = hosts.replicate(master);
        all.add(replica);
        await(() -> all.stream()
                .allMatch(server -> server.clusterNodes().contains("slave")
                        && server.clusterInfo().contains("cluster_state:ok")));
        master.set(KEY, "1");
        await(() -> master.waitReplicas(1, 1_000) == 1);
    }

    private static String output(Jedis contact, String... options) {
        List<String> arguments = new ArrayList<>(List.of(options));
        arguments.add(addressOf(contact).toString());
        return inspect(arguments.toArray(String[]::new)).text();
    }

    private static boolean isMaster(Jedis server) {
        return server.info("replication").contains("role:master");
    }

    @Test
    void aShardIsDegradedIfItsOnlyReplicaMayNotFailOver() throws Exception {
        start(servers, 3);
        replica.configSet("cluster-replica-no-failover", "yes");
        assertThat(output(master))
                .startsWith("Redis cluster is degraded: no replica can replace " + addressOf(master))
                .contains("cluster-replica-no-failover");
        assertThat(output(master, "--ignore=failover")).startsWith("Redis cluster is healthy");
        assertThat(output(master, "--ignore=failovr")).contains("no condition 'failovr'", "failover");

        Jedis second = servers.replicate(master);
        await(() -> output(master).startsWith("Redis cluster is healthy"));
        servers.kill(master);
        await(() -> isMaster(second));
    }

    @Test
    void twoMastersCannotElectAReplica() throws Exception {
        start(servers, 2);
        assertThat(output(master)).startsWith("Redis cluster is degraded").contains("at least 3 masters");
    }

    @Test
    void aReplicaWhoseDataIsTooOldDoesNotFailOver() throws Exception {
        start(servers, 3);
        replica.configSet(Map.of("cluster-replica-validity-factor", "1", "repl-ping-replica-period", "1"));
        for (Jedis server : all) server.aclSetUser("default", "-psync", "-sync");
        master.sendCommand(Protocol.Command.CLIENT, "KILL", "TYPE", "replica");
        await(() -> replica.info().matches("(?s).*master_link_down_since_seconds:([5-9]|\\d\\d).*"));
        assertThat(output(master)).contains("no replica can replace", "cluster-replica-validity-factor");

        servers.kill(master);
        await(() -> replica.clusterNodes().contains("master,fail "));
        assertThat(output(replica)).contains("No failover can come", "CLUSTER FAILOVER FORCE");
        assertThat(isMaster(replica)).isFalse();
        replica.clusterFailover(ClusterFailoverOption.FORCE); // the advice works
        await(() -> isMaster(replica));
    }

    @Test
    void aReplicaWithTooLittleMemoryWouldRefuseWrites() throws Exception {
        start(servers, 3);
        replica.configSet("maxmemory", "1");
        assertThat(output(master)).startsWith("Redis cluster is degraded").contains("maxmemory");

        replica.clusterFailover();
        await(() -> isMaster(replica));
        assertThatThrownBy(() -> replica.set(KEY, "2")).hasMessageStartingWith("OOM");
    }

    @Test
    void aSuccessorWithTooFewReplicasGetsANote() throws Exception {
        start(servers, 3);
        for (Jedis server : List.of(master, replica)) server.configSet("min-replicas-to-write", "1");
        assertThat(output(master))
                .startsWith("Redis cluster is healthy")
                .contains("After a failover, " + addressOf(replica) + " would refuse writes");

        Jedis second = servers.replicate(master);
        await(() -> output(master).contains("all 5 servers report"));
        assertThat(output(master)).doesNotContain("would refuse writes");

        servers.kill(master, second);
        await(() -> isMaster(replica) && replica.clusterInfo().contains("cluster_state:ok"));
        assertThatThrownBy(() -> replica.set(KEY, "2")).hasMessageStartingWith("NOREPLICAS");
    }

    @Test
    void clientsCouldNotReachAReplicaWhoseHostNameDoesNotResolve() throws Exception {
        start(servers, 3);
        for (Jedis server : all)
            server.configSet(
                    Map.of("cluster-announce-hostname", "localhost", "cluster-preferred-endpoint-type", "hostname"));
        await(() -> all.stream()
                .flatMap(server -> server.clusterNodes().lines())
                .allMatch(line -> line.contains("localhost")));
        assertThat(output(master)).startsWith("Redis cluster is healthy");

        replica.configSet("cluster-announce-hostname", "redis.invalid");
        assertThat(output(master)).startsWith("Redis cluster is degraded").contains("announced as redis.invalid");
        assertThat(output(master, "--ignore=failover")).startsWith("Redis cluster is healthy");

        replica.clusterFailover();
        await(() -> isMaster(replica));
        assertThat(output(master)).startsWith("Redis cluster is down").contains("announced as redis.invalid");
    }

    @Test
    void aHostThatIsASinglePointOfFailureGetsANote() throws Exception {
        try (RedisServers hosts = new RedisServers("redis-server", "--bind", "127.0.0.1", "127.0.0.2", "127.0.0.3")) {
            start(hosts, 3);
            assertThat(output(master)).startsWith("Redis cluster is healthy").doesNotContain("loss of");

            moveTo("127.0.0.2", all.get(1));
            assertThat(output(master))
                    .startsWith("Redis cluster is healthy")
                    .contains("loss of 127.0.0.1, which has 2 of 3 masters")
                    .contains("loss of 127.0.0.1, which has " + addressOf(master) + " and all its replicas");

            moveTo("127.0.0.3", all.get(2));
            moveTo("127.0.0.3", replica);
            assertThat(output(master)).startsWith("Redis cluster is healthy").doesNotContain("loss of");
        }
    }

    private void moveTo(String host, Jedis server) {
        server.configSet("cluster-announce-ip", host);
        String address = host + ":" + addressOf(server).getPort() + "@";
        await(() -> all.stream()
                .allMatch(each -> each.clusterNodes().contains(address)
                        && !each.clusterNodes().contains("disconnected")));
    }

    @Test
    void aReplicaWithOtherAclsWouldRefuseClients() throws Exception {
        start(servers, 3);
        for (Jedis server : all.subList(0, 3)) server.aclSetUser("shop", "on", ">one", ">two", "~*", "+@all");
        assertThat(output(master)).startsWith("Redis cluster is degraded").contains("user shop");

        replica.aclSetUser("shop", "on", ">two", ">other", "~*", "+@all");
        assertThatThrownBy(() -> replica.auth("shop", "one")).hasMessageStartingWith("WRONGPASS");
        String hash = master.aclGetUser("shop").getPasswords().getFirst();
        for (String text : List.of(output(master), output(master, "--json")))
            assertThat(text).contains("degraded", "user shop").doesNotContain(hash.substring(0, 8));

        replica.aclSetUser("shop", "<other", ">one"); // the same passwords in another order
        master.aclSetUser("retired", "off");
        assertThat(output(master)).startsWith("Redis cluster is healthy");

        for (Jedis server : all) server.aclSetUser("default", "-acl|list");
        assertThat(output(master)).startsWith("Redis cluster health is unknown").contains("+acl|list");

        replica.configSet("requirepass", "secret");
        assertThat(output(master)).startsWith("Redis cluster is degraded").contains("refuses the login");
    }

    @Test
    void aStoppedMasterDoesNotSpeakForTheClusterThatHasReplacedIt() throws Exception {
        start(servers, 3);
        RedisInspector watching = RedisServers.inspector(addressOf(master));
        watching.snapshot();
        servers.suspend(master);
        await(() -> isMaster(replica)
                && all.stream().skip(1).allMatch(server -> server.clusterInfo().contains("cluster_state:ok")));
        assertThat(replica.set(KEY, "2")).isEqualTo("OK");

        assertThat(output(master)).startsWith("Redis cluster health is unknown").contains("ask another");
        assertThat(output(replica)).startsWith("Redis cluster is degraded");
        assertThat(watching.snapshot().health().status()).isEqualTo(Status.DEGRADED);

        servers.kill(all.get(1), all.get(2), replica);
        assertThat(watching.snapshot().health().status()).as("no server serves").isEqualTo(Status.DOWN);
    }

    @Test
    void theStaleViewOfACutOffReplicaIsNotTheClusters() throws Exception {
        try (TestNetwork network = new TestNetwork();
                RedisServers hosts = new RedisServers()) {
            hosts.runOn(network);
            start(hosts, 3);
            hosts.kill(all.get(2));
            await(() -> replica.clusterNodes().contains("master,fail "));
            network.cut(List.of(4), List.of(1, 2, 3));
            hosts.restart(all.get(2));
            try (Jedis restarted = new Jedis(addressOf(all.get(2)))) {
                await(() -> List.of(master, all.get(1), restarted).stream()
                        .allMatch(server -> server.clusterInfo().contains("cluster_state:ok")));
                assertThat(restarted.set("a", "1")).isEqualTo("OK");
            }
            assertThat(replica.clusterNodes()).contains("master,fail ");
            for (Jedis contact : List.of(master, replica))
                assertThat(output(contact)).startsWith("Redis cluster is degraded");
        }
    }
}
