package dev.grapevine.redis.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.grapevine.core.Address;
import dev.grapevine.redis.RedisEvent.Published;
import dev.grapevine.redis.RedisMember;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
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
        return "127.0.0.1:" + node.port();
    }

    @Test
    void aNodeThatReturnsIsTheSameNodeAndFindsTheOthersWithoutASeed(@TempDir Path folder) throws Exception {
        try (RedisNode first = node().start()) {
            String id;
            int port;
            try (RedisNode second =
                    node().dataDirectory(folder).seeds(List.of(seed(first))).start()) {
                id = second.id();
                port = second.port();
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

    /** Sends {@code text} to the client port and returns everything received until the connection closes. */
    private static String exchange(RedisNode node, String text) throws IOException {
        try (Socket client = new Socket(InetAddress.getLoopbackAddress(), node.port())) {
            client.setSoTimeout(10_000);
            client.getOutputStream().write(text.getBytes(StandardCharsets.US_ASCII));
            return new String(client.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
        }
    }

    @Test
    void ignoresHttpRequestsAndOversizedCommands() throws Exception {
        try (RedisNode node = node().start()) {
            assertThat(exchange(node, "POST / HTTP/1.1\r\nHost: x\r\n\r\nPING\r\nQUIT\r\n"))
                    .isEmpty();
            assertThat(exchange(node, "PUT / HTTP/1.1\r\nHost: x\r\n\r\nPING\r\nQUIT\r\n"))
                    .doesNotContain("PONG");
            String half = "$40000\r\n" + "x".repeat(40_000) + "\r\n";
            assertThat(exchange(node, "*3\r\n$7\r\nPUBLISH\r\n" + half + half + "QUIT\r\n"))
                    .startsWith("-ERR too long");
        }
    }

    @Test
    void reportsAnUnreachableSeed() throws Exception {
        int free;
        try (RedisNode gone = node().start()) {
            free = gone.port();
        }
        assertThatThrownBy(() -> node().seeds(List.of("127.0.0.1:" + free)).start())
                .isInstanceOf(IOException.class)
                .hasMessageContaining("127.0.0.1:" + (free + 10_000));
    }
}
