package dev.grapevine.agent;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

class HealthChecksIT {
    @RegisterExtension
    final TestAgents agents = new TestAgents();

    private int health(Agent agent, String id) throws Exception {
        return agents.get(agent, "/v1/agent/health/service/id/" + id).statusCode();
    }

    /** The copy of a running agent's file is what a crash leaves: closing it would write once more. */
    @Test
    void whatWasAcknowledgedSurvivesACrash(@TempDir Path live, @TempDir Path copy) throws Exception {
        List<Object> configured =
                List.of(Map.of("Name", "held"), Map.of("Name", "filed", "Check", Map.of("TTL", "1h")));
        Agent a = agents.start("a", Map.of("data-directory", live.toString(), "services", configured));
        agents.put(a, "/v1/agent/service/register", "{'Name': 'sick', 'Check': {'TTL': '1h', 'Status': 'passing'}}");
        agents.put(a, "/v1/agent/service/register", "{'Name': 'well', 'Check': {'TTL': '1h'}}");
        agents.put(a, "/v1/agent/service/register", "{'Name': 'gone'}");
        agents.put(a, "/v1/agent/check/register", "{'Name': 'disk', 'TTL': '1h'}");
        for (String id : List.of("disk", "service:well", "service:filed"))
            agents.put(a, "/v1/agent/check/pass/" + id, "");
        agents.put(a, "/v1/agent/check/fail/service:sick?note=fever", "");
        agents.put(a, "/v1/agent/service/maintenance/held?enable=True&reason=repair", "");
        agents.put(a, "/v1/agent/maintenance?enable=1&reason=reboot", "");
        agents.put(a, "/v1/agent/service/deregister/gone", "");
        Files.copy(
                live.resolve("services/entries/log"),
                Files.createDirectories(copy.resolve("services/entries")).resolve("log"));
        String checks = agents.get(a, "/v1/agent/checks").body();
        a.close();

        Agent restarted = agents.start("a", Map.of("data-directory", copy.toString(), "services", configured));
        assertThat(agents.get(restarted, "/v1/agent/checks").body())
                .contains("fever", "repair", "reboot")
                .isEqualTo(checks);
        agents.put(restarted, "/v1/agent/maintenance?enable=false", "");
        Map<String, Integer> expected = Map.of("well", 200, "filed", 200, "sick", 503, "held", 503, "gone", 404);
        for (String id : expected.keySet())
            assertThat(health(restarted, id)).as(id).isEqualTo(expected.get(id));
    }

    /** The library node stands for an agent that has joined and not yet published its services. */
    @Test
    void aServiceOfAnEarlierProcessNeverPasses(@TempDir Path directory) throws Exception {
        Agent b = agents.startReady("b", Map.of());
        Agent a = agents.start(
                "a", Map.of("data-directory", directory.toString(), "services", List.of(Map.of("Name", "web"))));
        agents.awaitBody(b, "/v1/health/service/web?passing", "web");
        a.node().kill();
        a.close();
        try (Grapevine starting = Grapevine.builder("a")
                .bind("127.0.0.1:" + a.node().port())
                .dataDirectory(directory)
                .seeds("127.0.0.1:" + b.node().port())
                .start()) {
            starting.awaitMembers(2, TestAgents.TIMEOUT);
            agents.awaitBody(b, "/v1/health/service/web", "has restarted");
            assertThat(agents.get(b, "/v1/health/service/web?passing").body()).isEqualTo("[]");
        }
    }

    @Test
    void registeringAgainKeepsChecksUnlessAskedToReplaceThem() throws Exception {
        Agent a = agents.start("a", Map.of());
        agents.put(a, "/v1/agent/service/register", "{'Name': 'web', 'Check': {'TTL': '1h'}}");
        agents.put(a, "/v1/agent/check/register", "{'Name': 'disk', 'ServiceID': 'web', 'TTL': '1h'}");
        agents.put(a, "/v1/agent/check/pass/service:web", "");
        agents.put(a, "/v1/agent/service/register", "{'Name': 'web'}");
        assertThat(agents.get(a, "/v1/agent/checks").body()).contains("service:web", "disk");
        agents.put(
                a,
                "/v1/agent/service/register?replace-existing-checks=true",
                "{'Name': 'web', 'Check': {'TTL': '2h'}}");
        assertThat(health(a, "web")).isEqualTo(200);
        assertThat(agents.send(a, "PUT", "/v1/agent/service/maintenance/web", "")
                        .statusCode())
                .isEqualTo(400);
    }

    @Test
    void aServiceThatStaysCriticalIsDeregistered() throws Exception {
        Agent a = agents.start("a", Map.of("checks.min-deregister-after", "300ms"));
        agents.put(
                a,
                "/v1/agent/service/register",
                "{'Name': 'web', 'Check': {'TTL': '100ms', 'Status': 'passing', 'DeregisterCriticalServiceAfter': '1ms'}}");
        agents.awaitBody(a, "/v1/agent/services", "{}");
    }

    @Test
    void anAliasFollowsARemoteServiceAndItsNode() throws Exception {
        Agent a = agents.startReady("a", Map.of());
        Agent b = agents.startReady("b", Map.of());
        agents.put(
                a, "/v1/agent/service/register", "{'Name': 'web', 'Check': {'AliasNode': 'b', 'AliasService': 'db'}}");
        agents.put(a, "/v1/agent/service/register", "{'Name': 'proxy', 'Check': {'AliasService': 'web'}}");
        agents.awaitBody(a, "/v1/agent/checks", "no service db on b");
        agents.put(b, "/v1/agent/service/register", "{'Name': 'db'}");
        agents.awaitBody(a, "/v1/health/service/proxy?passing", "proxy");
        agents.put(b, "/v1/agent/maintenance?enable=true&reason=reboot", "");
        agents.awaitBody(a, "/v1/health/checks/proxy", "reboot");
        assertThat(agents.get(a, "/v1/health/service/db?passing").body()).isEqualTo("[]");
    }
}
