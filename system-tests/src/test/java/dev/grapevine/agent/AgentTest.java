package dev.grapevine.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Grapevine;
import dev.grapevine.Service;
import dev.grapevine.ServiceRegistry.Instance;
import dev.grapevine.agent.http.Browser;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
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
import java.nio.file.attribute.FileTime;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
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

/** Three agents on one computer, asked as programs ask them. */
@Timeout(120)
class AgentTest {
    private final HttpClient http = HttpClient.newHttpClient();
    private final List<Agent> agents = new ArrayList<>();

    private Agent start(String name, Map<String, Object> more) {
        Map<String, Object> options = new java.util.HashMap<>(Map.of(
                "name", name, "bind", "127.0.0.1:0", "http.address", "127.0.0.1:0", "dns.address", "127.0.0.1:0"));
        if (!agents.isEmpty())
            options.put("join", List.of("127.0.0.1:" + agents.getFirst().node().port()));
        options.putAll(more);
        Agent agent = Agent.start(Settings.of(options, null, Map.of()));
        agents.add(agent);
        return agent;
    }

    @AfterEach
    void closeAll() {
        agents.forEach(Agent::close);
    }

    private HttpRequest.Builder request(Agent agent, String path) {
        return HttpRequest.newBuilder(URI.create(agent.httpAddress() + path)).timeout(Duration.ofSeconds(60));
    }

    private HttpResponse<String> get(Agent agent, String path) throws Exception {
        return http.send(request(agent, path).build(), BodyHandlers.ofString());
    }

    private void put(Agent agent, String path, String body) throws Exception {
        HttpResponse<String> answer = http.send(
                request(agent, path).PUT(BodyPublishers.ofString(body)).build(), BodyHandlers.ofString());
        assertThat(answer.statusCode()).as(path + ": " + answer.body()).isEqualTo(200);
    }

    private String await(Agent agent, String path, String wanted) throws Exception {
        while (true) {
            HttpResponse<String> answer = get(agent, path);
            if (answer.body().contains(wanted)) return answer.body();
            Thread.sleep(50);
        }
    }

    private void awaitWithout(Agent agent, String path, String unwanted) throws Exception {
        while (get(agent, path).body().contains(unwanted)) Thread.sleep(50);
    }

    private static Message ask(Agent agent, String name, int type, boolean stream) throws Exception {
        SimpleResolver resolver =
                new SimpleResolver(new InetSocketAddress(InetAddress.getLoopbackAddress(), agent.dnsPort()));
        resolver.setTCP(stream);
        return resolver.send(Message.newQuery(Record.newRecord(Name.fromString(name), type, DClass.IN)));
    }

    @Test
    void programsFindServicesOfOtherHostsByHttpAndDns() throws Exception {
        Agent a = start("a", Map.of());
        Agent b = start("b", Map.of());
        Agent c = start("c", Map.of());
        String instances = "/v1/health/service/web";
        put(a, "/v1/agent/service/register", """
                {"ID": "web-1", "Name": "web", "Tags": ["v1"], "Port": 8080, "Check": {"TTL": "60s"}}""");
        put(b, "/v1/agent/service/register", """
                {"name": "web", "id": "web-2", "port": 8081, "tags": ["v2"], "meta": {"zone": "x"}, "checks": null}""");
        await(c, instances, "web-1");
        await(c, instances, "web-2");
        assertThat(get(c, instances + "?passing=1").body())
                .doesNotContain("web-1")
                .contains("web-2");
        put(a, "/v1/agent/check/pass/service%3Aweb-1", "");
        await(c, instances + "?passing=true", "web-1");
        assertThat(get(c, instances + "?tag=v2&passing=false").body()).doesNotContain("web-1");
        assertThat(get(c, instances + "?filter=Service.Meta.zone%20%3D%3D%20x").body())
                .doesNotContain("web-1")
                .contains("web-2");

        Message found = ask(c, "web.service.grapevine.", Type.SRV, false);
        assertThat(found.getSection(Section.ANSWER))
                .extracting(each -> ((SRVRecord) each).getPort())
                .containsExactlyInAnyOrder(8080, 8081);
        assertThat(ask(c, "V2.web.service.consul.", Type.A, true).getSection(Section.ANSWER))
                .hasSize(1);
        assertThat(ask(c, "_web._v1.service.consul.", Type.SRV, false).getSection(Section.ANSWER))
                .hasSize(1);
        assertThat(ask(c, "b.node.consul.", Type.A, false).getSection(Section.ANSWER))
                .hasSize(1);
        assertThat(ask(c, "none.service.consul.", Type.A, false).getRcode()).isEqualTo(Rcode.NXDOMAIN);
        assertThat(ask(c, "example.org.", Type.A, false).getRcode()).isEqualTo(Rcode.REFUSED);

        // A held question is answered when the host of an instance dies.
        String index = get(c, instances).headers().firstValue("X-Consul-Index").orElseThrow();
        CompletableFuture<HttpResponse<String>> held = http.sendAsync(
                request(c, instances + "?passing=1&wait=50s&index=" + index).build(), BodyHandlers.ofString());
        put(c, "/v1/agent/service/register", "{\"Name\": \"other\"}");
        assertThat(held).as("another service changed").isNotDone();
        b.node().kill();
        assertThat(held.get(60, TimeUnit.SECONDS).headers().firstValue("X-Consul-Index"))
                .isNotEqualTo(index);
        String left = await(c, instances, "\"critical\"");
        assertThat(left).as("the reason for the verdict").contains("failed");
        assertThat(ask(c, "web.service.consul.", Type.A, false).getSection(Section.ANSWER))
                .hasSize(1);
    }

    @Test
    void servicesAndKeysSurviveARestart(@TempDir Path folder) throws Exception {
        Agent a = start("a", Map.of("directory", folder.toString()));
        put(a, "/v1/agent/service/register", "{\"Name\": \"db\", \"Port\": 5432, \"Meta\": {\"k\": \"v\"}}");
        put(a, "/v1/kv/app/color?flags=18446744073709551615", "blue");
        a.close();
        agents.clear();
        Agent again = start("a", Map.of("directory", folder.toString()));
        assertThat(await(again, "/v1/agent/services", "db")).contains("5432").contains("\"v\"");
        assertThat(await(again, "/v1/kv/app/?recurse=", "app/color"))
                .contains("Ymx1ZQ==")
                .contains("\"Flags\":18446744073709551615");
        HttpResponse<String> missing = get(again, "/v1/kv/none");
        assertThat(missing.statusCode()).isEqualTo(404);
        assertThat(missing.headers().firstValue("X-Consul-Index")).isPresent();
    }

    @Test
    void anAgentThatCrashedKeepsWhatItShouldAndNothingElse(@TempDir Path folder) throws Exception {
        Agent b = start("b", Map.of());
        Map<String, Object> settings =
                Map.of("directory", folder.toString(), "services", List.of(Map.of("Name", "named-by-the-settings")));
        Agent a = start("a", settings);
        put(a, "/v1/agent/service/register", "{\"Name\": \"job\", \"Check\": {\"TTL\": \"1h\"}}");
        put(a, "/v1/agent/check/pass/service:job", "");
        put(a, "/v1/agent/service/register", "{\"Name\": \"db\"}");
        put(a, "/v1/agent/service/maintenance/db?enable=true&reason=repair", "");
        await(b, "/v1/health/service/db", "repair");
        await(b, "/v1/health/service/job?passing", "job");
        await(b, "/v1/catalog/services", "named-by-the-settings");
        a.node().kill();
        a.close();

        Agent again = start("a", Map.of("directory", folder.toString()));
        assertThat(get(again, "/v1/agent/services").body())
                .contains("db", "job")
                .doesNotContain("settings");
        assertThat(get(again, "/v1/agent/health/service/id/job").statusCode()).isEqualTo(200);
        assertThat(get(again, "/v1/agent/health/service/id/db").body()).contains("repair");
        awaitWithout(b, "/v1/catalog/services", "named-by-the-settings");

        again.node().kill();
        again.close();
        Files.writeString(folder.resolve("services.json"), "[{\"registr");
        Agent damaged = start("a", Map.of("directory", folder.toString()));
        assertThat(get(damaged, "/v1/agent/services").body()).isEqualTo("{}");
        assertThat(folder.resolve("services.damaged")).exists();
        awaitWithout(b, "/v1/catalog/services", "db");
    }

    @Test
    void oneBadRegistrationHarmsNoOther() throws Exception {
        Agent a = start("a", Map.of());
        Agent b =
                start("a name too long for a label of DNS, as those of some pods are with their random part", Map.of());
        put(a, "/v1/agent/service/register", """
                {"Name": "com.example.web", "Port": 1, "Meta": {"none": null}}""");
        put(b, "/v1/agent/service/register", "{\"Name\": \"com.example.web\", \"Port\": 2}");
        put(b, "/v1/agent/service/register", """
                {"Name": "com.example.web", "ID": "bad", "Port": 3, "Address": "http://nowhere..example/"}""");
        await(a, "/v1/health/service/com.example.web", "nowhere");
        await(a, "/v1/health/service/com.example.web", "\"Port\":2");
        assertThat(ask(a, "com.example.web.service.consul.", Type.SRV, false).getSection(Section.ANSWER))
                .extracting(each -> ((SRVRecord) each).getPort())
                .containsExactlyInAnyOrder(1, 2);
        assertThat(ask(a, "com.example.web.service.consul.", Type.A, false).getSection(Section.ANSWER))
                .hasSize(1);
        assertThat(ask(a, "service.consul.", Type.NS, false).getRcode())
                .as("a resolver that asks step by step")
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
                .as("what a page can make a browser send")
                .isEqualTo(405);
        assertThat(get(a, "/v1/agent/service").statusCode()).isEqualTo(404);
    }

    @Test
    void aDatagramHasAsManyInstancesAsFit() throws Exception {
        Agent a = start("a", Map.of());
        for (int i = 1; i <= 80; i++) put(a, "/v1/agent/service/register", """
                    {"Name": "web", "ID": "%1$d", "Port": %1$d, "Address": "10.0.0.%1$d"}""".formatted(i));
        await(a, "/v1/health/service/web", "\"10.0.0.80\"");
        for (int type : new int[] {Type.A, Type.SRV}) {
            byte[] bytes = askOnce(a, question(type, DClass.IN).toWire());
            Message part = new Message(bytes);
            assertThat(bytes).hasSizeBetween(400, 512);
            assertThat(part.getHeader().getFlag(Flags.TC)).isTrue();
            assertThat(part.getSection(Section.ANSWER)).hasSizeGreaterThan(8);
            assertThat(ask(a, "web.service.consul.", type, false).getSection(Section.ANSWER))
                    .as("asked again by TCP")
                    .hasSize(80);
        }
    }

    private static Message question(int type, int dnsClass) throws Exception {
        return Message.newQuery(Record.newRecord(Name.fromString("web.service.consul."), type, dnsClass));
    }

    /** One datagram there, and one back. */
    private static byte[] askOnce(Agent agent, byte[] question) throws IOException {
        try (DatagramSocket socket = new DatagramSocket()) {
            socket.setSoTimeout(10_000);
            socket.send(
                    new DatagramPacket(question, question.length, InetAddress.getLoopbackAddress(), agent.dnsPort()));
            DatagramPacket packet = new DatagramPacket(new byte[4_096], 4_096);
            socket.receive(packet);
            return Arrays.copyOf(packet.getData(), packet.getLength());
        }
    }

    /** A client that gets no answer asks again and waits for seconds. */
    @Test
    void aWrongQuestionByDnsIsRefusedAtOnce() throws Exception {
        Agent a = start("a", Map.of());
        put(a, "/v1/agent/service/register", "{\"Name\": \"web\", \"Port\": 80}");
        Message two = question(Type.A, DClass.IN);
        two.addRecord(question(Type.AAAA, DClass.IN).getQuestion(), Section.QUESTION);
        Message ofTheFuture = question(Type.A, DClass.IN);
        ofTheFuture.addRecord(new OPTRecord(1_232, 0, 1), Section.ADDITIONAL);
        assertRefused(a, new Message(7).toWire(), Rcode.FORMERR);
        assertRefused(a, two.toWire(), Rcode.FORMERR);
        assertRefused(a, Arrays.copyOf(question(Type.A, DClass.IN).toWire(), 20), Rcode.FORMERR);
        assertRefused(a, ofTheFuture.toWire(), Rcode.BADVERS);
        assertRefused(a, question(Type.A, DClass.CH).toWire(), Rcode.REFUSED);
        assertRefused(a, question(Type.AXFR, DClass.IN).toWire(), Rcode.REFUSED);
    }

    @Test
    void idleConnectionsKeepNobodyFromAskingByTcp() throws Exception {
        Agent a = start("a", Map.of());
        put(a, "/v1/agent/service/register", "{\"Name\": \"web\", \"Port\": 80}");
        List<Socket> idle = new ArrayList<>();
        try {
            for (int i = 0; i < 200; i++) idle.add(new Socket(InetAddress.getLoopbackAddress(), a.dnsPort()));
            assertThat(ask(a, "web.service.consul.", Type.A, true).getSection(Section.ANSWER))
                    .hasSize(1);
        } finally {
            for (Socket each : idle) each.close();
        }
    }

    @Test
    void aStrangerCannotFillTheMemoryWithHeaders() throws Exception {
        Agent a = start("a", Map.of("http.token", "secret"));
        URI at = URI.create(a.httpAddress());
        try (Socket socket = new Socket(at.getHost(), at.getPort())) {
            socket.setSoTimeout(10_000);
            String start = "GET / HTTP/1.1\r\nX: " + "x".repeat(40_000) + "\r\n"; // its end never comes
            socket.getOutputStream().write(start.getBytes(StandardCharsets.US_ASCII));
            socket.getInputStream().readAllBytes(); // ends, where a server without a limit waits for more
        } catch (SocketException closed) {
            // The agent has not even read everything.
        }
    }

    /** Otherwise every user of this computer could run programs as the agent's user. */
    @Test
    void clientsWithoutATokenLetTheAgentRunNoPrograms() throws Exception {
        Map<String, Object> check = Map.of("Args", List.of("true"), "Interval", "1s");
        Agent a =
                start("a", Map.of("checks.scripts", true, "services", List.of(Map.of("Name", "own", "Check", check))));
        await(a, "/v1/health/service/own?passing", "own");
        for (String[] each : new String[][] {
            {"service", "{\"Name\": \"x\", \"Check\": {\"Args\": [\"true\"], \"Interval\": \"1s\"}}"},
            {"check", "{\"Name\": \"x\", \"ServiceID\": \"own\", \"Script\": \"true\", \"Interval\": \"1s\"}"}
        }) {
            HttpRequest request = request(a, "/v1/agent/" + each[0] + "/register")
                    .PUT(BodyPublishers.ofString(each[1]))
                    .build();
            HttpResponse<String> refused = http.send(request, BodyHandlers.ofString());
            assertThat(refused.statusCode()).isEqualTo(403);
            assertThat(refused.body()).contains("http.token");
        }
        Agent b = start("b", Map.of("checks.scripts", true, "http.token", "secret"));
        HttpRequest request = request(b, "/v1/agent/service/register")
                .header("X-Consul-Token", "secret")
                .PUT(BodyPublishers.ofString(
                        "{\"Name\": \"x\", \"Check\": {\"Args\": [\"true\"], \"Interval\": \"1s\"}}"))
                .build();
        assertThat(http.send(request, BodyHandlers.ofString()).statusCode()).isEqualTo(200);
    }

    private static void assertRefused(Agent agent, byte[] question, int code) throws IOException {
        Message answer = new Message(askOnce(agent, question));
        assertThat(answer.getRcode()).isEqualTo(code);
        assertThat(answer.getSection(Section.ANSWER)).isEmpty();
    }

    @Test
    void newSettingsWithAFaultChangeNothing() throws Exception {
        Map<String, Object> db = Map.of("Name", "db");
        Map<String, Object> fresh = Map.of("Name", "fresh");
        Agent a = start("a", Map.of("services", List.of(db)));
        for (Map<String, Object> bad : List.of(
                fresh,
                Map.<String, Object>of("Name", "x", "Prot", 80),
                Map.<String, Object>of("Name", "x", "Check", Map.of("TCP", "x:1")))) {
            Settings settings = Settings.of(Map.of("services", List.of(fresh, bad)), null, Map.of());
            assertThatThrownBy(() -> a.reload(settings)).isInstanceOf(IllegalArgumentException.class);
        }
        Settings heavy = Settings.of(Map.of("services", List.of(fresh), "tags.weight", "2.5"), null, Map.of());
        assertThatThrownBy(() -> a.reload(heavy)).hasMessageContaining("the tag weight is a whole number");
        assertThatThrownBy(() -> Settings.of(Map.of("dns.ttl", "soon"), null, Map.of()))
                .isInstanceOf(IllegalArgumentException.class);
        assertThat(get(a, "/v1/agent/services").body()).contains("db").doesNotContain("fresh");

        Settings before = Settings.of(Map.of(), null, Map.of());
        Settings after = Settings.of(Map.of("services", List.of(fresh), "http.token", "x"), null, Map.of());
        assertThat(after.changedSince(before)).containsExactly("http.token");
        a.reload(after);
        assertThat(get(a, "/v1/agent/services").body()).contains("fresh").doesNotContain("db");
    }

    @Test
    void aServiceThatFlapsWakesNobodyWhoFollowsTheList() throws Exception {
        Agent a = start("a", Map.of());
        put(a, "/v1/agent/service/register", "{\"Name\": \"web\", \"Check\": {\"TTL\": \"1h\"}}");
        await(a, "/v1/catalog/services", "web");
        String list = index(a, "/v1/catalog/services");
        String web = index(a, "/v1/health/service/web");
        put(a, "/v1/agent/check/pass/service:web", "");
        await(a, "/v1/health/service/web?passing", "web");
        assertThat(index(a, "/v1/health/service/web")).isNotEqualTo(web);
        assertThat(index(a, "/v1/catalog/services")).isEqualTo(list);
        put(a, "/v1/agent/service/register", "{\"Name\": \"web\", \"Tags\": [\"new\"]}");
        await(a, "/v1/catalog/services", "new");
        assertThat(get(a, "/v1/catalog/services?wait=60s&index=" + list).body()).contains("new");
    }

    private String index(Agent agent, String path) throws Exception {
        return get(agent, path).headers().firstValue("X-Consul-Index").orElseThrow();
    }

    @Test
    void checksThatAreAddedLeaveTheOthersTheirNames() throws Exception {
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

    /** Whether the other side closes a connection within a second. */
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

    /** A server that accepts connections, and one that never ends its answer, must not pile up runs. */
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
            await(a, "/v1/health/service/web", "\"critical\"");
            while (runs.get() < 2) Thread.sleep(50);
            assertThat(overlaps).hasValue(0);
        }
    }

    @Test
    void anIndexIsThereForAnyNumberOfNames() throws Exception {
        Changes changes = new Changes();
        for (int i = 0; i < 200_000; i++) changes.changed("service-" + i);
        long index = changes.index("web");
        changes.await("web", index, Duration.ZERO);
        changes.changed("web");
        assertThat(changes.index("web")).isGreaterThan(index);
    }

    @Test
    void anAgentThatIsCutOffCanKeepWhatItKnew() throws Exception {
        Agent a = start("a", Map.of("keep-when-cut-off", true));
        Agent b = start("b", Map.of());
        put(b, "/v1/agent/service/register", "{\"Name\": \"web\", \"Port\": 80}");
        await(a, "/v1/health/service/web?passing", "\"Port\":80");
        b.node().kill();
        await(a, "/v1/state", "\"cutOffSince\":\"2");
        await(a, "/v1/members", "failed");
        assertThat(get(a, "/v1/health/service/web?passing").body()).contains("\"Port\":80");
    }

    /** The last host that is left is restarted. */
    @Test
    void anAgentThatFindsNobodyAnswersWhatItKnowsAndNeverNobody() throws Exception {
        Map<String, Object> alone = Map.of(
                "join",
                List.of("127.0.0.1:1"),
                "services",
                List.of(Map.of("Name", "web", "Port", 80), Map.of("Name", "ill", "Check", Map.of("TTL", "1h"))));
        Agent a = start("a", alone);
        assertThat(get(a, "/v1/health/service/web").statusCode()).as("at first").isEqualTo(503);
        HttpResponse<String> own = awaitSuccess(a, "/v1/health/service/web?passing");
        assertThat(own.body()).contains("\"Port\":80");
        assertThat(own.headers().firstValue("X-Consul-KnownLeader")).hasValue("false");
        assertThat(ask(a, "web.service.consul.", Type.SRV, false).getSection(Section.ANSWER))
                .hasSize(1);
        for (String path : List.of(
                "/v1/health/service/ill?passing", "/v1/health/service/none", "/v1/catalog/services", "/v1/kv/x"))
            assertThat(get(a, path).statusCode()).as(path).isEqualTo(503);
        assertThat(ask(a, "ill.service.consul.", Type.A, false).getRcode()).isEqualTo(Rcode.SERVFAIL);
        assertThat(get(a, "/v1/state").body()).contains("not caught up");
    }

    private HttpResponse<String> awaitSuccess(Agent agent, String path) throws Exception {
        while (true) {
            HttpResponse<String> answer = get(agent, path);
            if (answer.statusCode() == 200) return answer;
            Thread.sleep(50);
        }
    }

    @Test
    void anAgentOwnsNoKeysOfTheApplicationsBesideIt() throws Exception {
        Agent a = start("a", Map.of());
        try (Grapevine worker =
                Grapevine.start("worker", "127.0.0.1:" + a.node().port())) {
            worker.awaitMembers(2, Duration.ofSeconds(60));
            for (int i = 0; i < 50; i++)
                assertThat(worker.ring("jobs").owner("job-" + i)).contains("worker");
        }
    }

    @Test
    void oneMemberWithOddValuesHidesNothing() throws Exception {
        String odd = "back\\slash ü " + "x".repeat(300);
        Agent a = start("a", Map.of("tags", Map.of("odd", odd, "usual", "1")));
        Message found = ask(a, "a.node.consul.", Type.TXT, true);
        assertThat(found.getSection(Section.ANSWER))
                .extracting(each -> ((TXTRecord) each)
                        .getStringsAsByteArrays().stream()
                                .map(part -> new String(part, StandardCharsets.ISO_8859_1))
                                .collect(Collectors.joining()))
                .containsExactlyInAnyOrder(
                        new String(("odd=" + odd).getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1),
                        "usual=1",
                        "weight=0");

        try (Grapevine other = Grapevine.start("other", "127.0.0.1:" + a.node().port())) {
            other.rpc().onRequest("grapevine/view", call -> call.respond("no JSON"));
            a.node().awaitMembers(2, Duration.ofSeconds(60));
            assertThat(await(a, "/v1/views", "members"))
                    .isEqualTo("[{\"members\":[\"a\"],\"doubts\":{},\"error\":\"\"}]");
        }
        HttpResponse<String> mistyped = http.send(
                request(a, "/v1/agent/join/no-such-host.invalid")
                        .PUT(BodyPublishers.noBody())
                        .build(),
                BodyHandlers.ofString());
        assertThat(mistyped.body()).contains("no host");
    }

    @Test
    void aClientThatComesAgainReceivesTheEventsThatItMissed() throws Exception {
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
    void suspectHostsAreFoundOnlyIfThereAreNoOthers() {
        Agent a = start("a", Map.of());
        Member alive = a.node().members().getFirst();
        Instance sure = new Instance(alive, Service.named("web"));
        Instance doubted = new Instance(alive.withStatus(Status.SUSPECT, 0), Service.named("web"));
        assertThat(DnsNames.surest(List.of(doubted, sure))).containsExactly(sure);
        assertThat(DnsNames.surest(List.of(doubted))).containsExactly(doubted);
    }

    /** As Spring Cloud Consul does. */
    @Test
    void aServiceThatRegistersTheNameOfItsHostIsFoundByAddress() {
        Member host = start("shop-7", Map.of()).node().members().getFirst();
        for (String own : List.of("", "SHOP-7", "shop-7.example.org"))
            assertThat(DnsNames.host(new Instance(host, Service.named("web").address(own))))
                    .isEqualTo("127.0.0.1");
        assertThat(DnsNames.host(new Instance(host, Service.named("web").address("db.example.org"))))
                .isEqualTo("db.example.org");
    }

    @Test
    void aMessageIsFollowedThroughTheTree() throws Exception {
        Agent a = start("a", Map.of());
        start("b", Map.of());
        start("c", Map.of());
        a.node().awaitMembers(3, Duration.ofSeconds(60));
        JsonNode done = JsonMapper.shared()
                .readTree(http.send(
                                request(a, "/v1/topics/news?delivery")
                                        .POST(BodyPublishers.ofString("hello"))
                                        .build(),
                                BodyHandlers.ofString())
                        .body());
        List<String> had = new ArrayList<>();
        for (JsonNode each : done.path("way")) {
            if (had.isEmpty()) assertThat(each.path("from").isNull()).isTrue();
            else assertThat(had).contains(each.path("from").asString());
            had.add(each.path("member").asString());
        }
        assertThat(had).containsExactlyInAnyOrder("a", "b", "c").startsWith("a");
    }

    /** Makes a new key with its certificate, as two PEM files. */
    private static void certify(Path folder, String name) throws Exception {
        Path store = folder.resolve(name + ".p12");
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
                folder.resolve("key.pem"),
                pem("PRIVATE KEY", keys.getKey("x", "secret".toCharArray()).getEncoded()));
        Files.writeString(
                folder.resolve("chain.pem"),
                pem("CERTIFICATE", keys.getCertificate("x").getEncoded()));
    }

    private static String pem(String kind, byte[] bytes) {
        return "-----BEGIN " + kind + "-----\n" + Base64.getMimeEncoder().encodeToString(bytes) + "\n-----END " + kind
                + "-----\n";
    }

    @Test
    void answersByHttpsWithTheCertificateOfToday(@TempDir Path folder) throws Exception {
        certify(folder, "first");
        Path chain = folder.resolve("chain.pem");
        Path key = folder.resolve("key.pem");
        assertThatThrownBy(() ->
                        start("a", Map.of("http.certificate", chain.toString(), "http.private-key", chain.toString())))
                .hasMessageContaining("openssl");
        Agent a = start("a", Map.of("http.certificate", chain.toString(), "http.private-key", key.toString()));
        assertThat(a.httpAddress()).startsWith("https://127.0.0.1:");
        assertThat(subject(a)).isEqualTo("CN=first");

        Agent b = start("b", Map.of());
        for (boolean skip : new boolean[] {true, false})
            put(b, "/v1/agent/service/register", """
                {"Name": "skip-%1$s", "Check": {"HTTP": "%2$s/v1/agent/self", "Interval": "1s", "TLSSkipVerify": %1$s}}""".formatted(skip, a.httpAddress()));
        await(b, "/v1/health/service/skip-true?passing", "skip-true");
        await(b, "/v1/health/service/skip-false", "certification path");

        FileTime before = Files.getLastModifiedTime(chain);
        certify(folder, "renewed");
        Files.setLastModifiedTime(chain, FileTime.from(before.toInstant().plusSeconds(9)));
        assertThat(subject(a)).isEqualTo("CN=renewed");
    }

    private static String subject(Agent agent) throws Exception {
        URI at = URI.create(agent.httpAddress());
        try (SSLSocket socket =
                (SSLSocket) TrustEverybody.context().getSocketFactory().createSocket(at.getHost(), at.getPort())) {
            return ((X509Certificate) socket.getSession().getPeerCertificates()[0])
                    .getSubjectX500Principal()
                    .getName();
        }
    }

    @Test
    void refusesWhatCannotBeOrMustNotBe() throws Exception {
        assertThatThrownBy(() -> start("a", Map.of("http.address", "0.0.0.0:0")))
                .hasMessageContaining("http.token");
        assertThatThrownBy(() -> Settings.of(Map.of(), Path.of("/none"), Map.of()))
                .hasMessageContaining("cannot be read");
        Agent a = start("a", Map.of("http.token", "secret"));
        assertThat(get(a, "/v1/agent/self").statusCode()).isEqualTo(403);
        HttpRequest withToken =
                request(a, "/v1/agent/self").header("X-Consul-Token", "secret").build();
        assertThat(http.send(withToken, BodyHandlers.ofString()).body()).contains("\"NodeName\":\"a\"");

        assertThat(get(a, "/").headers().firstValue("WWW-Authenticate"))
                .as("a browser asks")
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
        for (String[] each : new String[][] {
            {"/v1/kv/x?cas=0", "consensus"},
            {"/v1/session/create", "consensus"},
            {"/v1/txn", "consensus"},
            {"/v1/event/fire/" + "x".repeat(9_000), "bytes"},
            {"/v1/agent/service/register", "Name"},
            {"/v1/agent/check/pass/none", "no check"}
        }) {
            HttpResponse<String> refused = http.send(
                    request(b, each[0]).PUT(BodyPublishers.ofString("{}")).build(), BodyHandlers.ofString());
            assertThat(refused.statusCode()).as(each[0]).isGreaterThanOrEqualTo(400);
            assertThat(refused.body()).contains(each[1]);
        }
        HttpRequest page = request(b, "/v1/agent/self")
                .header("Origin", "http://elsewhere.example")
                .build();
        assertThat(http.send(page, BodyHandlers.ofString()).statusCode()).isEqualTo(403);
        assertThat(get(b, "/").headers().firstValue("Content-Security-Policy"))
                .as("in a frame, another site could make a person click here")
                .hasValueSatisfying(policy -> assertThat(policy).contains("frame-ancestors 'none'"));
    }

    @Test
    void aBrowserShowsTheClusterLive(@TempDir Path folder) throws Exception {
        Agent a = start("a", Map.of());
        Agent b = start("b", Map.of());
        put(b, "/v1/agent/service/register", "{\"Name\": \"<b>web\", \"Port\": 80}");
        try (Browser browser = new Browser(folder)) {
            browser.open(a.httpAddress() + "/");
            browser.awaitText("#services", "<b>web");
            browser.awaitText("#summary", "2 alive");
            assertThat(browser.run("getComputedStyle(document.body).getPropertyValue('--paper')"))
                    .as("a color that all pages share")
                    .isNotEmpty();
            browser.run("document.querySelector('#message input').value = 'hello'");
            browser.run("document.querySelector('#message button').click()");
            browser.awaitText("#delivery", "2 of 2 members");
            assertThat(browser.parts()).contains("services-part", "map-part", "traffic-part", "message-part");
            browser.run(
                    "[...document.querySelectorAll('#members button')].find(each => each.innerText == 'b').focus()");
            b.node().kill();
            browser.awaitText("#members", "failed");
            assertThat(browser.run("document.activeElement.innerText"))
                    .as("the keyboard stays at a member whose row has changed")
                    .isEqualTo("b");
            browser.awaitText("#events", "b failed");
            browser.awaitText("#trouble", "Nobody has answered");
            browser.awaitText("#services", "0 of 1");
            browser.run("document.querySelector('#search').value = 'none'; showMembers");
            browser.run("document.querySelector('#search').dispatchEvent(new Event('input'))");
            assertThat(browser.run("'' + document.querySelectorAll('#members tr').length"))
                    .isEqualTo("0");
        }
    }

    @Test
    void theServiceOfAFailedHostGoesAfterTheTimeInItsRegistration() throws Exception {
        Agent a = start("a", Map.of());
        Agent b = start("b", Map.of());
        start("c", Map.of());
        put(b, "/v1/agent/service/register", "{\"Name\": \"mail\"}");
        put(
                b,
                "/v1/agent/service/register",
                "{\"Name\": \"web\", \"Check\": {\"TTL\": \"1h\", \"Status\": \"passing\", \"DeregisterCriticalServiceAfter\": \"200ms\"}}");
        await(a, "/v1/catalog/services", "{\"mail\":[],\"web\":[]}");
        await(a, "/v1/catalog/nodes", "\"c\"");
        b.node().kill();
        await(a, "/v1/catalog/services", "{\"mail\":[]}");
    }

    @Test
    void aFailedHostCanBeRemovedTwiceAndALiveOneNotAtAll() throws Exception {
        Agent a = start("a", Map.of());
        Agent b = start("b", Map.of());
        await(a, "/v1/catalog/nodes", "\"b\"");
        HttpRequest leave = request(a, "/v1/agent/force-leave/b")
                .PUT(BodyPublishers.noBody())
                .build();
        assertThat(http.send(leave, BodyHandlers.ofString()).statusCode()).isEqualTo(409);
        b.node().kill();
        await(a, "/v1/members", "failed");
        HttpRequest one = request(a, "/v1/catalog/deregister")
                .PUT(BodyPublishers.ofString("{\"Node\": \"b\", \"ServiceID\": \"web\"}"))
                .build();
        assertThat(http.send(one, BodyHandlers.ofString()).body()).contains("name the Node alone");
        put(a, "/v1/catalog/deregister", "{\"Node\": \"b\"}");
        put(a, "/v1/catalog/deregister", "{\"Node\": \"b\"}");
    }

    @Test
    void theListsOfNodesAndServicesHeedNearAndFilters() throws Exception {
        Agent a = start("a", Map.of());
        Agent b = start("b", Map.of("tags.rack", "two"));
        put(a, "/v1/agent/service/register", "{\"Name\": \"web\", \"Port\": 80}");
        put(b, "/v1/agent/service/register", "{\"Name\": \"mail\", \"Port\": 25}");
        await(a, "/v1/catalog/services", "{\"mail\":[],\"web\":[]}");
        assertThat(get(a, "/v1/catalog/services?filter=ServicePort==80").body())
                .contains("web")
                .doesNotContain("mail");
        assertThat(get(a, "/v1/catalog/services?node-meta=rack:two").body())
                .contains("mail")
                .doesNotContain("web");
        assertThat(get(a, "/v1/catalog/nodes?near=b").body()).containsSubsequence("\"b\"", "\"a\"");
    }
}
