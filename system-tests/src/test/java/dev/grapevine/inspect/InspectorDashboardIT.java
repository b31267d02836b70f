package dev.grapevine.inspect;

import static dev.grapevine.system.Conditions.within;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.agent.http.ApiServer;
import dev.grapevine.agent.http.ClusterEvent;
import dev.grapevine.agent.http.MemberView;
import dev.grapevine.inspect.InspectionSnapshot.MemberInfo;
import dev.grapevine.inspect.dashboard.DashboardServer;
import dev.grapevine.inspect.dashboard.InspectorApi;
import dev.grapevine.inspect.redis.RedisServers;
import dev.grapevine.system.Chromium;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Jedis;

/** An inspector serves the agent's dashboard, live and as a report file. */
@Timeout(120)
class InspectorDashboardIT {
    private static InspectionSnapshot snapshotOf(MemberInfo... members) {
        return new InspectionSnapshot(
                "Serf",
                "10.0.0.1:1",
                new ClusterHealth(ClusterHealth.Status.UNKNOWN, "a test", List.of()),
                List.of(members),
                List.of(),
                List.of(),
                List.of());
    }

    private static MemberInfo member(String name, String status, String role) {
        return new MemberInfo(name, "10.0.0.1:1", status, Map.of("role", role));
    }

    @Test
    void aBrowserShowsARealClusterLiveAndFromAReport(@TempDir Path directory) throws Exception {
        Path report = directory.resolve("report.html");
        try (RedisServers servers = new RedisServers();
                Chromium browser = new Chromium()) {
            List<Jedis> masters = servers.cluster();
            String first = RedisServers.addressOf(masters.get(0)).toString();
            String victim = RedisServers.addressOf(masters.get(1)).toString();
            try (RunningInspector inspector = new RunningInspector("redis", first, "--report", report.toString())) {
                browser.page().navigate(inspector.address + "/");
                browser.awaitText("#members", "slots=5000-9999");
                browser.awaitText("#views-hint", "All 3 responding nodes");
                servers.kill(masters.get(1));
                browser.awaitText("#events", victim + " failed");
                browser.awaitText("#views", "failed");
                browser.awaitText("#unreachable", victim);
                browser.awaitText("#warnings", "Uncovered: slots 5000-9999");
                assertThat(browser.sections())
                        .containsExactly(
                                "conditions-part", "warnings-part", "members-part", "events-part", "views-part");
                browser.photograph("inspector");
                browser.page().setViewportSize(375, 700);
                assertThat(browser.page().locator("#conditions td").last().boundingBox().width)
                        .as("the evidence has a line of its own on a phone")
                        .isGreaterThan(300);
                servers.kill(masters.get(0));
                browser.awaitText("#unreachable", first); // it goes on with the last server
                within(Duration.ofSeconds(60))
                        .until(() -> Files.readString(report).contains("slots 0-4999 of"));
            }
            browser.page().navigate(report.toUri().toString());
            browser.awaitText("#summary", "1 alive");
            browser.awaitText("#events", victim + " failed");
            browser.page().locator("#members a").first().click();
            browser.awaitText("#why", "now failed");

            String hostile = "</script><b>?%/x";
            List<MemberInfo> many = new ArrayList<>(List.of(member(hostile, "failed", "web")));
            for (int i = 1; i < 1_000; i++)
                many.add(new MemberInfo("m" + i, "10.0.0.1:" + i, "alive", Map.of(), i / 9.0));
            List<MemberView> views =
                    List.of(MemberView.of("m1", Map.of(hostile, "failed")), MemberView.inferred("m2", Map.of()));
            Files.writeString(
                    report,
                    InspectorApi.report(new InspectionSnapshot(
                            "Serf",
                            "m1",
                            new ClusterHealth(ClusterHealth.Status.UNKNOWN, "a test", List.of()),
                            many,
                            views,
                            List.of(),
                            List.of())));
            browser.page().navigate(report.toUri().toString());
            browser.awaitText("#summary", "1 failed, 999 alive");
            browser.awaitText("#views-hint", "Inferred, not reported: the view of 1 of 2");
            browser.awaitText("table:has(#views) thead", "m2 (inferred)");
            assertThat(browser.page().locator("#map .dot").count()).isEqualTo(999);
            browser.page().locator("#members-rest button").first().click();
            browser.awaitText("#members", "m999");
            browser.page().locator("#members a").first().click();
            browser.awaitText("#member-part", hostile);
            browser.awaitText("#why", "failed in the view of m1");
        }
    }

    @Test
    void enforcesTheSameAccessRulesAsTheAgent() throws Exception {
        InspectorApi api = new InspectorApi();
        assertThatThrownBy(
                        () -> new DashboardServer(Map.of()).listen(new InetSocketAddress("0.0.0.0", 0), api.routes()))
                .hasMessageContaining("GRAPEVINE_HTTP_TOKEN");
        try (ApiServer server = new DashboardServer(Map.of("GRAPEVINE_HTTP_TOKEN", "t"))
                .listen(new InetSocketAddress("127.0.0.1", 0), api.routes())) {
            HttpRequest.Builder anonymous = HttpRequest.newBuilder(URI.create(server.address() + "/v1/members"));
            HttpRequest.Builder user = anonymous.copy().header("X-Consul-Token", "t");
            assertThat(status(user))
                    .as("no empty list before the first snapshot")
                    .isEqualTo(503);
            api.update(snapshotOf(member("a", "alive", "web")));
            assertThat(status(user)).isEqualTo(200);
            assertThat(status(anonymous)).isEqualTo(403);
            assertThat(status(user.copy().header("Origin", "http://elsewhere.example")))
                    .isEqualTo(403);
            assertThat(status(user.copy().POST(BodyPublishers.noBody()))).isEqualTo(405);
        }
    }

    private static int status(HttpRequest.Builder request) throws Exception {
        try (HttpClient http = HttpClient.newHttpClient()) {
            return http.send(request.build(), BodyHandlers.discarding()).statusCode();
        }
    }

    @Test
    void differencesBetweenSnapshotsBecomeEvents() throws Exception {
        ArrayDeque<InspectionSnapshot> snapshots = new ArrayDeque<>(List.of(
                snapshotOf(member("a", "alive", "web"), member("b", "suspect", "web"), member("c", "failed", "web")),
                snapshotOf(member("a", "alive", "db"), member("b", "alive", "web"), member("d", "alive", "web"))));
        SnapshotDiff differences = new SnapshotDiff(snapshots::remove);
        assertThat(differences.snapshot().events()).isEmpty();
        List<ClusterEvent> events = differences.snapshot().events();
        assertThat(events)
                .extracting(event -> event.subject() + " " + event.kind())
                .containsExactly("a updated", "b refuted", "d joined", "c reaped");
        assertThat(events.getFirst().evidence()).containsExactly("role was 'web', now 'db'");
    }
}
