package dev.grapevine.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.grapevine.Codec;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** What the comparison with a single real Consul cannot show: tokens, zones, several agents and restarts. */
@Timeout(120)
class ConsulReadsIT {
    private static final JsonMapper JSON = new JsonMapper();

    @RegisterExtension
    final TestAgents agents = new TestAgents();

    private int status(Agent agent, String method, String path) throws Exception {
        return agents.send(agent, method, path, "").statusCode();
    }

    private int index(Agent agent, String path) throws Exception {
        return Integer.parseInt(
                agents.get(agent, path).headers().firstValue("X-Consul-Index").orElseThrow());
    }

    @Test
    void theReadTokenReadsEverythingButTheKeysAndWritesNothing() throws Exception {
        Agent a = agents.start("a", Map.of("http.token", "a+b", "http.read-token", "reader"));
        assertThat(status(a, "PUT", "/v1/kv/x?token=a%2Bb")).isEqualTo(200);
        assertThat(status(a, "GET", "/v1/agent/self?token=wrong")).isEqualTo(403);
        for (String path : List.of("/", "/v1/agent/self", "/v1/state"))
            assertThat(status(a, "GET", path + "?token=reader")).as(path).isEqualTo(200);
        for (String request : List.of(
                "PUT /v1/kv/x",
                "DELETE /v1/kv/x",
                "POST /v1/topics/t",
                "PUT /v1/agent/leave",
                "GET /v1/operator/keyring",
                "GET /v1/operator/keyring/")) {
            String[] methodAndPath = request.split(" ", 2);
            assertThat(status(a, methodAndPath[0], methodAndPath[1] + "?token=reader"))
                    .as(request)
                    .isEqualTo(403);
        }
        assertThat(status(a, "GET", "/v1/agent/force-leave/a?token=reader")).isEqualTo(405);
        assertThat(Settings.of(Map.of("http.read-token", "reader"), null, Map.of())
                        .sources()
                        .toString())
                .doesNotContain("reader");
        assertThatThrownBy(() -> agents.start("b", Map.of("http.read-token", "reader")))
                .hasMessageContaining("http.token");
    }

    @Test
    void indexesFitAnIntAndIncreaseAcrossARestart(@TempDir Path directory) throws Exception {
        Map<String, Object> options = Map.of("data-directory", directory.toString());
        Agent a = agents.startReady("a", options);
        int last = 0;
        for (int i = 0; i < 30; i++) {
            agents.put(a, "/v1/kv/x", "v" + i);
            int previous = last;
            last = index(a, "/v1/kv/x");
            assertThat(last).isGreaterThan(previous);
        }
        agents.put(a, "/v1/event/fire/x", "");
        agents.awaitBody(a, "/v1/event/list", "\"x\"");
        assertThat(index(a, "/v1/event/list")).isGreaterThan(1);
        a.close();
        assertThat(index(agents.startReady("a", options), "/v1/kv/x")).isGreaterThan(last);
    }

    @Test
    void namesWithEqualHashCodesDoNotShareAnIndex() throws Exception {
        Agent a = agents.startReady("a", Map.of());
        int before = index(a, "/v1/kv/Aa");
        agents.put(a, "/v1/kv/BB", "x");
        assertThat(index(a, "/v1/kv/Aa")).isEqualTo(before);
    }

    @Test
    void aRemoteWriteEndsAWaitOnAPrefixEvenWithTheIndexOfAnotherAgent() throws Exception {
        Agent a = agents.startReady("a", Map.of());
        Agent b = agents.startReady("b", Map.of());
        try (ExecutorService thread = Executors.newSingleThreadExecutor()) {
            Future<HttpResponse<String>> waiting =
                    thread.submit(() -> agents.get(a, "/v1/kv/app/co?recurse&index=" + Integer.MAX_VALUE));
            await().atMost(Duration.ofSeconds(30)).until(() -> {
                agents.put(b, "/v1/kv/app/config/color", UUID.randomUUID().toString());
                return waiting.isDone();
            });
            assertThat(waiting.get().body()).contains("app/config/color");
        }
    }

    @Test
    void theOwnZoneIsPreferredWhileItHasAUsableInstance() throws Exception {
        Agent a = agents.startReady("a", Map.of("tags.zone", "east", "http.prefer-zone", true));
        Agent b = agents.startReady("b", Map.of("tags.zone", "west"));
        agents.put(
                a,
                "/v1/agent/service/register",
                "{'Name': 'web', 'ID': 'web-east', 'Check': {'TTL': '1h', 'Status': 'passing'}}");
        agents.put(b, "/v1/agent/service/register", "{'Name': 'web', 'ID': 'web-west', 'Tags': ['v2']}");
        for (String path : List.of("/v1/health/service/web", "/v1/catalog/service/web")) {
            for (Agent agent : List.of(a, b))
                for (String id : List.of("web-east", "web-west"))
                    agents.awaitBody(agent, path + "?prefer-zone=false", id);
            assertThat(agents.get(a, path).body()).contains("web-east").doesNotContain("web-west");
            assertThat(agents.get(a, path + "?tag=v2").body()).contains("web-west");
            assertThat(agents.get(b, path).body()).contains("web-east", "web-west");
            assertThat(agents.get(b, path + "?prefer-zone").body())
                    .contains("web-west")
                    .doesNotContain("web-east");
        }
        agents.put(a, "/v1/agent/check/fail/service:web-east", "");
        agents.awaitBody(a, "/v1/health/service/web?passing", "web-west");
    }

    @Test
    void coordinatesAndFilteredEventsReachOtherAgents() throws Exception {
        Agent a = agents.startReady("a", Map.of());
        Agent b = agents.startReady("b", Map.of());
        agents.awaitBody(a, "/v1/coordinate/nodes", "\"Node\":\"b\"");
        assertThat(JSON.readTree(agents.get(a, "/v1/coordinate/node/B").body()).at("/0/Coord/Vec"))
                .hasSize(8);

        await().atMost(TestAgents.TIMEOUT).until(() -> {
            agents.put(a, "/v1/event/fire/only-b?node=b", "");
            return agents.get(b, "/v1/event/list").body().contains("only-b");
        });
        agents.put(a, "/v1/event/fire/all", "");
        assertThat(agents.awaitBody(a, "/v1/event/list", "\"all\"")).doesNotContain("only-b");
    }

    @Test
    void theAgentDescribesItselfAsNomadAndTelegrafExpect() throws Exception {
        Agent a = agents.startReady("a", Map.of());
        JsonNode self = JSON.readTree(agents.get(a, "/v1/agent/self").body());
        assertThat(self.at("/Config/Version").asString()).isEqualTo("1.8.0");
        assertThat(self.at("/DebugConfig/DNSPort").asInt()).isEqualTo(TestAgents.dnsPort(a));
        assertThat(JSON.readTree(agents.get(a, "/v1/agent/metrics").body())
                        .path("Timestamp")
                        .asString())
                .matches("\\d{4}-\\d\\d-\\d\\d \\d\\d:\\d\\d:\\d\\d \\+0000 UTC");
    }

    @Test
    void noAgentShowsHalfATreeWhileItIsDeleted() throws Exception {
        Agent a = agents.startReady("a", Map.of());
        Agent b = agents.startReady("b", Map.of());
        int keys = 3_000;
        a.node()
                .state()
                .lwwMap("kv", Codec.BYTES)
                .putAll(IntStream.range(0, keys).boxed().collect(Collectors.toMap(i -> "t/" + i, i -> new byte[9])))
                .join()
                .replicatedToAll()
                .join();
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            List<Future<?>> readers = new ArrayList<>();
            for (Agent agent : List.of(a, b))
                readers.add(threads.submit(() -> {
                    for (HttpResponse<String> tree; (tree = agents.get(agent, "/v1/kv/t/?keys")).statusCode() != 404; )
                        assertThat(JSON.readTree(tree.body()).size()).isEqualTo(keys);
                    return true;
                }));
            assertThat(status(a, "DELETE", "/v1/kv/t?recurse")).isEqualTo(200);
            for (Future<?> reader : readers) reader.get();
        }
    }
}
