package dev.grapevine.agent;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.agent.http.Route;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Goes through the agent's whole routing table, so that no endpoint can be added without deciding who may use it. */
@Timeout(120)
class WritePermissionsIT {
    private static final String WRITES = "allow-management-writes";
    private static final String KEY = Base64.getEncoder().encodeToString(new byte[32]);

    /** They change the application's data, or this agent alone. */
    private static final List<String> ORDINARY = List.of("""
            /v1/agent/join/<address> /v1/agent/leave /v1/agent/reload /v1/agent/maintenance /v1/agent/service/register
            /v1/agent/service/deregister/<id> /v1/agent/service/maintenance/<id> /v1/agent/check/register
            /v1/agent/check/deregister/<id> /v1/agent/check/pass/<id> /v1/agent/check/warn/<id> /v1/agent/check/fail/<id>
            /v1/agent/check/update/<id> /v1/catalog/register /v1/kv/<key> /v1/event/fire/<name> /v1/topics/<topic>
            /v1/queries/<name>""".split("\\s+"));

    /** They can remove another node, change its keys or override its work. */
    private static final List<String> MANAGEMENT = List.of(
            "/v1/agent/force-leave/<node>", "/v1/catalog/deregister", "/v1/operator/keyring", "/v1/repairs/<repair>");

    private record Write(String method, String path) {}

    @RegisterExtension
    final TestAgents agents = new TestAgents();

    /** Its token is not sent unless a request names it. */
    private Agent startWithSecret(Map<String, Object> settings) {
        Agent agent = agents.start("a", settings);
        agents.awaitBody(agent, "/v1/state?token=secret", "\"ready\":true");
        return agent;
    }

    private static List<Write> writes(Agent agent) {
        List<Write> writes = new ArrayList<>();
        for (Route route : agent.routes()) {
            List<String> methods = switch (route.methods()) {
                case GET, READ -> List.of();
                case WRITE -> List.of("PUT");
                case POST -> List.of("POST");
                case DELETE -> List.of("DELETE");
                case ANY -> List.of("PUT", "POST", "DELETE");
            };
            for (String method : methods) writes.add(new Write(method, route.path()));
        }
        return writes;
    }

    private HttpResponse<String> send(Agent agent, Write write, String token) throws Exception {
        String path = write.path().replace("<repair>", "force-leave").replaceFirst("<.*", "b");
        return agents.send(agent, write.method(), path + "?member=b&token=" + token, "{\"Node\": \"b\"}");
    }

    @Test
    void everyWriteNeedsTheFullTokenAndIsOfAKnownKind() throws Exception {
        Agent agent = startWithSecret(Map.of(WRITES, true, "http.token", "secret", "http.read-token", "reader"));
        Set<String> others = new TreeSet<>();
        for (Write write : writes(agent)) {
            for (String token : List.of("", "reader"))
                assertThat(send(agent, write, token).statusCode())
                        .as("%s", write)
                        .isEqualTo(403);
            if (!ORDINARY.contains(write.path()) && send(agent, write, "secret").statusCode() != 501)
                others.add(write.path());
        }
        assertThat(others).containsExactlyInAnyOrderElementsOf(MANAGEMENT);
    }

    @Test
    void everyManagementWriteNeedsTheSettingAndInAnEncryptedClusterAToken() throws Exception {
        Agent withoutSetting = startWithSecret(Map.of("key", KEY, "http.token", "secret"));
        Agent failed = agents.startReady("b", Map.of("key", KEY));
        Agent withoutToken = agents.startReady("c", Map.of("key", KEY, WRITES, true));
        Agent allowing = agents.startReady("d", Map.of("key", KEY, WRITES, true, "http.token", TestAgents.TOKEN));
        for (Agent agent : List.of(withoutSetting, withoutToken, allowing))
            agent.node().awaitMembers(4, TestAgents.TIMEOUT);
        failed.node().kill();
        agents.awaitBody(allowing, "/v1/members", "failed");

        for (Write write : writes(allowing))
            if (MANAGEMENT.contains(write.path())) {
                assertRefused(send(withoutSetting, write, "secret"), WRITES);
                assertRefused(send(withoutToken, write, ""), "http.token");
            }
        assertThat(agents.get(allowing, "/v1/members").body()).contains("failed");
        agents.put(allowing, "/v1/agent/force-leave/b", "");
        agents.awaitWithout(allowing, "/v1/members", "failed");
    }

    private static void assertRefused(HttpResponse<String> response, String setting) {
        assertThat(response.statusCode() + " " + response.body())
                .as("%s", response.request())
                .startsWith("403")
                .contains(setting);
    }
}
