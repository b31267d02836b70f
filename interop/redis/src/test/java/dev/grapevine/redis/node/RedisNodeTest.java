package dev.grapevine.redis.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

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

/** Observers on real sockets. The agent's tests have them among real servers. */
@Timeout(60)
class RedisNodeTest {
    private static RedisNodeBuilder node() {
        return RedisNode.builder().bind(Address.loopback(0)).timeout(Duration.ofSeconds(5));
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
                    node().directory(folder).seeds(List.of(seed(first))).start()) {
                id = second.id();
                port = second.port();
                assertThat(second.members()).extracting(RedisMember::id).containsExactly(id, first.id());
                while (!Files.exists(folder.resolve("nodes.conf"))
                        || !Files.readString(folder.resolve("nodes.conf")).contains(first.id())) Thread.sleep(20);
            }
            try (RedisNode again =
                    node().directory(folder).bind(Address.loopback(port)).start()) {
                assertThat(again.id()).isEqualTo(id);
                while (!again.members().getLast().isLinked()) Thread.sleep(20);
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
            while (first.members().size() < 2) Thread.sleep(20);
            second.publish("news", "hello");
            Published message = received.poll(30, TimeUnit.SECONDS);
            assertThat(StandardCharsets.UTF_8.decode(message.message()).toString())
                    .isEqualTo("hello");
            assertThat(message.from()).isEqualTo(seed(second));
        }
    }

    /** What the client port answers before it closes the connection. */
    private static String talk(RedisNode node, String text) throws IOException {
        try (Socket client = new Socket(InetAddress.getLoopbackAddress(), node.port())) {
            client.setSoTimeout(10_000);
            client.getOutputStream().write(text.getBytes(StandardCharsets.US_ASCII));
            return new String(client.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
        }
    }

    @Test
    void webPagesAndLongCommandsDoNothing() throws Exception {
        try (RedisNode node = node().start()) {
            assertThat(talk(node, "POST / HTTP/1.1\r\nHost: x\r\n\r\nPING\r\nQUIT\r\n"))
                    .isEmpty();
            assertThat(talk(node, "PUT / HTTP/1.1\r\nHost: x\r\n\r\nPING\r\nQUIT\r\n"))
                    .doesNotContain("PONG");
            String half = "$40000\r\n" + "x".repeat(40_000) + "\r\n";
            assertThat(talk(node, "*3\r\n$7\r\nPUBLISH\r\n" + half + half + "QUIT\r\n"))
                    .startsWith("-ERR too long");
        }
    }

    @Test
    void aSeedThatIsNoClusterIsNamed() throws Exception {
        int free;
        try (RedisNode gone = node().start()) {
            free = gone.port();
        }
        assertThatThrownBy(() -> node().seeds(List.of("127.0.0.1:" + free)).start())
                .isInstanceOf(IOException.class)
                .hasMessageContaining("127.0.0.1:" + (free + 10_000));
    }
}
