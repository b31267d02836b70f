package dev.grapevine.redis.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.grapevine.core.Address;
import dev.grapevine.redis.RedisEvent.Published;
import dev.grapevine.redis.RedisMember;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests observers on real sockets. The system tests run them among real servers. */
@Timeout(60)
class RedisNodeIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(50);

    private static RedisNodeBuilder node() {
        return RedisNode.builder().bind(Address.loopback(0)).nodeTimeout(Duration.ofSeconds(5));
    }

    private static String seed(RedisNode node) {
        return "127.0.0.1:0@" + node.bus().port();
    }

    @Test
    void aNodeThatReturnsIsTheSameNodeAndFindsTheOthersWithoutASeed(@TempDir Path folder) throws Exception {
        try (RedisNode first = node().start()) {
            String id;
            int port;
            try (RedisNode second =
                    node().dataDirectory(folder).seeds(List.of(seed(first))).start()) {
                id = second.id();
                port = second.bus().port();
                assertThat(second.members()).extracting(RedisMember::id).containsExactly(id, first.id());
                Path nodesConf = folder.resolve("nodes.conf");
                await().atMost(TIMEOUT)
                        .until(() -> Files.exists(nodesConf)
                                && Files.readString(nodesConf).contains(first.id()));
            }
            try (RedisNode again =
                    node().dataDirectory(folder).bind(Address.loopback(port)).start()) {
                assertThat(again.id()).isEqualTo(id);
                await().atMost(TIMEOUT).until(() -> again.members().getLast().isConnected());
                assertThat(first.members()).extracting(RedisMember::id).containsExactly(first.id(), id);
            }
        }
    }

    @Test
    void aPublishedMessageArrives() throws Exception {
        BlockingQueue<Published> received = new LinkedBlockingQueue<>();
        try (RedisNode first = node().start();
                RedisNode second = node().seeds(List.of(seed(first))).start()) {
            first.onPublished(received::add);
            await().atMost(TIMEOUT).until(() -> first.members().size() >= 2);
            second.publish("news", "hello");
            Published message = received.poll(30, TimeUnit.SECONDS);
            assertThat(StandardCharsets.UTF_8.decode(message.message()).toString())
                    .isEqualTo("hello");
            assertThat(message.from()).isEqualTo(seed(second));
        }
    }

    @Test
    void aDirectoryNeverJoinsASecondCluster(@TempDir Path folder) throws Exception {
        try (RedisNode first = node().start();
                RedisNode other = node().start()) {
            try (RedisNode node =
                    node().dataDirectory(folder).seeds(List.of(seed(first))).start()) {
                Path nodesConf = folder.resolve("nodes.conf");
                await().atMost(TIMEOUT)
                        .until(() -> Files.exists(nodesConf)
                                && Files.readString(nodesConf).contains(first.id()));
                assertThat(node.members()).hasSize(2);
                assertThatThrownBy(() -> node().dataDirectory(folder).start()).hasMessageContaining("in use");
            }
            assertThatThrownBy(() -> node().dataDirectory(folder)
                            .seeds(List.of(seed(other)))
                            .start())
                    .hasMessageContaining("another cluster");
            assertThat(other.members()).hasSize(1);
        }
    }

    @Test
    void neverRepeatsAPasswordInASeed() {
        assertThatThrownBy(() -> RedisNode.join("redis://user:secret@127.0.0.1:6379"))
                .hasMessageContaining("host:port")
                .hasMessageNotContaining("secret");
    }

    @Test
    void joinsAlthoughOneSeedDoesNotResolve() throws Exception {
        try (RedisNode first = node().start();
                RedisNode second =
                        node().seeds(List.of("gone.invalid:6379", seed(first))).start()) {
            assertThat(second.members()).extracting(RedisMember::id).contains(first.id());
        }
        assertThatThrownBy(() -> RedisNode.join("gone.invalid:6379"))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("gone.invalid");
    }

    @Test
    void explainsAnInvalidPortInASeed() {
        for (String seed : List.of("localhost:redis", "127.0.0.1:", "gone.invalid:70000", "[::1]:1@99999999999"))
            assertThatThrownBy(() -> RedisNode.join(seed))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("a port is a number up to 65535");
    }

    @Test
    void reportsAnUnreachableSeed() throws Exception {
        int free;
        try (RedisNode gone = node().start()) {
            free = gone.bus().port();
        }
        assertThatThrownBy(() -> node().seeds(List.of("127.0.0.1:0@" + free)).start())
                .isInstanceOf(IOException.class)
                .hasMessageContaining("127.0.0.1:" + free);
    }
}
