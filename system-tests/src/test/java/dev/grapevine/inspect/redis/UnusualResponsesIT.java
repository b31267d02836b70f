package dev.grapevine.inspect.redis;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.grapevine.agent.http.MemberView;
import dev.grapevine.cli.Main;
import dev.grapevine.inspect.ClusterHealth;
import dev.grapevine.inspect.InspectionSnapshot;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import redis.clients.jedis.HostAndPort;

/** Tests responses that real nodes send only briefly, or never. */
@Timeout(60)
class UnusualResponsesIT {
    @ParameterizedTest
    @ValueSource(strings = {"x", "[1]", "-", "99999999999"})
    void invalidSlotsOnOneNodeDoNotHideOthers(String slots) throws Exception {
        try (ServerSocket first = listen();
                ServerSocket faulty = listen()) {
            respond(first, line("a", first, "0-16382") + line("b", faulty, "16383"));
            respond(faulty, line("b", faulty, slots));
            assertThat(snapshot(first).views())
                    .filteredOn(view -> !view.error().isEmpty())
                    .flatExtracting(MemberView::members)
                    .containsExactly(name(faulty));
        }
    }

    @Test
    void aForgottenNodeIsShownAsUnknown() throws Exception {
        try (ServerSocket first = listen();
                ServerSocket other = listen()) {
            String both = line("a", first, "0-16382") + line("b", other, "16383");
            respond(first, both);
            respond(other, both + "c 127.0.0.1:1@1 master,fail - 0 0 1 disconnected\n");
            assertThat(snapshot(first).reportsOn("127.0.0.1:1"))
                    .containsExactly(
                            "failed in the view of " + name(other),
                            "unknown in the view of " + name(first),
                            "it does not respond to the inspector: Connection refused");
        }
    }

    private static InspectionSnapshot snapshot(ServerSocket first) throws Exception {
        return RedisServers.inspector(HostAndPort.from(name(first))).snapshot();
    }

    @Test
    void aStandaloneServerIsExplained() throws Exception {
        try (ServerSocket node = listen()) {
            respondWith(node, "-ERR This instance has cluster support disabled\r\n");
            StringWriter err = new StringWriter();

            Main.run(
                    new PrintWriter(Writer.nullWriter()),
                    new PrintWriter(err),
                    "inspect",
                    "redis",
                    name(node),
                    "--once");

            assertThat(err.toString()).contains("not a standalone one");
        }
    }

    @Test
    void aServerWithoutTheAuthCommandDoesNotRevealThePassword() throws Exception {
        try (ServerSocket node = listen()) {
            respondWith(node, "-ERR unknown command 'AUTH', with args beginning with: 'hunter2' \r\n");

            assertThatIOException()
                    .isThrownBy(() -> snapshot(new RedisClient(null, "hunter2", null), node))
                    .withMessage(name(node) + ": ERR unknown command 'AUTH'");
        }
    }

    private static InspectionSnapshot snapshot(RedisClient client, ServerSocket first) throws Exception {
        return new RedisInspector(client, "127.0.0.1", first.getLocalPort(), "127.0.0.1").snapshot();
    }

    @Test
    void aLoadingReplicaWhoseMasterIsDownIsReportedAsLoading() throws Exception {
        try (ServerSocket replica = listen()) {
            String info = "master_host:127.0.0.1\r\nmaster_port:1\r\n";
            respondWith(replica, line -> switch (line) {
                case "NODES" -> "-LOADING Redis is loading the dataset in memory\r\n";
                case "INFO" -> "$" + info.length() + "\r\n" + info + "\r\n";
                default -> "";
            });

            ClusterHealth health = snapshot(replica).health();

            assertThat(health.status()).isEqualTo(ClusterHealth.Status.UNKNOWN);
            assertThat(health.summary()).contains(name(replica) + " is loading its data");
        }
    }

    @Test
    void aResponseThatTricklesInDoesNotHoldUpTheInspector() throws Exception {
        try (ServerSocket node = listen();
                ScheduledExecutorService server = Executors.newSingleThreadScheduledExecutor()) {
            Future<Socket> client = server.submit(() -> node.accept());
            Runnable sendByte = () -> {
                try {
                    client.resultNow().getOutputStream().write('+');
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            };
            Future<?> trickle = server.scheduleWithFixedDelay(sendByte, 0, 50, TimeUnit.MILLISECONDS);

            assertThatIOException()
                    .isThrownBy(() -> snapshot(new RedisClient(null, null, null, Duration.ofSeconds(1)), node))
                    .withMessage(name(node) + ": no complete response within 1 s");

            trickle.cancel(false);
            client.get().close();
        }
    }

    @Test
    void errorMessagesCannotInjectTerminalEscapes() throws Exception {
        try (ServerSocket node = listen()) {
            respond(node, "\u001b]0;title\u0007");
            StringWriter err = new StringWriter();
            Main.run(
                    new PrintWriter(Writer.nullWriter()),
                    new PrintWriter(err),
                    "inspect",
                    "redis",
                    name(node),
                    "--once");
            assertThat(err.toString()).contains("?]0;title?");
        }
    }

    private static ServerSocket listen() throws IOException {
        return new ServerSocket(0, 10, InetAddress.getByName("127.0.0.1"));
    }

    private static String name(ServerSocket port) {
        return "127.0.0.1:" + port.getLocalPort();
    }

    private static String line(String id, ServerSocket port, String slots) {
        return id + " " + name(port) + "@1 master - 0 0 1 connected " + slots + "\n";
    }

    /** Responds to every command with this text. */
    private static void respond(ServerSocket port, String text) {
        respondWith(port, "$" + text.length() + "\r\n" + text + "\r\n");
    }

    private static void respondWith(ServerSocket port, String resp) {
        respondWith(port, line -> line.startsWith("*") ? resp : "");
    }

    private static void respondWith(ServerSocket port, UnaryOperator<String> responseToLine) {
        Thread.ofPlatform().daemon().start(() -> {
            while (!port.isClosed())
                try (Socket client = port.accept()) {
                    BufferedReader in = new BufferedReader(new InputStreamReader(client.getInputStream(), UTF_8));
                    for (String line; (line = in.readLine()) != null; )
                        client.getOutputStream()
                                .write(responseToLine.apply(line).getBytes(UTF_8));
                } catch (IOException e) {
                    // Either the test is over, or the inspector reports the error.
                }
        });
    }
}
