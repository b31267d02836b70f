package dev.grapevine.agent;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.net.InetSocketAddress;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A health check does not have the rights of a local program. */
@Timeout(120)
class CheckForgeryIT {
    @RegisterExtension
    final TestAgents agents = new TestAgents();

    private String outputOf(Agent agent, String url) throws Exception {
        agents.put(agent, "/v1/agent/check/register", "{'Name':'c','Interval':'1s','HTTP':'" + url + "'}");
        return agents.awaitBody(agent, "/v1/agent/checks", "\"HTTP ");
    }

    @Test
    void aCheckCannotReadItsOwnAgent() throws Exception {
        Agent a = agents.startReady("a", Map.of());
        assertThat(outputOf(a, a.addresses().http() + "/v1/agent/self")).contains("HTTP 403");
    }

    @Test
    void aCheckCannotBeRedirectedToAnyAgent() throws Exception {
        Agent a = agents.startReady("a", Map.of());
        Agent b = agents.startReady("b", Map.of());
        HttpServer service = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0, "/", exchange -> {
            exchange.getResponseHeaders().add("Location", b.addresses().http() + "/v1/agent/self");
            exchange.sendResponseHeaders(302, -1);
        });
        service.start();
        try {
            assertThat(outputOf(a, "http://127.0.0.1:" + service.getAddress().getPort()))
                    .contains("HTTP 403");
        } finally {
            service.stop(0);
        }
    }

    @Test
    void aCheckCanTellWhetherAnAgentIsUp() throws Exception {
        Agent a = agents.startReady("a", Map.of());
        assertThat(outputOf(a, a.addresses().http() + "/v1/status/leader")).contains("HTTP 200");
    }
}
