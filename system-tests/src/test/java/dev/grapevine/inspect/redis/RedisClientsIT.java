package dev.grapevine.inspect.redis;

import static dev.grapevine.inspect.redis.RedisServers.addressOf;
import static dev.grapevine.inspect.redis.RedisServers.await;
import static dev.grapevine.inspect.redis.RedisServers.cli;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.core.Address;
import dev.grapevine.inspect.redis.RedisServers.Result;
import dev.grapevine.redis.node.RedisNode;
import dev.grapevine.redis.node.RedisNodeBuilder;
import dev.grapevine.system.Prerequisites;
import io.lettuce.core.cluster.RedisClusterClient;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import redis.clients.jedis.Jedis;

/** Checks that real clients and tools behave as they do without an observer. */
@Tag("long")
@Timeout(180)
class RedisClientsIT {
    private static RedisNodeBuilder observer(Jedis seed) {
        return RedisNode.builder()
                .bind(Address.loopback(0))
                .nodeTimeout(Duration.ofSeconds(1))
                .seeds(List.of(addressOf(seed).toString()));
    }

    private static RedisNode join(List<Jedis> masters) throws IOException {
        RedisNode observer = observer(masters.getFirst()).start();
        await(() -> masters.stream().allMatch(master -> master.clusterNodes().contains(observer.id())));
        return observer;
    }

    @Test
    void lettuceNeverSeesTheObserverOrInnerAddresses() throws Exception {
        try (RedisServers servers = new RedisServers(
                Prerequisites.condaProgram("valkey-server"),
                "--bind",
                "127.0.0.1",
                "127.0.0.2",
                "--cluster-announce-client-ipv4",
                "127.0.0.2")) {
            List<Jedis> masters = servers.cluster();
            try (RedisNode observer = join(masters);
                    RedisClusterClient client = RedisClusterClient.create(
                            "redis://127.0.0.2:" + addressOf(masters.getFirst()).getPort())) {
                useLettuce(client);
                for (Jedis master : masters) assertThat(servers.log(master)).doesNotContain("Shard id");
                observer.stop(); // as after kill -9
                await(() -> masters.getFirst().clusterNodes().contains("slave,fail "));
                useLettuce(client);
                assertThat(RedisServers.inspect(addressOf(masters.getFirst()).toString())
                                .text())
                        .contains("is healthy", "CLUSTER FORGET " + observer.id());
            }
        }
    }

    private static void useLettuce(RedisClusterClient client) {
        for (int i = 0; i < 20; i++) { // each refresh picks one node's view at random
            client.refreshPartitions();
            assertThat(client.getPartitions())
                    .hasSize(3)
                    .allMatch(node -> node.getUri().getHost().equals("127.0.0.2"));
        }
        try (var connection = client.connect()) {
            assertThat(connection.sync().set("foo", "bar")).isEqualTo("OK");
            assertThat(connection.sync().scriptLoad("return 1")).hasSize(40);
            assertThat(connection.sync().keys("*")).containsExactly("foo");
        }
    }

    @Test
    void redisCliSkipsTheObserver() throws Exception {
        try (RedisServers servers = new RedisServers("redis-server", "--cluster-node-timeout", "5000")) {
            List<Jedis> masters = servers.cluster();
            String first = addressOf(masters.getFirst()).toString();
            try (RedisNode observer = join(masters)) {
                assertThatThrownBy(() -> masters.getFirst().clusterSetSlotNode(1, observer.id()))
                        .hasMessageContaining("not a master");
                assertThatThrownBy(() -> masters.getFirst().clusterReplicate(observer.id()))
                        .hasMessageContaining("only replicate a master");

                for (Jedis master : masters) master.clusterDelSlots(7);
                succeeds(cli("--cluster", "fix", first, "--cluster-yes"));
                await(() -> masters.stream().allMatch(node -> node.clusterInfo().contains("cluster_state:ok")));
                succeeds(cli("--cluster", "rebalance", first, "--cluster-use-empty-masters", "--cluster-simulate"));

                servers.replicate(masters.get(0));
                servers.replicate(masters.get(1));
                await(() -> RedisServers.inspect(first).exitCode() == 0);
                Jedis added = servers.start();
                succeeds(cli("--cluster", "add-node", addressOf(added).toString(), first, "--cluster-slave"));
                assertThat(added.info("replication"))
                        .contains("master_port:" + addressOf(masters.get(2)).getPort());
            }
        }
    }

    private static void succeeds(Result result) {
        assertThat(result.exitCode()).as(result.text()).isZero();
        assertThat(result.text()).doesNotContain("Could not connect", "Unable to load", "WARNING");
    }

    @Test
    void closeMakesTheServersForgetTheObserver() throws Exception {
        try (RedisServers servers = new RedisServers()) {
            List<Jedis> masters = servers.cluster();
            Jedis first = masters.getFirst();
            for (Jedis master : masters) master.configSet("requirepass", "secret"); // we stay logged in
            try (RedisNode observer =
                    observer(first).credentials("default", "secret").start()) {
                await(() -> observer.members().size() == 4);
                await(() ->
                        masters.stream().allMatch(node -> node.clusterNodes().contains(observer.id())));
            }
            for (Jedis master : masters)
                assertThat(master.clusterNodes().lines()).hasSize(3);

            try (RedisNode observer =
                    observer(first).credentials("default", "secret").start()) {
                await(() -> observer.members().size() == 4);
                servers.kill(masters.getLast());
                assertThat(observer.leave())
                        .containsOnlyKeys(addressOf(masters.getLast()).toString());
            }
        }
    }
}
