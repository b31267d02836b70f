package dev.grapevine.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.Service;
import dev.grapevine.StateBackup;
import dev.grapevine.agent.catalog.ReportedCatalog;
import dev.grapevine.management.Management;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.Paging;
import dev.grapevine.runtime.ExtensionHost;
import dev.grapevine.state.Namespaces;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.xbill.DNS.Type;

class ExternalServicesIT {
    private static final String REGISTER = "/v1/catalog/register";
    private static final String DEREGISTER = "/v1/catalog/deregister";

    @RegisterExtension
    final TestAgents agents = new TestAgents();

    @Test
    void everyAgentListsAnExternalServiceUntilItIsDeregistered() throws Exception {
        Agent a = agents.startReady("a", Map.of());
        Agent b = agents.startReady("b", Map.of());
        agents.put(a, REGISTER, """
                {'Node': 'Rds/1', 'Address': '192.0.2.7', 'NodeMeta': {'kind': 'managed'}, 'TaggedAddresses': {'wan': '192.0.2.8'},
                 'Service': {'ID': 'db-1', 'Service': 'db', 'Port': 5432},
                 'Check': {'Name': 'replica', 'Status': 'warning', 'ServiceID': 'db-1', 'Definition': {'Interval': '0s', 'HTTP': ''}}}""");
        assertThat(agents.get(a, "/v1/health/service/db").body())
                .contains("Rds/1", "managed", "192.0.2.8", "warning")
                .doesNotContain("serfHealth");
        agents.awaitBody(b, "/v1/health/service/DB", "replica");
        assertThat(TestAgents.dns(b, "db.service.consul.", Type.A).toString()).contains("192.0.2.7");

        agents.put(b, REGISTER, "{'Node': 'rds/1', 'SkipNodeUpdate': true, 'Service': {'Service': 'cache'}}");
        agents.put(b, DEREGISTER, "{'Node': 'rds/1', 'CheckID': 'replica'}");
        agents.awaitBody(a, "/v1/health/service/db?passing", "192.0.2.7");
        agents.put(a, DEREGISTER, "{'Node': 'rds/1', 'ServiceID': 'db-1'}");
        agents.awaitBody(b, "/v1/catalog/services", "{\"cache\":[]}");
        agents.put(b, DEREGISTER, "{'Node': 'rds/1'}");
        agents.awaitWithout(a, "/v1/catalog/nodes", "Rds");
        agents.awaitBody(a, "/v1/catalog/services", "{}");
    }

    @Test
    void theCliAndItsDashboardSeeAnExternalServiceThatFails() throws Exception {
        Agent a = agents.startReady("a", Map.of());
        agents.put(a, REGISTER, """
                {'Node': 'rds', 'Address': '192.0.2.7', 'Service': {'Service': 'db'},
                 'Check': {'Name': 'ping', 'Status': 'critical', 'Output': 'no route'}}""");
        Management cli = ExtensionHost.of(a.node()).management("a test");

        for (String name : List.of("", "DB")) {
            var instances =
                    cli.ask(new ManagementRequest.Services(name, Paging.FIRST)).instances();
            assertThat(instances).singleElement().satisfies(db -> {
                assertThat(List.of(db.member(), db.address(), db.health()))
                        .containsExactly("rds", "192.0.2.7", "critical");
                assertThat(db.problems()).containsExactly("ping: no route");
            });
            assertThat(new ReportedCatalog(List.of(), instances).instances("db"))
                    .singleElement()
                    .matches(db -> db.health() == Service.Health.CRITICAL);
        }
        assertThat(cli.ask(new ManagementRequest.Services("web", Paging.FIRST)).instances())
                .isEmpty();
    }

    @Test
    void aBackupBringsAnExternalServiceBack() throws Exception {
        Agent a = agents.startReady("a", Map.of());
        agents.put(a, REGISTER, "{'Node': 'rds', 'Address': 'rds.example', 'Service': {'Service': 'db'}}");
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        StateBackup backup = a.node().state().backup();
        backup.exportTo(file);
        agents.put(a, DEREGISTER, "{'Node': 'rds'}");
        agents.awaitBody(a, "/v1/catalog/services", "{}");

        backup.importFrom(new ByteArrayInputStream(file.toByteArray()), StateBackup.Existing.OVERWRITE)
                .join();
        agents.awaitBody(a, "/v1/catalog/service/db", "rds.example");
    }

    @Test
    void servicesThatAreRegisteredTogetherOnANewHostAllKeepTheirChecks() throws Exception {
        Agent a = agents.startReady("a", Map.of());
        try (ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor()) {
            for (int host = 0; host < 20; host++) {
                List<Future<?>> responses = new ArrayList<>();
                for (int service = 0; service < 8; service++) {
                    String body = """
                            {'Node': 'rds-%1$d', 'Address': '192.0.2.7', 'Service': {'Service': 'db-%2$d'},
                             'Check': {'Name': 'c%2$d', 'Status': 'critical', 'ServiceID': 'db-%2$d'}}""".formatted(host, service);
                    responses.add(clients.submit(() -> {
                        agents.put(a, REGISTER, body);
                        return body;
                    }));
                }
                for (Future<?> response : responses) response.get();
            }
        }
        await().atMost(TestAgents.TIMEOUT)
                .untilAsserted(() -> assertThat(agents.get(a, "/v1/health/state/critical")
                                .body()
                                .split("CheckID", -1))
                        .hasSize(20 * 8 + 1));
    }

    /** A deregistration removes the service and then its check. Between the two, a registration may write both. */
    @ParameterizedTest
    @ValueSource(strings = {"db", ""})
    void aServiceThatLostItsCheckToAConcurrentDeregistrationIsCritical(String serviceId) throws Exception {
        Agent a = agents.startReady("a", Map.of());
        String registration = """
                {'Node': 'rds', 'Address': '192.0.2.7', 'Service': {'Service': 'db'},
                 'Check': {'Name': 'ping', 'Status': 'passing', 'Output': 'pong', 'ServiceID': '%s'}}""".formatted(serviceId);
        agents.put(a, REGISTER, registration);

        a.node()
                .state()
                .lwwMap(Namespaces.EXTERNAL_SERVICES, Codec.BYTES)
                .remove("rds/check/ping")
                .join();
        agents.awaitWithout(a, "/v1/health/service/db", "pong");
        assertThat(agents.get(a, "/v1/health/service/db").body()).contains("critical", "register the service again");
        assertThat(TestAgents.dns(a, "db.service.consul.", Type.A).toString()).doesNotContain("192.0.2.7");

        agents.put(a, DEREGISTER, "{'Node': 'rds', 'CheckID': 'ping'}");
        assertThat(agents.get(a, "/v1/health/service/db?passing").body()).contains("192.0.2.7");
        agents.put(a, REGISTER, registration);
        assertThat(agents.get(a, "/v1/health/service/db?passing").body()).contains("pong");
    }

    @Test
    void aCheckThatIsDeregisteredOrMovedIsNotMissedAndLeavesNothingBehind() throws Exception {
        Agent a = agents.startReady("a", Map.of());
        agents.put(a, REGISTER, """
                {'Node': 'rds', 'Address': '192.0.2.7', 'Service': {'Service': 'db'},
                 'Checks': [{'Name': 'removed', 'ServiceID': 'db'}, {'Name': 'moved', 'ServiceID': 'db'}]}""");
        agents.put(a, DEREGISTER, "{'Node': 'rds', 'CheckID': 'removed'}");
        agents.put(a, REGISTER, """
                {'Node': 'rds', 'Address': '192.0.2.7', 'Service': {'Service': 'cache'},
                 'Check': {'Name': 'moved', 'ServiceID': 'cache'}}""");
        agents.put(a, DEREGISTER, "{'Node': 'rds', 'ServiceID': 'cache'}");
        assertThat(agents.get(a, "/v1/health/service/db?passing").body()).contains("192.0.2.7");

        agents.put(a, DEREGISTER, "{'Node': 'rds', 'ServiceID': 'db'}");
        assertThat(a.node()
                        .state()
                        .lwwMap(Namespaces.EXTERNAL_SERVICES, Codec.BYTES)
                        .keys())
                .containsExactly("rds/host");
    }

    @Test
    void rejectsWithAReasonAndChangesNothing() throws Exception {
        Agent a = agents.startReady("a", Map.of("checks.scripts", true));
        Map<String, String> reasons = Map.of(
                "'Node': 'A', 'Address': 'x'", "is a member",
                "'Node': 'x'", "Address",
                "'Node': 'x', 'Address': 'x', 'Datacenter': 'far'", "datacenter",
                "'Node': 'x', 'Address': 'x', 'Check': {'Name': 'c', 'ServiceID': 'db'}", "names no service",
                "'Node': 'x', 'Address': 'x', 'Check': {'Name': 'c', 'Definition': {'ScriptArgs': ['true']}}",
                        "script");
        for (String fields : reasons.keySet())
            assertThat(agents.send(a, "PUT", REGISTER, "{" + fields.replace('\'', '"') + "}")
                            .body())
                    .contains(reasons.get(fields));
        assertThat(agents.get(a, "/v1/catalog/nodes").body()).doesNotContain("\"x\"");
    }

    @Test
    void survivesACrashAndIsDeregisteredIfItStaysCritical(@TempDir Path directory) throws Exception {
        Map<String, Object> settings =
                Map.of("data-directory", directory.toString(), "checks.min-deregister-after", "0s");
        Agent a = agents.startReady("a", settings);
        agents.put(a, REGISTER, "{'Node': 'rds', 'Address': 'rds.example', 'Service': {'Service': 'db'}}");
        a.node().kill();
        a.close();
        Agent restarted = agents.startReady("a", settings);
        agents.awaitBody(restarted, "/v1/catalog/service/db", "rds.example");
        agents.put(restarted, REGISTER, """
                {'Node': 'rds', 'SkipNodeUpdate': true, 'Check': {'Name': 'port', 'ServiceID': 'db',
                 'Definition': {'TCP': '127.0.0.1:1', 'Interval': '1s', 'DeregisterCriticalServiceAfter': '1ms'}}}""");
        agents.awaitBody(restarted, "/v1/catalog/services", "{}");
    }

    /** A tool such as Terraform registers the same service more often than it may stay critical. */
    @Test
    void registeringAgainDoesNotRestartTheCriticalTime() throws Exception {
        Agent a = agents.startReady("a", Map.of("checks.min-deregister-after", "0s"));
        String registration = """
                {'Node': 'rds', 'Address': 'rds.example', 'Service': {'Service': 'db'}, 'Check': {'Name': 'port', 'ServiceID': 'db',
                 'Definition': {'TCP': '127.0.0.1:1', 'Interval': '1s', 'DeregisterCriticalServiceAfter': '1500ms'}}}""";
        agents.put(a, REGISTER, registration);
        await().atMost(TestAgents.TIMEOUT).pollInterval(Duration.ofMillis(300)).until(() -> {
            boolean isGone = !agents.get(a, "/v1/catalog/services").body().contains("db");
            if (!isGone) agents.put(a, REGISTER, registration);
            return isGone;
        });
    }

    @Test
    void aMinorityDeregistersNothing() throws Exception {
        Map<String, Object> settings = Map.of("checks.min-deregister-after", "0s", "allow-management-writes", true);
        Agent a = agents.startReady("a", settings);
        agents.startReady("b", settings);
        List<Agent> others = List.of(agents.startReady("c", settings), agents.startReady("d", settings));
        a.node().awaitMembers(4, TestAgents.TIMEOUT);
        others.forEach(agent -> agent.node().kill());
        await().atMost(TestAgents.TIMEOUT).until(() -> a.node().liveMembers() == 2);
        agents.put(a, REGISTER, """
                {'Node': 'rds', 'Address': 'rds.example', 'Service': {'Service': 'db'}, 'Check': {'Name': 'port', 'ServiceID': 'db',
                 'Definition': {'TCP': '127.0.0.1:1', 'Interval': '1s', 'DeregisterCriticalServiceAfter': '1s'}}}""");
        agents.awaitBody(a, "/v1/health/service/db", "refused");
        await().during(Duration.ofSeconds(3))
                .until(() -> agents.get(a, "/v1/catalog/services").body().contains("db"));

        agents.put(a, "/v1/agent/force-leave/c", "");
        agents.awaitBody(a, "/v1/catalog/services", "{}");
        // While d is missing the service is only hidden.
        assertThat(agents.get(a, "/v1/external-checks").body()).contains("deregistered", "ageMillis");
        agents.put(a, REGISTER, "{'Node': 'rds', 'SkipNodeUpdate': true, 'Service': {'Service': 'db'}}");
        assertThat(agents.get(a, "/v1/catalog/services").body()).contains("db");
        agents.put(a, "/v1/agent/force-leave/d", "");
        agents.awaitBody(a, "/v1/catalog/services", "{}");
        agents.awaitBody(a, "/v1/external-checks", "[]");
    }

    @Test
    void anotherAgentTakesOverTheChecksOfOneThatDies() throws Exception {
        AtomicInteger status = new AtomicInteger(200);
        HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        server.createContext("/", exchange -> exchange.sendResponseHeaders(status.get(), -1));
        server.start();
        Agent a = agents.startReady("a", Map.of());
        Agent b = agents.startReady("b", Map.of());
        try (Grapevine library =
                Grapevine.start("library", "127.0.0.1:" + a.node().port())) {
            library.awaitMembers(3, TestAgents.TIMEOUT);
            String checks = IntStream.range(0, 16)
                    .mapToObj(i -> "{'Name': 'c%d', 'Definition': {'HTTP': 'http://127.0.0.1:%d/', 'Interval': '1s'}}"
                            .formatted(i, server.getAddress().getPort()))
                    .collect(Collectors.joining(","));
            agents.put(a, REGISTER, "{'Node': 'rds', 'Address': '192.0.2.7', 'Checks': [" + checks + "]}");
            agents.awaitWithout(a, "/v1/health/node/rds", "critical");
            agents.awaitBody(b, "/v1/health/node/rds", "HTTP 200");
            b.node().kill();
            status.set(503);
            agents.awaitWithout(a, "/v1/health/node/rds", "passing");
            assertThat(agents.get(a, "/v1/health/node/rds").body()).contains("HTTP 503");
        } finally {
            server.stop(0);
        }
    }
}
