package dev.grapevine.serf.agent;

import static dev.grapevine.serf.agent.SerfProcess.Kind.REAL;
import static dev.grapevine.system.Conditions.within;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.cli.Main;
import dev.grapevine.inspect.RunningInspector;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Breaks a cluster of five real Serf agents, and compares the inspector's output with {@code serf members}. */
@Tag("long")
@Timeout(300)
class SerfOutageDrillIT {
    private static final Duration LIMIT = Duration.ofMinutes(2);

    @AutoClose
    private final NamespacedAgents fixture = new NamespacedAgents();

    private final List<SerfProcess> agents = new ArrayList<>();

    @BeforeEach
    void startCluster() throws Exception {
        for (int host = 1; host <= 5; host++)
            agents.add(fixture.start(host, REAL, "n" + host, "-profile=local", "-join=" + address(1)));
        for (SerfProcess agent : agents) agent.awaitAlive(5);
        inspect(0, 1);
    }

    @Test
    void aMajorityIsDown() throws Exception {
        for (SerfProcess agent : agents.subList(2, 5)) agent.kill();
        assertThat(inspect(1, 1)).as("before the survivors have noticed").doesNotContain("is healthy");
        for (SerfProcess survivor : agents.subList(0, 2))
            for (String name : List.of("n3", "n4", "n5")) survivor.awaitStatus(name, "failed", LIMIT);
        String expected = "Serf cluster is degraded: 3 of 5 members are failed or cut off (n3, n4, n5)";
        assertThat(inspect(1, 1)).startsWith(expected);

        // memberlist drops the dead, with their addresses, long before Serf does.
        within(LIMIT).until(() -> !json(1).get("members").toString().contains(address(5)));
        assertThat(inspect(1, 1)).startsWith(expected);
        assertThat(statuses(1)).isEqualTo(agents.getFirst().statuses());
    }

    @Test
    void theClusterIsSplit() throws Exception {
        try (RunningInspector inspector = new RunningInspector("serf", address(1), "--ignore=tcp")) {
            inspector.await("/v1/state", "is healthy");
            fixture.network.cut(List.of(1, 2), List.of(3, 4, 5));
            for (int i = 0; i < 5; i++)
                for (int j = 0; j < 5; j++)
                    if (i < 2 != j < 2) agents.get(i).awaitStatus("n" + (j + 1), "failed", LIMIT);
            String split = "split into 2 groups that do not gossip with each other: (n1, n2), (n3, n4, n5)";
            inspector.await("/v1/state", split);
            assertThat(inspect(1, 1)).contains("is degraded");
            assertThat(inspect(1, 5)).contains("is degraded");

            within(LIMIT).until(() -> !json(1).get("members").toString().contains(address(5)));
            inspector.await("/v1/state", split); // it remembers the addresses of the other side
            fixture.network.heal(List.of(1, 2), List.of(3, 4, 5));
            for (SerfProcess agent : agents) agent.awaitAlive(5, LIMIT);
            inspector.await("/v1/state", "is healthy");
        }
    }

    @Test
    void theContactIsDown() throws Exception {
        try (RunningInspector inspector = new RunningInspector("serf", address(1), "--ignore=tcp")) {
            inspector.await("/v1/state", "is healthy");
            agents.getFirst().kill();
            agents.get(1).awaitStatus("n1", "failed", LIMIT);
            inspector.await("/v1/state", "1 of 5 members is failed or cut off (n1)");
            assertThat(inspect(1, 1)).contains("nothing listens at " + address(1));

            assertThat(agents.get(1).run(REAL, "force-leave", "n1").status()).isZero();
            inspector.await("/v1/state", "is healthy: all 4 members");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"input", "output"})
    void aFirewallDropsTheUdpOfOneMember(String hook) throws Exception {
        drop(5, hook, "meta l4proto udp");
        assertReachabilityFails();
        for (int contact : List.of(1, 5))
            assertThat(inspect(1, contact)).contains("is degraded", "no member reaches n5 over UDP");
    }

    @Test
    void udpIsBlockedBetweenTwoMembers() throws Exception {
        drop(1, "input", "ip saddr " + address(5) + " meta l4proto udp");
        assertReachabilityFails();
        assertThat(inspect(1, 3)).contains("is degraded", "UDP pings fail from n5 to n1, from n1 to n5");
    }

    @Test
    void udpIsBlockedEverywhere() throws Exception {
        for (int host = 1; host <= 5; host++) drop(host, "input", "meta l4proto udp");
        assertReachabilityFails();
        assertThat(inspect(1, 1)).contains("UDP is blocked");
    }

    @Test
    void aMemberThatDropsOnlyTheInspectorsUdpIsHealthy() throws Exception {
        drop(5, "input", "ip saddr " + fixture.network.gateway() + " meta l4proto udp");
        within(LIMIT).until(() -> agents.getFirst().run(REAL, "reachability").status() == 0);
        inspect(0, 5);
    }

    @Test
    void onlyTcpIsBlockedBetweenOneMemberAndTheOthers() throws Exception {
        assertThat(inspect(0, 1, "--probe-tcp")).contains("is healthy");
        for (String hook : List.of("input", "output"))
            drop(5, hook, "ip saddr != %1$s ip daddr != %1$s tcp dport 7946".formatted(fixture.network.gateway()));
        assertThat(inspect(1, 1, "--no-color")).contains("health is unknown", "--probe-tcp");
        assertThat(inspect(1, 1, "--probe-tcp"))
                .contains("is degraded: no other node has exchanged its state with n5 over TCP");

        // The clocks are far apart now, which must not hinder queries or a leave. Serf's gossip of a single query may
        // miss a member in any cluster.
        within(LIMIT).until(() -> agents.getLast().run(REAL, "reachability").status() == 0);
        assertThat(agents.getLast().run(REAL, "leave").status()).isZero();
        agents.getFirst().awaitStatus("n5", "left", LIMIT);
    }

    /** Each node exchanges its state with one on its own side, but no join and no repair crosses the firewall. */
    @Test
    @Timeout(420) // a group gets four minutes, and a single node two
    void onlyTcpIsBlockedBetweenTwoSubnets() throws Exception {
        String others = "{ %s, %s, %s }".formatted(address(1), address(2), address(3));
        for (int host : List.of(4, 5)) {
            drop(host, "input", "ip saddr " + others + " tcp dport 7946");
            drop(host, "output", "ip daddr " + others + " tcp dport 7946");
        }
        assertThat(inspect(1, 1, "--probe-tcp"))
                .containsPattern(
                        "is degraded: no other node has exchanged its state with (n4, n5|n1, n2, n3) over TCP");
    }

    @Test
    void aLiveMemberIsPruned() throws Exception {
        agents.getFirst().run(REAL, "force-leave", "-prune", "n5");
        within(LIMIT).until(() -> agents.getFirst().statuses().size() == 4);
        assertThat(inspect(1, 1).lines().findFirst().orElseThrow()).contains("is degraded", "n5");
    }

    private void drop(int host, String hook, String match) throws IOException {
        fixture.network.addChain(host, "filter hook " + hook + " priority 0", match + " drop");
    }

    private void assertReachabilityFails() throws Exception {
        SerfProcess.Result result = agents.getFirst().run(REAL, "reachability");
        assertThat(result.status()).as(result.out()).isNotZero();
    }

    private String address(int host) {
        return fixture.network.address(host);
    }

    private Map<String, String> statuses(int host) {
        Map<String, String> statuses = new TreeMap<>();
        for (JsonNode member : json(host).get("members"))
            statuses.put(member.get("name").asString(), member.get("status").asString());
        return statuses;
    }

    private JsonNode json(int host) {
        StringWriter out = new StringWriter();
        Main.run(new PrintWriter(out), new PrintWriter(out), "inspect", "serf", address(host), "--once", "--json");
        return JsonMapper.shared().readTree(out.toString());
    }

    private String inspect(int expectedCode, int host) {
        return inspect(expectedCode, host, "--ignore=tcp");
    }

    private String inspect(int expectedCode, int host, String option) {
        StringWriter out = new StringWriter();
        int code = Main.run(
                new PrintWriter(out), new PrintWriter(out), "inspect", "serf", address(host), "--once", option);
        System.out.println("$ grapevine inspect serf " + address(host) + " --once\n" + out);
        assertThat(code).as(out.toString()).isEqualTo(expectedCode);
        return out.toString();
    }
}
