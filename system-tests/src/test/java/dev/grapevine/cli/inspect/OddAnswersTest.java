package dev.grapevine.cli.inspect;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.agent.http.MemberView;
import dev.grapevine.cli.Main;
import dev.grapevine.core.Address;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.Writer;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;

/** What real nodes say to a tap only for a moment, or never. */
@Timeout(60)
class OddAnswersTest {
    @ParameterizedTest
    @ValueSource(strings = {"x", "[1]", "-", "99999999999"})
    void aRedisNodeWithOddSlotsHidesNoOther(String slots) throws Exception {
        try (ServerSocket first = port();
                ServerSocket odd = port()) {
            answer(first, line("a", first, "0-16382") + line("b", odd, "16383"));
            answer(odd, line("b", odd, slots));
            assertThat(look(first).views())
                    .filteredOn(each -> !each.error().isEmpty())
                    .flatExtracting(MemberView::members)
                    .containsExactly(name(odd));
        }
    }

    @Test
    void aNodeDoesNotBelieveAliveWhomItHasForgotten() throws Exception {
        try (ServerSocket first = port();
                ServerSocket other = port()) {
            String both = line("a", first, "0-16382") + line("b", other, "16383");
            answer(first, both);
            answer(other, both + "c 127.0.0.1:1@1 master,fail - 0 0 1 disconnected\n");
            assertThat(look(first).reportsOn("127.0.0.1:1"))
                    .containsExactly("failed in the view of " + name(other), "unknown in the view of " + name(first));
        }
    }

    private static InspectionSnapshot look(ServerSocket first) throws Exception {
        return new RedisTap(DefaultJedisClientConfig.builder()
                        .autoNegotiateProtocol(false)
                        .build())
                .look(HostAndPort.from(name(first)));
    }

    @Test
    void theLastWordsOfATapHaveNoPowerOverTheTerminal() throws Exception {
        try (ServerSocket node = port()) {
            answer(node, "\u001b]0;title\u0007");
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

    @ParameterizedTest
    @CsvSource({
        "10.0.0.1, false",
        "fc00::1, false",
        "fdff::1, false",
        "100.64.0.0, false",
        "100.127.255.255, false",
        "100.63.255.255, true",
        "100.128.0.0, true",
        "2001:db8::1, true"
    })
    void aPublicBitcoinNodeCannotLeadATapIntoAPrivateNetwork(String ip, boolean isPublic) {
        assertThat(BitcoinTap.isPublic(Objects.requireNonNull(Address.parse(ip, 8333))))
                .isEqualTo(isPublic);
    }

    private static ServerSocket port() throws IOException {
        return new ServerSocket(0, 10, InetAddress.getByName("127.0.0.1"));
    }

    private static String name(ServerSocket port) {
        return "127.0.0.1:" + port.getLocalPort();
    }

    private static String line(String id, ServerSocket port, String slots) {
        return id + " " + name(port) + "@1 master - 0 0 1 connected " + slots + "\n";
    }

    /** Answers every command with this text. */
    private static void answer(ServerSocket port, String text) {
        byte[] answer = ("$" + text.length() + "\r\n" + text + "\r\n").getBytes(UTF_8);
        Thread.ofPlatform().daemon().start(() -> {
            while (!port.isClosed())
                try (Socket asker = port.accept()) {
                    BufferedReader in = new BufferedReader(new InputStreamReader(asker.getInputStream(), UTF_8));
                    for (String line; (line = in.readLine()) != null; )
                        if (line.startsWith("*")) asker.getOutputStream().write(answer);
                } catch (IOException ended) {
                    // The test is over, or the tap will report it.
                }
        });
    }
}
