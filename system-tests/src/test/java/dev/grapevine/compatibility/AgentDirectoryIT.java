package dev.grapevine.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.awaitility.Awaitility.await;

import dev.grapevine.agent.Agent;
import dev.grapevine.agent.Settings;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class AgentDirectoryIT {
    static void record(Path sample) throws Exception {
        try (Agent agent = start(sample)) {
            send(agent, "PUT", "/v1/agent/service/register", """
    {"Name": "web", "Port": 80, "Tags": ["blue"], "Meta": {"team": "shop"}, "Check": {"TTL": "10m", "Notes": "noted"}}""");
            send(agent, "PUT", "/v1/agent/check/pass/service:web", "");
            send(agent, "PUT", "/v1/catalog/register", """
    {"Node": "external", "Address": "192.0.2.1", "Service": {"Service": "db", "Port": 5432}}""");
            send(agent, "PUT", "/v1/kv/kept?flags=42", "value");
            send(agent, "PUT", "/v1/kv/tree/removed", "value");
            send(agent, "DELETE", "/v1/kv/tree/?recurse", "");
            check(agent);
        }
    }

    @ParameterizedTest
    @MethodSource("dev.grapevine.compatibility.Releases#all")
    void anAgentRecoversEverythingThatTheReleaseWrote(Path release, @TempDir Path directory) throws Exception {
        Releases.copy(release.resolve("agent"), directory);

        try (Agent agent = start(directory)) {
            check(agent);
        }

        Set<String> sampled = new HashSet<>();
        for (Path each : Releases.all())
            sampled.addAll(Releases.contents(each.resolve("agent")).keySet());
        assertThat(Releases.contents(directory).keySet()).isSubsetOf(sampled);
    }

    @Test
    void aDirectoryWithTheEarlierJournalIsRefusedAndLeftUnchanged(@TempDir Path directory) throws Exception {
        Path journal = Files.writeString(directory.resolve("services.jsonl"), "[]\n");

        assertThatIllegalArgumentException()
                .isThrownBy(() -> start(directory))
                .withMessageContainingAll(directory.toString(), "0.2.0", "use an empty directory");
        assertThat(Releases.contents(directory)).hasSize(1);
        assertThat(journal).hasContent("[]\n");
    }

    private static void check(Agent agent) {
        await().atMost(Duration.ofMinutes(1)).untilAsserted(() -> {
            assertThat(send(agent, "GET", "/v1/health/service/web", ""))
                    .contains("\"Port\":80", "blue", "shop", "noted");
            assertThat(send(agent, "GET", "/v1/catalog/service/db", "")).contains("192.0.2.1", "5432");
            assertThat(send(agent, "GET", "/v1/kv/?recurse", ""))
                    .contains("\"Flags\":42", "dmFsdWU=")
                    .doesNotContain("removed");
        });
    }

    private static Agent start(Path directory) {
        Settings settings = Settings.of(
                Map.of(
                        "name",
                        "a",
                        "bind",
                        "127.0.0.1:0",
                        "http.address",
                        "127.0.0.1:0",
                        "dns.address",
                        "",
                        "data-directory",
                        directory.toString()),
                null,
                Map.of());
        return Agent.start(settings, () -> settings);
    }

    private static String send(Agent agent, String method, String path, String body) throws Exception {
        try (HttpClient http = HttpClient.newHttpClient()) {
            HttpRequest request = HttpRequest.newBuilder(
                            URI.create(agent.addresses().http() + path))
                    .method(method, HttpRequest.BodyPublishers.ofString(body))
                    .build();
            HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
            assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
            return response.body();
        }
    }
}
