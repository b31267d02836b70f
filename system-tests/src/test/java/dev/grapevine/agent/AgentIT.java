package dev.grapevine.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.microsoft.playwright.Page;
import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth;
import dev.grapevine.RpcException;
import dev.grapevine.system.Chromium;
import java.io.IOException;
import java.io.OutputStream;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.OPTRecord;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.SRVRecord;
import org.xbill.DNS.Section;
import org.xbill.DNS.SimpleResolver;
import org.xbill.DNS.TXTRecord;
import org.xbill.DNS.Type;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Runs agents in this process and uses them over HTTP and DNS, as clients do. */
@Timeout(120)
class AgentIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final HttpClient http = HttpClient.newHttpClient();
    private final List<Agent> agents = new ArrayList<>();

    private Settings reloaded;

    private void reload(Agent agent, Settings settings) {
        reloaded = settings;
        agent.reload();
    }

    private Agent start(String name, Map<String, Object> overrides) {
        Map<String, Object> options = new HashMap<>(Map.of(
                "name", name, "bind", "127.0.0.1:0", "http.address", "127.0.0.1:0", "dns.address", "127.0.0.1:0"));
        if (!agents.isEmpty())
            options.put("join", List.of("127.0.0.1:" + agents.getFirst().node().port()));
        options.putAll(overrides);
        Agent agent = Agent.start(Settings.of(options, null, Map.of()), () -> reloaded);
        agents.add(agent);
        return agent;
    }

    @AfterEach
    void closeAll() {
        agents.forEach(Agent::close);
    }

    private HttpRequest.Builder request(Agent agent, String path) {
        return HttpRequest.newBuilder(URI.create(agent.addresses().http() + path))
                .timeout(Duration.ofSeconds(60));
    }

    private HttpResponse<String> get(Agent agent, String path) throws Exception {
        return http.send(request(agent, path).build(), BodyHandlers.ofString());
    }

    private void put(Agent agent, String path, String body) throws Exception {
        HttpResponse<String> response = http.send(
                request(agent, path).PUT(BodyPublishers.ofString(body)).build(), BodyHandlers.ofString());
        assertThat(response.statusCode()).as(path + ": " + response.body()).isEqualTo(200);
    }

    private String awaitBody(Agent agent, String path, String expected) {
        return await().atMost(TIMEOUT).until(() -> get(agent, path).body(), body -> body.contains(expected));
    }

    private void awaitWithout(Agent agent, String path, String unexpected) {
        await().atMost(TIMEOUT).until(() -> get(agent, path).body(), body -> !body.contains(unexpected));
    }

    private static Message dnsQuery(Agent agent, String name, int type, boolean tcp) throws Exception {
        SimpleResolver resolver =
                new SimpleResolver(new InetSocketAddress(InetAddress.getLoopbackAddress(), TestAgents.dnsPort(agent)));
        resolver.setTCP(tcp);
        return resolver.send(Message.newQuery(Record.newRecord(Name.fromString(name), type, DClass.IN)));
    }

    /** A member without the handler passes for one that is no agent, and so would be left out of the answer. */
    @Test
    void aRequestThatArrivesWhileAnAgentStartsWaitsForItsHandler(@TempDir Path directory) throws Exception {
        Grapevine first = start("first", Map.of()).node();
        var view = first.rpc().method("grapevine/view", Codec.BYTES, Codec.BYTES);
        Path pipe = directory.resolve(
                "index"); // the agent reads it after its node has started, and blocks until it is written
        assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor())
                .isZero();
        CompletableFuture<Agent> second =
                CompletableFuture.supplyAsync(() -> start("second", Map.of("data-directory", directory.toString())));
        await().atMost(TIMEOUT).until(() -> first.members().size() == 2);

        CompletableFuture<?> request = view.request("second", new byte[0], TIMEOUT);
        assertThat(view.request("second", new byte[0], Duration.ofSeconds(1))).failsWithin(TIMEOUT);
        Files.writeString(pipe, "1");
        second.join();

        assertThat(request).succeedsWithin(TIMEOUT);
        assertThat(first.rpc().method("unknown", Codec.BYTES, Codec.BYTES).request("second", new byte[0], TIMEOUT))
                .failsWithin(TIMEOUT)
                .withThrowableThat()
                .havingCause()
                .isInstanceOfSatisfying(
                        RpcException.class, e -> assertThat(e.reason()).isEqualTo(RpcException.Reason.NO_HANDLER));
    }

    @Test
    void clientsFindRemoteServicesByHttpAndDns() throws Exception {
        Agent a = start("a", Map.of());
        Agent b = start("b", Map.of());
        Agent c = start("c", Map.of());
        String instances = "/v1/health/service/web";
        put(a, "/v1/agent/service/register", """
                {"ID": "web-1", "Name": "web", "Tags": ["v1"], "Port": 8080, "Check": {"TTL": "60s"}}""");
        put(b, "/v1/agent/service/register", """
                {"name": "web", "id": "web-2", "port": 8081, "tags": ["v2"], "meta": {"zone": "x"}, "checks": null}""");
        awaitBody(c, instances, "web-1");
        awaitBody(c, instances, "web-2");
        assertThat(get(c, instances + "?passing=1").body())
                .doesNotContain("web-1")
                .contains("web-2");
        put(a, "/v1/agent/check/pass/service%3Aweb-1", "");
        awaitBody(c, instances + "?passing=true", "web-1");
        assertThat(get(c, instances + "?tag=v2&passing=false").body()).doesNotContain("web-1");
        assertThat(get(c, instances + "?filter=Service.Meta.zone%20%3D%3D%20x").body())
                .doesNotContain("web-1")
                .contains("web-2");

        Message found = dnsQuery(c, "web.service.grapevine.", Type.SRV, false);
        assertThat(found.getSection(Section.ANSWER))
                .extracting(record -> ((SRVRecord) record).getPort())
                .containsExactlyInAnyOrder(8080, 8081);
        assertThat(dnsQuery(c, "V2.web.service.consul.", Type.A, true).getSection(Section.ANSWER))
                .hasSize(1);
        assertThat(dnsQuery(c, "_web._v1.service.consul.", Type.SRV, false).getSection(Section.ANSWER))
                .hasSize(1);
        assertThat(dnsQuery(c, "b.node.consul.", Type.A, false).getSection(Section.ANSWER))
                .hasSize(1);
        assertThat(dnsQuery(c, "none.service.consul.", Type.A, false).getRcode())
                .isEqualTo(Rcode.NXDOMAIN);
        assertThat(dnsQuery(c, "example.org.", Type.A, false).getRcode()).isEqualTo(Rcode.REFUSED);

        // A blocking query returns when the host of an instance fails.
        String index = get(c, instances).headers().firstValue("X-Consul-Index").orElseThrow();
        CompletableFuture<HttpResponse<String>> blocked = http.sendAsync(
                request(c, instances + "?passing=1&wait=50s&index=" + index).build(), BodyHandlers.ofString());
        put(c, "/v1/agent/service/register", "{\"Name\": \"other\"}");
        assertThat(blocked).as("another service changed").isNotDone();
        b.node().kill();
        assertThat(index(blocked.get(40, TimeUnit.SECONDS))).isGreaterThan(Long.parseLong(index));
        String afterFailure = awaitBody(c, instances, "\"critical\"");
        assertThat(afterFailure).as("the evidence for the failure").contains("failed");
        assertThat(dnsQuery(c, "web.service.consul.", Type.A, false).getSection(Section.ANSWER))
                .hasSize(1);
    }

    @Test
    void servicesAndKeysSurviveARestart(@TempDir Path directory) throws Exception {
        Agent a = start("a", Map.of("data-directory", directory.toString()));
        put(a, "/v1/agent/service/register", "{\"Name\": \"db\", \"Port\": 5432, \"Meta\": {\"k\": \"v\"}}");
        put(a, "/v1/kv/app/color?flags=18446744073709551615", "blue");
        a.close();
        agents.clear();
        Agent restarted = start("a", Map.of("data-directory", directory.toString()));
        assertThat(awaitBody(restarted, "/v1/agent/services", "db"))
                .contains("5432")
                .contains("\"v\"");
        assertThat(awaitBody(restarted, "/v1/kv/app/?recurse=", "app/color"))
                .contains("Ymx1ZQ==")
                .contains("\"Flags\":18446744073709551615");
        HttpResponse<String> missing = get(restarted, "/v1/kv/none");
        assertThat(missing.statusCode()).isEqualTo(404);
        assertThat(missing.headers().firstValue("X-Consul-Index")).isPresent();
    }

    @Test
    void theKeyValueStoreIsAnOrdinaryMapForOtherTools() throws Exception {
        Agent a = start("a", Map.of());
        var map = a.node().state().lwwMap("kv", Codec.STRING);
        map.put("short", "blue").join();
        map.put("long", "hello operators of the world").join();
        put(a, "/v1/kv/other", "green");

        assertThat(get(a, "/v1/kv/short?raw").body()).isEqualTo("blue");
        assertThat(get(a, "/v1/kv/long?raw").body()).isEqualTo("hello operators of the world");
        assertThat(get(a, "/v1/kv/long").body()).contains("\"Flags\":0,");
        assertThat(map.get("other")).contains("green");
    }

    @Test
    void aKeyWithATtlExpiresAndWakesItsWatchers() throws Exception {
        Agent a = start("a", Map.of());
        awaitBody(a, "/v1/state", "\"ready\":true");
        put(a, "/v1/kv/long?ttl=1h", "x");
        put(a, "/v1/kv/short?ttl=500ms", "x");
        for (HttpResponse<String> read = get(a, "/v1/kv/short"); read.statusCode() != 404; ) {
            HttpRequest watch =
                    request(a, "/v1/kv/short?wait=5m&index=" + index(read)).build();
            read = http.sendAsync(watch, BodyHandlers.ofString()).get(30, TimeUnit.SECONDS);
        }
        assertThat(get(a, "/v1/kv/?keys").body()).contains("long").doesNotContain("short");
        for (String bad : List.of("-1s", "0s", "10", "")) {
            HttpRequest write = request(a, "/v1/kv/bad?ttl=" + bad)
                    .PUT(HttpRequest.BodyPublishers.noBody())
                    .build();
            HttpResponse<String> refused = http.send(write, BodyHandlers.ofString());
            assertThat(refused.statusCode()).as(bad).isEqualTo(400);
            assertThat(refused.body()).startsWith("ttl must be");
        }
    }

    @Test
    void aCrashedAgentRestoresOnlyPersistentRegistrations(@TempDir Path directory) throws Exception {
        Agent b = start("b", Map.of());
        Map<String, Object> settings = Map.of(
                "data-directory", directory.toString(), "services", List.of(Map.of("Name", "named-by-the-settings")));
        Agent a = start("a", settings);
        put(a, "/v1/agent/service/register", "{\"Name\": \"job\", \"Check\": {\"TTL\": \"1h\"}}");
        put(a, "/v1/agent/check/pass/service:job", "");
        put(a, "/v1/agent/service/register", "{\"Name\": \"db\"}");
        put(a, "/v1/agent/service/maintenance/db?enable=true&reason=repair", "");
        awaitBody(b, "/v1/health/service/db", "repair");
        awaitBody(b, "/v1/health/service/job?passing", "job");
        awaitBody(b, "/v1/catalog/services", "named-by-the-settings");
        a.node().kill();
        a.close();

        Agent restarted = start("a", Map.of("data-directory", directory.toString()));
        assertThat(get(restarted, "/v1/agent/services").body())
                .contains("db", "job")
                .doesNotContain("settings");
        assertThat(get(restarted, "/v1/agent/health/service/id/job").statusCode())
                .isEqualTo(200);
        assertThat(get(restarted, "/v1/agent/health/service/id/db").body()).contains("repair");
        awaitWithout(b, "/v1/catalog/services", "named-by-the-settings");

        restarted.node().kill();
        restarted.close();
        Files.writeString(directory.resolve("services/entries/log"), "[{\"ke\n");
        Agent damaged = start("a", Map.of("data-directory", directory.toString()));
        assertThat(get(damaged, "/v1/agent/services").body()).isEqualTo("{}");
        assertThat(damaged.node().health().reasons().toString()).contains("SERVICE_NOT_REGISTERED", "log.damaged");
        awaitWithout(b, "/v1/catalog/services", "db");
    }

    @Test
    void anInvalidRegistrationDoesNotAffectOthers() throws Exception {
        Agent a = start("a", Map.of());
        Agent b =
                start("a name too long for a label of DNS, as those of some pods are with their random part", Map.of());
        put(a, "/v1/agent/service/register", """
                {"Name": "com.example.web", "Port": 1, "Meta": {"none": null}}""");
        put(b, "/v1/agent/service/register", "{\"Name\": \"com.example.web\", \"Port\": 2}");
        put(b, "/v1/agent/service/register", """
                {"Name": "com.example.web", "ID": "bad", "Port": 3, "Address": "http://nowhere..example/"}""");
        awaitBody(a, "/v1/health/service/com.example.web", "nowhere");
        awaitBody(a, "/v1/health/service/com.example.web", "\"Port\":2");
        assertThat(dnsQuery(a, "com.example.web.service.consul.", Type.SRV, false)
                        .getSection(Section.ANSWER))
                .extracting(record -> ((SRVRecord) record).getPort())
                .containsExactlyInAnyOrder(1, 2);
        assertThat(dnsQuery(a, "com.example.web.service.consul.", Type.A, false).getSection(Section.ANSWER))
                .hasSize(1);
        assertThat(dnsQuery(a, "service.consul.", Type.NS, false).getRcode())
                .as("QNAME minimisation")
                .isEqualTo(Rcode.NOERROR);

        for (String bad : List.of(
                "{\"Name\": \"x\", \"Check\": {\"TTL\": \"soon\"}}",
                "{\"Name\": \"x\", \"Port\": \"http\"}",
                "{\"Name\": \"x\", \"Check\": {\"TCP\": \"localhost:1\", \"Interval\": \"1s\", \"Timeout\": \"x\"}}",
                "{\"Name\": \"x\", \"Meta\": {\"long\": \"" + "x".repeat(20_000) + "\"}}"))
            assertThat(http.send(
                                    request(a, "/v1/agent/service/register")
                                            .PUT(BodyPublishers.ofString(bad))
                                            .build(),
                                    BodyHandlers.ofString())
                            .statusCode())
                    .as(bad)
                    .isEqualTo(400);
        assertThat(get(a, "/v1/agent/services").body()).doesNotContain("\"x\"");
        assertThat(get(a, "/v1/agent/service/deregister/com.example.web").statusCode())
                .as("a GET, which any web page can trigger")
                .isEqualTo(405);
        assertThat(get(a, "/v1/agent/service").statusCode()).isEqualTo(404);
    }

    @Test
    void aUdpResponseIsTruncatedToFit() throws Exception {
        Agent a = start("a", Map.of());
        for (int i = 1; i <= 80; i++) put(a, "/v1/agent/service/register", """
                    {"Name": "web", "ID": "%1$d", "Port": %1$d, "Address": "10.0.0.%1$d"}""".formatted(i));
        awaitBody(a, "/v1/health/service/web", "\"10.0.0.80\"");
        for (int type : new int[] {Type.A, Type.SRV}) {
            byte[] bytes = udpExchange(a, dnsMessage(type, DClass.IN).toWire());
            Message part = new Message(bytes);
            assertThat(bytes).hasSizeBetween(400, 512);
            assertThat(part.getHeader().getFlag(Flags.TC)).isTrue();
            assertThat(part.getSection(Section.ANSWER)).hasSizeGreaterThan(8);
            assertThat(dnsQuery(a, "web.service.consul.", type, false).getSection(Section.ANSWER))
                    .as("retried over TCP")
                    .hasSize(80);
        }
    }

    private static Message dnsMessage(int type, int dnsClass) throws Exception {
        return Message.newQuery(Record.newRecord(Name.fromString("web.service.consul."), type, dnsClass));
    }

    /** Sends one UDP query and returns the raw response. */
    private static byte[] udpExchange(Agent agent, byte[] question) throws IOException {
        try (DatagramSocket socket = new DatagramSocket()) {
            socket.setSoTimeout(10_000);
            socket.send(new DatagramPacket(
                    question, question.length, InetAddress.getLoopbackAddress(), TestAgents.dnsPort(agent)));
            DatagramPacket packet = new DatagramPacket(new byte[4_096], 4_096);
            socket.receive(packet);
            return Arrays.copyOf(packet.getData(), packet.getLength());
        }
    }

    /** A client that gets no response would retry for seconds. */
    @Test
    void anInvalidDnsQueryGetsAnErrorResponse() throws Exception {
        Agent a = start("a", Map.of());
        put(a, "/v1/agent/service/register", "{\"Name\": \"web\", \"Port\": 80}");
        Message two = dnsMessage(Type.A, DClass.IN);
        two.addRecord(dnsMessage(Type.AAAA, DClass.IN).getQuestion(), Section.QUESTION);
        Message unknownEdnsVersion = dnsMessage(Type.A, DClass.IN);
        unknownEdnsVersion.addRecord(new OPTRecord(1_232, 0, 1), Section.ADDITIONAL);
        assertRcode(a, new Message(7).toWire(), Rcode.FORMERR);
        assertRcode(a, two.toWire(), Rcode.FORMERR);
        assertRcode(a, Arrays.copyOf(dnsMessage(Type.A, DClass.IN).toWire(), 20), Rcode.FORMERR);
        assertRcode(a, unknownEdnsVersion.toWire(), Rcode.BADVERS);
        assertRcode(a, dnsMessage(Type.A, DClass.CH).toWire(), Rcode.REFUSED);
        assertRcode(a, dnsMessage(Type.AXFR, DClass.IN).toWire(), Rcode.REFUSED);
    }

    @Test
    void idleConnectionsDoNotBlockDnsOverTcp() throws Exception {
        Agent a = start("a", Map.of());
        put(a, "/v1/agent/service/register", "{\"Name\": \"web\", \"Port\": 80}");
        List<Socket> idle = new ArrayList<>();
        try {
            for (int i = 0; i < 200; i++) idle.add(new Socket(InetAddress.getLoopbackAddress(), TestAgents.dnsPort(a)));
            assertThat(dnsQuery(a, "web.service.consul.", Type.A, true).getSection(Section.ANSWER))
                    .hasSize(1);
        } finally {
            for (Socket socket : idle) socket.close();
        }
    }

    @Test
    void theHeaderSizeIsLimitedBeforeAuthentication() throws Exception {
        Agent a = start("a", Map.of("http.token", "secret"));
        URI uri = URI.create(a.addresses().http());
        try (Socket socket = new Socket(uri.getHost(), uri.getPort())) {
            socket.setSoTimeout(10_000);
            String start = "GET / HTTP/1.1\r\nX: " + "x".repeat(40_000) + "\r\n"; // the header section never ends
            socket.getOutputStream().write(start.getBytes(StandardCharsets.US_ASCII));
            socket.getInputStream().readAllBytes(); // would block if the server had no limit
        } catch (SocketException closed) {
            // The agent closed the connection before reading everything.
        }
    }

    /** Otherwise any local user could run programs as the agent's user. */
    @Test
    void registeringAScriptCheckRequiresAToken() throws Exception {
        Map<String, Object> check = Map.of("Args", List.of("true"), "Interval", "1s");
        Agent a =
                start("a", Map.of("checks.scripts", true, "services", List.of(Map.of("Name", "own", "Check", check))));
        awaitBody(a, "/v1/health/service/own?passing", "own");
        for (String[] row : new String[][] {
            {"service", "{\"Name\": \"x\", \"Check\": {\"Args\": [\"true\"], \"Interval\": \"1s\"}}"},
            {"check", "{\"Name\": \"x\", \"ServiceID\": \"own\", \"Script\": \"true\", \"Interval\": \"1s\"}"}
        }) {
            HttpRequest request = request(a, "/v1/agent/" + row[0] + "/register")
                    .PUT(BodyPublishers.ofString(row[1]))
                    .build();
            HttpResponse<String> rejected = http.send(request, BodyHandlers.ofString());
            assertThat(rejected.statusCode()).isEqualTo(403);
            assertThat(rejected.body()).contains("http.token");
        }
        Agent b = start("b", Map.of("checks.scripts", true, "http.token", "secret"));
        HttpRequest request = request(b, "/v1/agent/service/register")
                .header("X-Consul-Token", "secret")
                .PUT(BodyPublishers.ofString(
                        "{\"Name\": \"x\", \"Check\": {\"Args\": [\"true\"], \"Interval\": \"1s\"}}"))
                .build();
        assertThat(http.send(request, BodyHandlers.ofString()).statusCode()).isEqualTo(200);
    }

    private static void assertRcode(Agent agent, byte[] question, int code) throws IOException {
        Message response = new Message(udpExchange(agent, question));
        assertThat(response.getRcode()).isEqualTo(code);
        assertThat(response.getSection(Section.ANSWER)).isEmpty();
    }

    @Test
    void anInvalidReloadChangesNothing() throws Exception {
        Map<String, Object> db = Map.of("Name", "db");
        Map<String, Object> fresh = Map.of("Name", "fresh");
        Agent a = start("a", Map.of("services", List.of(db)));
        for (Map<String, Object> bad : List.of(
                fresh,
                Map.<String, Object>of("Name", "x", "Prot", 80),
                Map.<String, Object>of("Name", "x", "Check", Map.of("TCP", "x:1")))) {
            Settings settings = Settings.of(Map.of("services", List.of(fresh, bad)), null, Map.of());
            assertThatThrownBy(() -> reload(a, settings)).isInstanceOf(IllegalArgumentException.class);
        }
        Map<String, Object> invalidWeight = Map.of("services", List.of(fresh), "tags.weight", "2.5");
        assertThatThrownBy(() -> reload(a, Settings.of(invalidWeight, null, Map.of())))
                .hasMessageContaining("tag weight must be an integer");
        assertThatThrownBy(() -> Settings.of(Map.of("dns.ttl", "soon"), null, Map.of()))
                .isInstanceOf(IllegalArgumentException.class);
        assertThat(get(a, "/v1/agent/services").body()).contains("db").doesNotContain("fresh");

        Settings before = Settings.of(Map.of(), null, Map.of());
        Settings after = Settings.of(Map.of("services", List.of(fresh), "http.token", "x"), null, Map.of());
        assertThat(after.changedSince(before)).containsExactly("http.token");
        reload(a, after);
        assertThat(get(a, "/v1/agent/services").body()).contains("fresh").doesNotContain("db");
    }

    @Test
    void aHealthChangeLeavesTheIndexOfTheServiceList() throws Exception {
        Agent a = start("a", Map.of());
        put(a, "/v1/agent/service/register", "{\"Name\": \"web\", \"Check\": {\"TTL\": \"1h\"}}");
        awaitBody(a, "/v1/catalog/services", "web");
        String list = index(a, "/v1/catalog/services");
        String web = index(a, "/v1/health/service/web");
        put(a, "/v1/agent/check/pass/service:web", "");
        awaitBody(a, "/v1/health/service/web?passing", "web");
        assertThat(index(a, "/v1/health/service/web")).isNotEqualTo(web);
        assertThat(index(a, "/v1/catalog/services")).isEqualTo(list);
        put(a, "/v1/agent/service/register", "{\"Name\": \"web\", \"Tags\": [\"new\"]}");
        awaitBody(a, "/v1/catalog/services", "new");
        assertThat(get(a, "/v1/catalog/services?wait=60s&index=" + list).body()).contains("new");
    }

    private static long index(HttpResponse<String> response) {
        return response.headers().firstValueAsLong("X-Consul-Index").orElseThrow();
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            /v1/health/service/web | /v1/agent/service/register | {"Name": "web", "Port": 8081} | 8081
            /v1/catalog/services   | /v1/agent/service/register | {"Name": "mail"}              | mail
            /v1/kv/color           | /v1/kv/color               | blue                          | Ymx1ZQ==
            /v1/event/list         | /v1/event/fire/deploy      | now                           | deploy
            """)
    void aBlockingQueryReturnsOnAChangeAndNotBefore(String watched, String path, String body, String expected)
            throws Exception {
        Agent a = start("a", Map.of());
        Agent b = start("b", Map.of());
        put(b, "/v1/agent/service/register", "{\"Name\": \"web\", \"Port\": 8080}");
        awaitBody(a, "/v1/state", "\"ready\":true");
        awaitBody(a, "/v1/catalog/services", "web");
        // Listeners run asynchronously, so the index can still advance just after the service becomes visible.
        await().atMost(TIMEOUT).until(() -> {
            long current = index(get(a, watched));
            return current == index(get(a, watched + "?wait=500ms&index=" + current));
        });
        long before = index(get(a, watched));

        CompletableFuture<HttpResponse<String>> blocked =
                http.sendAsync(request(a, watched + "?wait=5m&index=" + before).build(), BodyHandlers.ofString());
        put(b, "/v1/kv/unrelated", "x");
        awaitBody(a, "/v1/kv/unrelated", "unrelated");
        await().during(Duration.ofSeconds(1)).until(() -> !blocked.isDone());

        put(b, path, body);
        HttpResponse<String> response = blocked.get(30, TimeUnit.SECONDS);
        assertThat(response.body()).contains(expected);
        assertThat(index(response)).isGreaterThan(before);
    }

    private String index(Agent agent, String path) throws Exception {
        return get(agent, path).headers().firstValue("X-Consul-Index").orElseThrow();
    }

    @Test
    void addingACheckKeepsTheIdsOfOthers() throws Exception {
        Agent a = start("a", Map.of());
        put(a, "/v1/agent/service/register", "{\"Name\": \"web\", \"Check\": {\"TTL\": \"1h\"}}");
        for (int i = 0; i < 3; i++)
            put(a, "/v1/agent/check/register", "{\"Name\": \"disk\", \"service_id\": \"web\", \"TTL\": \"1h\"}");
        put(a, "/v1/agent/check/pass/service:web", "");
        put(a, "/v1/agent/check/pass/disk", "");
        assertThat(get(a, "/v1/agent/health/service/id/web").statusCode()).isEqualTo(200);
        put(a, "/v1/agent/check/deregister/disk", "");
        assertThat(get(a, "/v1/agent/checks").body()).contains("service:web").doesNotContain("disk");
    }

    /** Returns whether the peer closes the connection within a second. */
    private static boolean isClosed(Socket socket) throws IOException {
        socket.setSoTimeout(1_000);
        try {
            while (socket.getInputStream().read() >= 0) continue;
            return true;
        } catch (SocketTimeoutException open) {
            return false;
        } catch (IOException reset) {
            return true;
        }
    }

    /** Runs must not pile up against a server that never finishes its response. */
    @Test
    void aCheckThatHangsRunsOnceAtATimeAndFails() throws Exception {
        Agent a = start("a", Map.of());
        AtomicInteger runs = new AtomicInteger();
        AtomicInteger overlaps = new AtomicInteger();
        try (ServerSocket server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            Thread.ofPlatform().daemon().start(() -> {
                Socket last = null;
                try {
                    while (true) {
                        Socket next = server.accept();
                        if (last != null && !isClosed(last)) overlaps.incrementAndGet();
                        last = next;
                        runs.incrementAndGet();
                        next.getOutputStream()
                                .write("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nx"
                                        .getBytes(StandardCharsets.US_ASCII));
                    }
                } catch (IOException closed) {
                    // the end of the test
                }
            });
            put(a, "/v1/agent/service/register", """
                    {"Name": "web", "Check": {"HTTP": "http://127.0.0.1:%d/", "Interval": "1s", "Timeout": "3s",
                     "Status": "passing"}}""".formatted(server.getLocalPort()));
            awaitBody(a, "/v1/health/service/web", "\"critical\"");
            await().atMost(TIMEOUT).until(() -> runs.get() >= 2);
            assertThat(overlaps).hasValue(0);
        }
    }

    @Test
    void anIsolatedAgentCanServeTheLastKnownHealth() throws Exception {
        Agent a = start("a", Map.of("keep-health-when-isolated", true));
        Agent b = start("b", Map.of());
        put(b, "/v1/agent/service/register", "{\"Name\": \"web\", \"Port\": 80}");
        awaitBody(a, "/v1/health/service/web?passing", "\"Port\":80");
        b.node().kill();
        awaitBody(a, "/v1/state", "\"isolatedSince\":\"2");
        awaitBody(a, "/v1/members", "failed");
        assertThat(get(a, "/v1/health/service/web?passing").body()).contains("\"Port\":80");
    }

    @Test
    void aNewClusterThatWaitsForASeedDoesNotLookReady() throws Exception {
        Agent a = start("a", Map.of("join", List.of("127.0.0.1:9")));
        Agent b = start(
                "b",
                Map.of("join", List.of("127.0.0.1:9", "127.0.0.1:" + a.node().port())));
        b.node().awaitMembers(2);
        assertThat(get(b, "/v1/status/leader").body()).contains("\"\"");
        assertThat(get(b, "/readyz").statusCode()).isEqualTo(503);
        assertThat(get(b, "/livez").statusCode()).isEqualTo(200);
        assertThat(awaitBody(b, "/v1/catalog/nodes", "seeds")).doesNotContain("Exception");
    }

    @Test
    void anAgentStartsWithoutSilentSeedsAfterTheColdStartTimeout() throws Exception {
        Agent patient = start("a", Map.of("join", List.of("127.0.0.1:1")));
        Agent impatient = start("b", Map.of("join", List.of("127.0.0.1:1"), "cold-start-timeout", "100ms"));
        assertThat(awaitSuccess(impatient, "/v1/catalog/service/web").body()).isEqualToIgnoringWhitespace("[]");
        assertThat(get(patient, "/v1/catalog/service/web?stale").statusCode()).isEqualTo(503);
    }

    /** The only remaining host restarts, and none of its seeds respond. */
    @Test
    void anUnsyncedAgentServesLocalServicesButNoEmptyResults() throws Exception {
        Map<String, Object> alone = Map.of(
                "join",
                List.of("127.0.0.1:1"),
                "services",
                List.of(Map.of("Name", "web", "Port", 80), Map.of("Name", "down", "Check", Map.of("TTL", "1h"))));
        Agent a = start("a", alone);
        assertThat(get(a, "/v1/health/service/web").statusCode()).as("at first").isEqualTo(503);
        HttpResponse<String> ownHost = awaitSuccess(a, "/v1/health/service/web?passing");
        assertThat(ownHost.body()).contains("\"Port\":80");
        assertThat(ownHost.headers().firstValue("X-Consul-KnownLeader")).hasValue("false");
        assertThat(dnsQuery(a, "web.service.consul.", Type.SRV, false).getSection(Section.ANSWER))
                .hasSize(1);
        for (String path : List.of(
                "/v1/health/service/down?passing", "/v1/health/service/none", "/v1/catalog/services", "/v1/kv/x"))
            assertThat(get(a, path).statusCode()).as(path).isEqualTo(503);
        assertThat(dnsQuery(a, "down.service.consul.", Type.A, false).getRcode())
                .isEqualTo(Rcode.SERVFAIL);
        assertThat(get(a, "/v1/state").body()).contains("initial sync");
    }

    @Test
    void anAgentWhoseStateLagsDoesNotAnswerAsIfItWereFresh() throws Exception {
        Agent a = start("a", Map.of("max-stale", "0s", "services", List.of(Map.of("Name", "web", "Port", 80))));
        String web = "/v1/health/service/web";
        try (Grapevine slow = Grapevine.builder("slow")
                .stateBytesPerSecond(1_024)
                .seeds(a.node().address().toString())
                .start()) {
            slow.initialSync().join();
            assertThat(awaitSuccess(a, web + "?consistent").headers().firstValue("X-Consul-KnownLeader"))
                    .hasValue("true");
            assertThat(get(a, web + "?max_stale=1ns").statusCode()).isEqualTo(200);
            // Each takes a minute to arrive, and backpressure holds up the later ones. So nothing waits for them.
            for (int i = 0; i < 16; i++) slow.state().lwwMap("m", Codec.BYTES).put("k" + i, new byte[64 << 10]);

            awaitBody(a, "/v1/state", "last known to be current");
            HttpResponse<String> stale = get(a, web + "?stale");
            assertThat(stale.body()).contains("\"Port\":80");
            assertThat(stale.headers().firstValue("X-Consul-KnownLeader")).hasValue("false");
            assertThat(stale.headers().firstValueAsLong("X-Consul-LastContact").orElseThrow())
                    .isGreaterThanOrEqualTo(5_000);
            assertThat(get(a, web + "?max_stale=1h").statusCode()).isEqualTo(200);
            assertThat(Stream.of(web, web + "?consistent", web + "?max_stale=1s", "/v1/kv/x")
                            .map(path -> http.sendAsync(request(a, path).build(), BodyHandlers.ofString()))
                            .toList())
                    .allSatisfy(response -> assertThat(response.join().statusCode())
                            .isEqualTo(response.join().uri().getQuery() == null ? 503 : 500));
            assertThat(dnsQuery(a, "web.service.consul.", Type.A, false).getRcode())
                    .isEqualTo(Rcode.SERVFAIL);
            assertThat(get(a, "/v1/status/leader").body()).contains("\"\"");
            assertThat(get(a, "/v1/agent/metrics?format=prometheus").body())
                    .contains("grapevine_unhealthy{feature=\"state\",node=\"a\",reason=\"state_lagging\"} 1");
            slow.kill();
        }
    }

    @Test
    void anAgentThatIsCatchingUpDoesNotClaimToHaveDeletedAllThatMatches() throws Exception {
        Agent a = start("a", Map.of());
        try (Grapevine slow = Grapevine.builder("slow")
                .stateBytesPerSecond(1_024)
                .seeds(a.node().address().toString())
                .start()) {
            slow.initialSync().join();
            awaitSuccess(a, "/v1/catalog/services?consistent");
            // Each takes a minute to arrive, and backpressure holds up the later ones. So nothing waits for them.
            var kv = slow.state().lwwMap("kv", Codec.BYTES);
            for (int i = 0; i < 16; i++) kv.put("tree/" + i, new byte[64 << 10]);
            awaitBody(a, "/v1/state", "last known to be current");

            assertThat(deleteAllThatMatches(a, "")).allSatisfy(response -> {
                assertThat(response.statusCode()).isEqualTo(500);
                assertThat(response.body()).contains("?stale");
            });
            assertThat(deleteAllThatMatches(a, "stale")).allMatch(response -> response.statusCode() == 200);
            slow.kill();
            put(a, "/v1/catalog/deregister", "{\"Node\": \"rds\"}"); // what only a silent member has is excused
            a.node().kill(); // nobody is left to drain to
        }
    }

    private List<HttpResponse<String>> deleteAllThatMatches(Agent agent, String query) {
        return Stream.of(
                        request(agent, "/v1/kv/tree/?recurse&" + query).DELETE(),
                        request(agent, "/v1/catalog/deregister?" + query)
                                .PUT(BodyPublishers.ofString("{\"Node\": \"rds\"}")))
                .map(request -> http.sendAsync(request.build(), BodyHandlers.ofString()))
                .toList()
                .stream()
                .map(CompletableFuture::join)
                .toList();
    }

    @Test
    void aDualStackMemberIsFoundInBothFamilies() throws Exception {
        assumeTrue(NetworkInterface.getByInetAddress(InetAddress.getByName("::1")) != null, "needs IPv6");
        String loopback =
                NetworkInterface.getByInetAddress(InetAddress.getByName("::1")).getName();
        Agent a = start(
                "a",
                Map.of(
                        "bind",
                        "[::]:0",
                        "advertise",
                        loopback,
                        "allow-plaintext",
                        true,
                        "http.address",
                        "[::1]:0",
                        "services",
                        List.of(Map.of("Name", "web", "Port", 80))));
        awaitBody(a, "/v1/catalog/service/web", "\"lan_ipv6\":\"::1\"");
        for (String name : List.of("web.service.consul.", "a.node.consul."))
            for (int type : new int[] {Type.A, Type.AAAA})
                assertThat(dnsQuery(a, name, type, false).getSection(Section.ANSWER))
                        .extracting(Record::getType)
                        .containsExactly(type);
        assertThat(dnsQuery(a, "web.service.consul.", Type.SRV, false).getSection(Section.ADDITIONAL))
                .extracting(Record::getType)
                .contains(Type.A, Type.AAAA);
    }

    @Test
    void anAgentWithAnInvalidSettingDoesNotJoin() {
        Agent a = start("a", Map.of());
        Map.<String, Object>of(
                        "services",
                        List.of(Map.of("Name", "web", "Check", Map.of("TTL", "soon"))),
                        "transport",
                        "udp",
                        "max-packet-bytes",
                        100,
                        "encryption-mode",
                        "prefer",
                        "max-stale",
                        "long")
                .forEach((name, value) -> assertThatThrownBy(() -> start("b", Map.of(name, value)))
                        .isInstanceOf(IllegalArgumentException.class)
                        .hasMessageStartingWith(name));
        assertThat(a.node().members()).hasSize(1);
    }

    private HttpResponse<String> awaitSuccess(Agent agent, String path) {
        return await().atMost(TIMEOUT).until(() -> get(agent, path), response -> response.statusCode() == 200);
    }

    @Test
    void anAgentOwnsNoRingKeys() throws Exception {
        Agent a = start("a", Map.of());
        try (Grapevine worker =
                Grapevine.start("worker", "127.0.0.1:" + a.node().port())) {
            worker.awaitMembers(2, Duration.ofSeconds(60));
            await().until(worker.ring("jobs")::isStable);
            for (int i = 0; i < 50; i++)
                assertThat(worker.ring("jobs").owner("job-" + i)).contains("worker");
        }
    }

    @Test
    void toleratesUnusualTagsAndInvalidPeerResponses() throws Exception {
        String unusualValue = "back\\slash ü " + "x".repeat(300);
        Agent a = start("a", Map.of("tags", Map.of("odd", unusualValue, "usual", "1")));
        Message found = dnsQuery(a, "a.node.consul.", Type.TXT, true);
        assertThat(found.getSection(Section.ANSWER))
                .extracting(record -> ((TXTRecord) record)
                        .getStringsAsByteArrays().stream()
                                .map(part -> new String(part, StandardCharsets.ISO_8859_1))
                                .collect(Collectors.joining()))
                .containsExactlyInAnyOrder(
                        new String(
                                ("odd=" + unusualValue).getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1),
                        "usual=1");

        try (Grapevine other = Grapevine.start("other", "127.0.0.1:" + a.node().port())) {
            other.rpc().method("grapevine/view", Codec.BYTES, Codec.STRING).onRequest(call -> call.respond("no JSON"));
            a.node().awaitMembers(2, Duration.ofSeconds(60));
            assertThat(awaitBody(a, "/v1/views", "members"))
                    .isEqualTo("[{\"members\":[\"a\"],\"suspicions\":{},\"error\":\"\"}]");
        }
        HttpResponse<String> mistyped = http.send(
                request(a, "/v1/agent/join/no-such-host.invalid")
                        .PUT(BodyPublishers.noBody())
                        .build(),
                BodyHandlers.ofString());
        assertThat(mistyped.body()).contains("unknown host");
    }

    /** The JSON is that of 0.2.0, and frozen: agents of consecutive releases ask each other for their views. */
    @Test
    void viewsAreSentAndReadInTheirReleasedFormat() throws Exception {
        Agent a = start("a", Map.of());
        String seed = "127.0.0.1:" + a.node().port();
        try (Grapevine other = Grapevine.start("other", seed)) {
            var view = other.rpc().method("grapevine/view", Codec.BYTES, Codec.STRING);
            view.onRequest(call -> call.respond("{\"x\":\"suspect\",\"y\":\"failed\"}"));
            try (Grapevine gone = Grapevine.start("gone", seed)) {
                gone.awaitMembers(3, TIMEOUT);
                other.awaitMembers(3, TIMEOUT);
            }

            awaitBody(a, "/v1/views", "[\"other\"],\"suspicions\":{\"x\":\"suspect\",\"y\":\"failed\"}");
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(view.request("a", new byte[0], TIMEOUT)
                                    .get()
                                    .value())
                            .isEqualTo("{\"gone\":\"left\"}"));
        }
    }

    @Test
    void aReconnectingClientReceivesMissedEvents() throws Exception {
        Agent a = start("a", Map.of());
        put(a, "/v1/event/fire/first", "");
        String first = nextEvent(a, "0");
        assertThat(first).contains("\"kind\":\"user-event\",\"subject\":\"first\"");
        put(a, "/v1/event/fire/second", "");
        assertThat(nextEvent(a, first.substring(4, first.indexOf('\n')))).contains("second");
    }

    private String nextEvent(Agent agent, String after) throws Exception {
        HttpRequest follow =
                request(agent, "/v1/events").header("Last-Event-ID", after).build();
        try (Stream<String> lines = http.send(follow, BodyHandlers.ofLines()).body()) {
            return lines.dropWhile(line -> !line.startsWith("id: ")).limit(3).collect(Collectors.joining("\n"));
        }
    }

    @Test
    void whatTheNodeRefusesAsAnArgumentIsABadRequest() throws Exception {
        Agent a = start("a", Map.of());
        String longName = "x".repeat(300);
        Map.of("/v1/topics/" + longName, "", "/v1/queries/" + longName, "", "/v1/queries/q", "x".repeat(1025))
                .forEach((path, body) -> {
                    HttpRequest post =
                            request(a, path).POST(BodyPublishers.ofString(body)).build();
                    HttpResponse<String> response =
                            http.sendAsync(post, BodyHandlers.ofString()).join();
                    assertThat(response.statusCode()).as(path).isEqualTo(400);
                    assertThat(response.body()).contains("bytes");
                });
        HttpRequest near = request(a, "/v1/catalog/nodes?near=" + longName).build();
        assertThat(http.send(near, BodyHandlers.ofString()).statusCode()).isEqualTo(200);
    }

    @Test
    void tracesTheDeliveryPathOfAMessage() throws Exception {
        Agent a = start("a", Map.of());
        start("b", Map.of());
        start("c", Map.of());
        a.node().awaitMembers(3, Duration.ofSeconds(60));
        JsonNode result = JsonMapper.shared()
                .readTree(http.send(
                                request(a, "/v1/topics/news?delivery")
                                        .POST(BodyPublishers.ofString("hello"))
                                        .build(),
                                BodyHandlers.ofString())
                        .body());
        List<String> reached = new ArrayList<>();
        for (JsonNode hop : result.path("path")) {
            if (reached.isEmpty()) assertThat(hop.path("from").isNull()).isTrue();
            else assertThat(reached).contains(hop.path("from").asString());
            reached.add(hop.path("member").asString());
        }
        assertThat(reached).containsExactlyInAnyOrder("a", "b", "c").startsWith("a");
    }

    /** Generates a key pair and writes the key and its certificate as PEM files. */
    private static void generateCertificate(Path directory, String name) throws Exception {
        Path store = directory.resolve(name + ".p12");
        Process keytool = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "keytool")
                                .toString(),
                        "-genkeypair",
                        "-keyalg",
                        "EC",
                        "-alias",
                        "x",
                        "-dname",
                        "CN=" + name,
                        "-storepass",
                        "secret",
                        "-keystore",
                        store.toString())
                .inheritIO()
                .start();
        assertThat(keytool.waitFor()).isZero();
        KeyStore keys = KeyStore.getInstance(store.toFile(), "secret".toCharArray());
        Files.writeString(
                directory.resolve("key.pem"),
                pem("PRIVATE KEY", keys.getKey("x", "secret".toCharArray()).getEncoded()));
        Files.writeString(
                directory.resolve("chain.pem"),
                pem("CERTIFICATE", keys.getCertificate("x").getEncoded()));
    }

    private static String pem(String kind, byte[] bytes) {
        return "-----BEGIN " + kind + "-----\n" + Base64.getMimeEncoder().encodeToString(bytes) + "\n-----END " + kind
                + "-----\n";
    }

    @Test
    void servesHttpsAndReloadsTheCertificate(@TempDir Path directory) throws Exception {
        generateCertificate(directory, "first");
        Path chain = directory.resolve("chain.pem");
        Path key = directory.resolve("key.pem");
        assertThatThrownBy(() ->
                        start("a", Map.of("http.certificate", chain.toString(), "http.private-key", chain.toString())))
                .hasMessageContaining("openssl");
        Agent a = start("a", Map.of("http.certificate", chain.toString(), "http.private-key", key.toString()));
        assertThat(a.addresses().http()).startsWith("https://127.0.0.1:");
        assertThat(subject(a)).isEqualTo("CN=first");

        Agent b = start("b", Map.of());
        for (boolean skip : new boolean[] {true, false})
            put(b, "/v1/agent/service/register", """
                {"Name": "skip-%1$s", "Check": {"HTTP": "%2$s/v1/status/leader", "Interval": "1s", "TLSSkipVerify": %1$s}}""".formatted(
                            skip, a.addresses().http()));
        awaitBody(b, "/v1/health/service/skip-true?passing", "skip-true");
        awaitBody(b, "/v1/health/service/skip-false", "certification path");

        generateCertificate(directory, "renewed");
        await().atMost(TIMEOUT).until(() -> subject(a).equals("CN=renewed"));
    }

    @Test
    void aCertificateFileThatHangsShowsInHealthAndBlocksNoHandshake(@TempDir Path directory) throws Exception {
        generateCertificate(directory, "first");
        Path chain = directory.resolve("chain.pem");
        Path key = directory.resolve("key.pem");
        Agent a = start("a", Map.of("http.certificate", chain.toString(), "http.private-key", key.toString()));
        Path pipe = directory.resolve("pipe"); // without a writer, it blocks its reader as a lost mount does
        assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor())
                .isZero();
        Files.move(pipe, key, StandardCopyOption.ATOMIC_MOVE);
        assertThatThrownBy(() ->
                        start("b", Map.of("http.certificate", chain.toString(), "http.private-key", key.toString())))
                .hasMessageContainingAll("http.private-key", key + " is not a readable file");

        await().atMost(TIMEOUT).until(() -> a.node().health().has(NodeHealth.Kind.TLS_RELOAD_FAILED));
        assertThat(subject(a)).isEqualTo("CN=first");

        OutputStream writer = Files.newOutputStream(key);
        Files.delete(key);
        writer.close();
        generateCertificate(directory, "renewed");
        await().atMost(TIMEOUT).until(() -> !a.node().health().has(NodeHealth.Kind.TLS_RELOAD_FAILED));
        assertThat(subject(a)).isEqualTo("CN=renewed");
    }

    private static String subject(Agent agent) throws Exception {
        URI uri = URI.create(agent.addresses().http());
        try (SSLSocket socket =
                (SSLSocket) trustingAll().getSocketFactory().createSocket(uri.getHost(), uri.getPort())) {
            return ((X509Certificate) socket.getSession().getPeerCertificates()[0])
                    .getSubjectX500Principal()
                    .getName();
        }
    }

    @Test
    void rejectsUnauthorizedAndUnsupportedRequests() throws Exception {
        assertThatThrownBy(() -> start("a", Map.of("http.address", "0.0.0.0:0")))
                .hasMessageContaining("http.token");
        assertThatThrownBy(() -> Settings.of(Map.of(), Path.of("/none"), Map.of()))
                .hasMessageContaining("cannot read");
        Agent a = start("a", Map.of("http.token", "secret"));
        assertThat(get(a, "/v1/agent/self").statusCode()).isEqualTo(403);
        assertThat(get(a, "/v1/status/leader").statusCode()).isEqualTo(200);
        awaitBody(a, "/readyz", "ok");
        put(a, "/v1/agent/service/register?token=secret", "{\"Name\": \"hidden\"}");
        awaitBody(a, "/v1/catalog/services?token=secret", "hidden");
        assertThat(get(a, "/v1/catalog/services").body()).isEqualTo("{}");
        for (String query : List.of("?index=1", "?token=wrong"))
            assertThat(get(a, "/v1/catalog/services" + query).statusCode()).isEqualTo(403);
        HttpRequest withToken =
                request(a, "/v1/agent/self").header("X-Consul-Token", "secret").build();
        assertThat(http.send(withToken, BodyHandlers.ofString()).body()).contains("\"NodeName\":\"a\"");

        assertThat(get(a, "/").headers().firstValue("WWW-Authenticate"))
                .as("makes a browser prompt for the token")
                .isPresent();
        String password = Base64.getEncoder().encodeToString("any:secret".getBytes(StandardCharsets.US_ASCII));
        HttpRequest browser =
                request(a, "/").header("Authorization", "Basic " + password).build();
        assertThat(http.send(browser, BodyHandlers.ofString()).body()).contains("<html");

        Agent b = start("b", Map.of());
        HttpRequest image = request(b, "/v1/agent/join/elsewhere.example")
                .header("User-Agent", "Mozilla/5.0")
                .build();
        assertThat(http.send(image, BodyHandlers.ofString()).statusCode()).isEqualTo(405);
        for (String[] row : new String[][] {
            {"/v1/kv/x?cas=0", "consensus"},
            {"/v1/session/create", "consensus"},
            {"/v1/txn", "consensus"},
            {"/v1/event/fire/" + "x".repeat(9_000), "bytes"},
            {"/v1/agent/service/register", "Name"},
            {"/v1/agent/check/pass/none", "unknown check"}
        }) {
            HttpResponse<String> rejected = http.send(
                    request(b, row[0]).PUT(BodyPublishers.ofString("{}")).build(), BodyHandlers.ofString());
            assertThat(rejected.statusCode()).as(row[0]).isGreaterThanOrEqualTo(400);
            assertThat(rejected.body()).contains(row[1]);
        }
        HttpRequest page = request(b, "/v1/agent/self")
                .header("Origin", "http://elsewhere.example")
                .build();
        assertThat(http.send(page, BodyHandlers.ofString()).statusCode()).isEqualTo(403);
        assertThat(get(b, "/").headers().firstValue("Content-Security-Policy"))
                .as("prevents clickjacking")
                .hasValueSatisfying(policy -> assertThat(policy).contains("frame-ancestors 'none'"));
    }

    @Test
    void theDashboardUpdatesLive() throws Exception {
        Agent a = start("a", Map.of());
        Agent b = start("b", Map.of());
        put(b, "/v1/agent/service/register", "{\"Name\": \"<b>web\", \"Port\": 80}");
        try (Chromium browser = new Chromium()) {
            Page page = browser.page();
            page.navigate(a.addresses().http() + "/");
            browser.awaitText("#services", "<b>web");
            browser.awaitText("#summary", "2 alive");
            assertThat(page.evaluate("getComputedStyle(document.body).getPropertyValue('--paper')"))
                    .as("a color from the shared theme")
                    .isNotEqualTo("");

            page.click("nav a:text-is('Network')");
            page.fill("#message input", "hello");
            page.click("#message button");
            browser.awaitText("#delivery", "2 of 2 nodes");
            browser.awaitText("#map-part", "From a");
            assertThat(browser.sections()).contains("map-part", "message-part");
            page.goBack();

            page.focus("#members a:text-is('b')");
            b.node().kill();
            browser.awaitText("#members", "failed");
            assertThat(page.locator(":focus").innerText())
                    .as("the focus survives an update of the row")
                    .isEqualTo("b");
            browser.awaitText("#events", "b failed");
            browser.awaitText("#error", "No node has responded");
            browser.awaitText("#services", "0 of 1");

            page.fill("#search", "none");
            assertThat(page.locator("#members tr").count()).isZero();
        }
    }

    @Test
    void aFailedHostsServiceIsDeregisteredAfterItsTimeout() throws Exception {
        Agent a = start("a", Map.of());
        Agent b = start("b", Map.of("checks.min-deregister-after", "0s"));
        start("c", Map.of());
        put(b, "/v1/agent/service/register", "{\"Name\": \"mail\"}");
        put(
                b,
                "/v1/agent/service/register",
                "{\"Name\": \"web\", \"Check\": {\"TTL\": \"1h\", \"Status\": \"passing\", \"DeregisterCriticalServiceAfter\": \"200ms\"}}");
        awaitBody(a, "/v1/catalog/services", "{\"mail\":[],\"web\":[]}");
        awaitBody(a, "/v1/catalog/nodes", "\"c\"");
        b.node().kill();
        awaitBody(a, "/v1/catalog/services", "{\"mail\":[]}");
    }

    @Test
    void deregisteringANodeIsIdempotentAndRequiresItToHaveFailed() throws Exception {
        Agent a = start("a", Map.of("allow-management-writes", true));
        Agent b = start("b", Map.of());
        awaitBody(a, "/v1/catalog/nodes", "\"b\"");
        HttpRequest leave = request(a, "/v1/agent/force-leave/b")
                .PUT(BodyPublishers.noBody())
                .build();
        assertThat(http.send(leave, BodyHandlers.ofString()).statusCode()).isEqualTo(409);
        b.node().kill();
        awaitBody(a, "/v1/members", "failed");
        HttpRequest deregisterService = request(a, "/v1/catalog/deregister")
                .PUT(BodyPublishers.ofString("{\"Node\": \"b\", \"ServiceID\": \"web\"}"))
                .build();
        assertThat(http.send(deregisterService, BodyHandlers.ofString()).body()).contains("only the Node");
        put(a, "/v1/catalog/deregister", "{\"Node\": \"b\"}");
        put(a, "/v1/catalog/deregister", "{\"Node\": \"b\"}");
    }

    @Test
    void nodeAndServiceListsHonorNearAndFilters() throws Exception {
        Agent a = start("a", Map.of());
        Agent b = start("b", Map.of("tags.rack", "two"));
        put(a, "/v1/agent/service/register", "{\"Name\": \"web\", \"Port\": 80}");
        put(b, "/v1/agent/service/register", "{\"Name\": \"mail\", \"Port\": 25}");
        awaitBody(a, "/v1/catalog/services", "{\"mail\":[],\"web\":[]}");
        assertThat(get(a, "/v1/catalog/services?filter=ServicePort==80").body())
                .contains("web")
                .doesNotContain("mail");
        assertThat(get(a, "/v1/catalog/services?node-meta=rack:two").body())
                .contains("mail")
                .doesNotContain("web");
        assertThat(get(a, "/v1/catalog/nodes?near=b").body()).containsSubsequence("\"b\"", "\"a\"");
    }

    @Test
    void startupErrorsNameTheAgentsSettings() {
        assertThatThrownBy(() -> start("a", Map.of("key", "short")))
                .hasMessageStartingWith("key must be 32 bytes in Base64");
        assertThatThrownBy(() -> start("a", Map.of("advertise", "192.0.2.1")))
                .hasMessageContainingAll("key is not set", "or allow-plaintext");
    }

    private static SSLContext trustingAll() throws GeneralSecurityException {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, SslContextFactory.TRUST_ALL_CERTS, null);
        return context;
    }
}
