package dev.grapevine.agent;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.agent.http.ApiServer;
import dev.grapevine.inspect.RunningInspector;
import dev.grapevine.inspect.dashboard.DashboardServer;
import dev.grapevine.inspect.node.Credentials;
import dev.grapevine.inspect.node.NodeClient;
import dev.grapevine.inspect.node.RemoteCluster;
import dev.grapevine.inspect.node.RemoteClusterApi;
import dev.grapevine.runtime.TlsCredentials;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Who may use the requests behind the dashboard's buttons. */
@Timeout(120)
class RepairsIT {
    private static final String PUT = "/v1/repairs/state/put?collection=config&key=mode";
    private static final String WRITES = "allow-management-writes";

    @RegisterExtension
    final TestAgents agents = new TestAgents();

    private static Optional<String> mode(Agent agent) {
        return agent.node().state().lwwMap("config", Codec.STRING).get("mode");
    }

    /** Sends exactly these headers, which an HTTP client would not, and returns the whole response. */
    private static String send(String server, String methodAndPath, String... headers) throws Exception {
        URI uri = URI.create(server);
        String host = String.join("", headers).contains("Host:") ? "" : "Host: " + uri.getAuthority() + "\r\n";
        try (Socket socket = new Socket(uri.getHost(), uri.getPort())) {
            socket.getOutputStream()
                    .write((methodAndPath + " HTTP/1.1\r\n" + host + "Connection: close\r\nContent-Length: 4\r\n"
                                    + String.join("\r\n", headers) + (headers.length == 0 ? "" : "\r\n") + "\r\nblue")
                            .getBytes(StandardCharsets.UTF_8));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    @Test
    void aPageOfAnotherSiteCannotRepairThroughAnAgentOrUi() throws Exception {
        Agent agent = agents.start("a", Map.of(WRITES, true));
        try (RunningInspector ui = RunningInspector.ui(agent.node().address().toString())) {
            for (String server : new String[] {agent.addresses().http(), ui.address}) {
                assertThat(send(server, "GET " + PUT)).startsWith("HTTP/1.1 405");
                for (String header : new String[] {
                    "Origin: http://other.example",
                    "Origin: null",
                    "Sec-Fetch-Site: cross-site",
                    "Sec-Fetch-Site: same-site"
                }) assertThat(send(server, "POST " + PUT, header)).contains("cross-site requests are not allowed");
                assertThat(send(
                                server,
                                "POST " + PUT,
                                "Host: rebound.example",
                                "Origin: http://rebound.example",
                                "Sec-Fetch-Site: same-origin"))
                        .contains("unknown host");
                assertThat(send(server, "GET /")).contains("frame-ancestors 'none'");
                assertThat(send(server, "POST " + PUT + "&dry-run", "Origin: " + server))
                        .contains("put 'mode'", "\"applied\":false");
            }
            assertThat(mode(agent)).isEmpty();

            assertThat(send(ui.address, "POST " + PUT, "Origin: https://proxy.example", "Sec-Fetch-Site: same-origin"))
                    .as("the page itself, behind a proxy that has TLS")
                    .contains("\"applied\":true");
            assertThat(mode(agent)).hasValue("blue");
        }
    }

    @Test
    void onlyTheFullTokenRepairsAndARiskMustBeForced() throws Exception {
        Agent agent = agents.start("a", Map.of(WRITES, true, "http.token", "secret", "http.read-token", "reader"));
        String server = agent.addresses().http();
        assertThat(send(server, "POST " + PUT)).contains("missing or invalid token");
        assertThat(send(server, "POST " + PUT + "&token=reader"))
                .startsWith("HTTP/1.1 403")
                .contains("read-only token");
        assertThat(send(server, "GET /v1/repairs?token=reader")).contains("\"refusal\":\"Permission denied");
        assertThat(mode(agent)).isEmpty();

        assertThat(send(server, "GET /v1/repairs?token=secret")).contains("\"refusal\":\"\"");
        send(server, "POST " + PUT + "&token=secret");
        String deleteAll = "POST /v1/repairs/state/delete?collection=config&token=secret";
        assertThat(send(server, deleteAll)).contains("cannot be undone", "\"applied\":false");
        assertThat(send(server, deleteAll + "&force&dry-run")).contains("\"applied\":false");
        assertThat(mode(agent)).hasValue("blue");
        send(server, deleteAll + "&force");
        assertThat(mode(agent)).isEmpty();
        assertThat(send(server, deleteAll.replace("config", "grapevine/external")))
                .startsWith("HTTP/1.1 403");
        for (String repair : new String[] {"import", "discard"})
            assertThat(send(server, "POST /v1/repairs/state/set-aside/" + repair + "?token=secret"))
                    .contains("a has set aside");
    }

    @Test
    void uiTakesAReadOnlyTokenToo() throws Exception {
        Agent agent = agents.start("a", Map.of(WRITES, true));
        Credentials plaintext = new Credentials() {
            @Override
            public List<byte[]> keys() {
                return List.of();
            }

            @Override
            public @Nullable TlsCredentials tls() {
                return null;
            }
        };
        var cluster = new RemoteCluster(new NodeClient(agent.node().address().toString(), "default", plaintext));
        try (ApiServer ui = new DashboardServer(
                        Map.of("GRAPEVINE_HTTP_TOKEN", "secret", "GRAPEVINE_HTTP_READ_TOKEN", "reader"))
                .listen(new InetSocketAddress("127.0.0.1", 0), new RemoteClusterApi(cluster).routes(true, false))) {
            assertThat(send(ui.address(), "POST " + PUT + "&token=reader")).contains("read-only token");
            assertThat(mode(agent)).isEmpty();
            assertThat(send(ui.address(), "POST " + PUT + "&token=secret")).contains("\"applied\":true");
        }
    }

    @Test
    void aNodeThatAllowsNoWritesRefusesAndNamesTheSetting() throws Exception {
        Agent agent = agents.start("a", Map.of());
        for (String request :
                new String[] {"GET /v1/repairs", "POST " + PUT, "POST /v1/repairs/force-leave?member=b&force"})
            assertThat(send(agent.addresses().http(), request)).contains("writes are off on a", WRITES);
        assertThat(mode(agent)).isEmpty();
    }

    @Test
    void whoeverLacksTheKeyOfAClusterNeedsAToken() throws Exception {
        Agent agent = agents.start(
                "a", Map.of(WRITES, true, "key", Base64.getEncoder().encodeToString(new byte[32])));
        assertThat(send(agent.addresses().http(), "POST " + PUT)).contains("encrypted cluster need a token");
        assertThat(mode(agent)).isEmpty();
    }

    @Test
    void anotherHostNeedsAToken() throws Exception {
        Optional<InetAddress> outside = NetworkInterface.networkInterfaces()
                .flatMap(NetworkInterface::inetAddresses)
                .filter(ip -> ip instanceof Inet4Address && !ip.isLoopbackAddress())
                .findFirst();
        Assumptions.assumeTrue(outside.isPresent(), "needs an address besides loopback");
        Agent agent = agents.start(
                "a",
                Map.of(WRITES, true, "http.address", outside.orElseThrow().getHostAddress() + ":0", "http.open", true));
        assertThat(send(agent.addresses().http(), "POST " + PUT)).contains("another host need a token");
        assertThat(mode(agent)).isEmpty();
    }
}
