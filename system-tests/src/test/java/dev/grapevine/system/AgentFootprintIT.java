package dev.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.grapevine.Grapevine;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import tools.jackson.databind.json.JsonMapper;

/**
 * Measures the agent's start time and resident memory against its budget of 1.5 s and 128 MiB. Needs Linux and an
 * otherwise idle machine.
 *
 * <pre>
 * scripts/maven -Plong verify -pl system-tests -am -Dit.test=AgentFootprintIT -Dfailsafe.failIfNoSpecifiedTests=false
 * </pre>
 */
@Tag("long")
@Timeout(600)
class AgentFootprintIT {
    private static final long MAX_START_MILLIS = 1_500;
    private static final long MAX_RESIDENT_MIB = 128;
    private static final int MEMBERS = 100;

    @Test
    void startsWithinBudget() throws Exception {
        List<Long> millis = new ArrayList<>();
        for (int i = 0; i < 7; i++) {
            long startNanos = System.nanoTime();
            try (AgentProcess agent = new AgentProcess("a")) {
                millis.add((System.nanoTime() - startNanos) / 1_000_000);
                assertThat(agent.get("/v1/status/leader")).contains(agent.gossipAddress);
            }
        }
        millis.sort(Comparator.naturalOrder());
        System.out.println("milliseconds until the agent listens: " + millis);
        assertThat(millis.get(millis.size() / 2)).as("median").isLessThanOrEqualTo(MAX_START_MILLIS);
    }

    @Test
    void residentMemoryStaysWithinBudget() throws Exception {
        List<Grapevine> members = new ArrayList<>();
        try (AgentProcess agent = new AgentProcess("a")) {
            long started = residentMib(agent);
            for (int i = 1; i < MEMBERS; i++) members.add(Grapevine.start("n" + i, agent.gossipAddress));
            await().atMost(Duration.ofMinutes(2))
                    .until(() -> JsonMapper.shared()
                                    .readTree(agent.get("/v1/members"))
                                    .size()
                            == MEMBERS);
            Thread.sleep(Duration.ofSeconds(20));
            long idle = residentMib(agent);
            generateLoad(agent);
            long inUse = residentMib(agent);
            System.out.printf(
                    "resident MiB: %d after the start, %d among %d members, %d in use%n",
                    started, idle, MEMBERS, inUse);
            assertThat(Math.max(idle, inUse)).isLessThanOrEqualTo(MAX_RESIDENT_MIB);
        } finally {
            members.forEach(Grapevine::kill);
        }
    }

    /** Registers a service with two checks, then acts as the dashboard, a client and a resolver for half a minute. */
    private static void generateLoad(AgentProcess agent) throws Exception {
        agent.register("""
                {"Name": "web", "Port": 80,
                 "Checks": [{"TTL": "1h", "Status": "passing"}, {"HTTP": "%s/v1/status/leader", "Interval": "1s"}]}""".formatted(agent.httpAddress));
        for (String path : List.of("/", "/ui/page.js", "/ui/uplot.js", "/v1/agent/self", "/v1/views")) agent.get(path);
        try (Socket events = new Socket("127.0.0.1", agent.httpAddress.getPort())) {
            events.getOutputStream()
                    .write("GET /v1/events HTTP/1.1\r\nHost: localhost\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            for (int i = 0; i < 60; i++) {
                for (String path : List.of(
                        "/v1/members?rtt",
                        "/v1/services",
                        "/v1/state",
                        "/v1/agent/metrics",
                        "/v1/health/service/web?passing")) agent.get(path);
                for (int query = 0; query < 50; query++) agent.lookUp("web");
                Thread.sleep(500);
            }
        }
        assertThat(agent.lookUp("web")).containsExactly(80);
    }

    private static long residentMib(AgentProcess agent) throws IOException {
        String status = Files.readString(
                Path.of("/proc", Long.toString(agent.process.handle().pid()), "status"));
        return Long.parseLong(status.replaceFirst("(?s).*VmRSS:\\s*(\\d+) kB.*", "$1")) / 1024;
    }
}
