package dev.grapevine.serf.agent;

import static dev.grapevine.serf.agent.SerfProcess.Kind.OURS;
import static dev.grapevine.serf.agent.SerfProcess.Kind.REAL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests partitions and mDNS discovery between our agents and Serf, each in its own network namespace. */
@Tag("serf")
@Execution(ExecutionMode.CONCURRENT)
class PartitionIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Duration FAILURE_TIMEOUT = Duration.ofSeconds(120);

    @AutoClose
    private final NamespacedAgents fixture = new NamespacedAgents();

    private List<SerfProcess> cluster(SerfProcess.Kind... kinds) throws IOException {
        List<SerfProcess> agents = new ArrayList<>();
        for (int i = 0; i < kinds.length; i++) {
            List<String> flags = new ArrayList<>(List.of("-profile=local"));
            // The first frame on a new bridge may be lost, and Serf's join times out after a second with this profile.
            if (i > 0) flags.addAll(List.of("-retry-join=" + fixture.network.address(1), "-retry-interval=1s"));
            agents.add(fixture.start(i + 1, kinds[i], "n" + (i + 1), flags.toArray(String[]::new)));
        }
        for (SerfProcess agent : agents) agent.awaitAlive(kinds.length);
        return agents;
    }

    @Test
    void aDividedClusterReunitesAfterTheHeal() throws Exception {
        List<SerfProcess> all = cluster(REAL, OURS, REAL, OURS);
        List<Integer> left = List.of(1, 2);
        List<Integer> right = List.of(3, 4);
        fixture.network.cut(left, right);
        for (SerfProcess agent : all.subList(0, 2)) {
            agent.awaitStatus("n3", "failed", FAILURE_TIMEOUT);
            agent.awaitStatus("n4", "failed", FAILURE_TIMEOUT);
        }
        for (SerfProcess agent : all.subList(2, 4)) {
            agent.awaitStatus("n1", "failed", FAILURE_TIMEOUT);
            agent.awaitStatus("n2", "failed", FAILURE_TIMEOUT);
        }
        fixture.network.heal(left, right);
        for (SerfProcess agent : all) agent.awaitAlive(4);
        // With this profile an agent passes a query on only twice, so a single one may miss a member.
        await().atMost(TIMEOUT).until(() -> all.get(3).run(REAL, "reachability").status() == 0);
    }

    @ParameterizedTest(name = "alone {0}")
    @EnumSource
    void anAgentThatWasCutOffComesBackByItself(SerfProcess.Kind kind) throws Exception {
        List<SerfProcess> all = cluster(REAL, OURS, kind);
        List<Integer> alone = List.of(3);
        List<Integer> others = List.of(1, 2);
        fixture.network.cut(alone, others);
        all.get(0).awaitStatus("n3", "failed", FAILURE_TIMEOUT);
        all.get(1).awaitStatus("n3", "failed", FAILURE_TIMEOUT);
        all.get(2).awaitStatus("n1", "failed", FAILURE_TIMEOUT);
        all.get(2).awaitStatus("n2", "failed", FAILURE_TIMEOUT);
        if (kind == OURS) all.get(2).awaitOutput("isolated: none of 2 known members is reachable", TIMEOUT);
        fixture.network.heal(alone, others);
        for (SerfProcess agent : all) agent.awaitAlive(3);
        if (kind == OURS) all.get(2).awaitOutput("no longer isolated", TIMEOUT);
    }

    @ParameterizedTest(name = "found by {0}")
    @EnumSource
    void agentsFindEachOtherByMulticastDns(SerfProcess.Kind kind) throws Exception {
        SerfProcess first = fixture.start(1, kind == REAL ? OURS : REAL, "first", "-discover=blue");
        SerfProcess other = fixture.start(2, OURS, "outsider", "-discover=green");
        SerfProcess second = fixture.start(3, kind, "second", "-discover=blue");
        first.awaitAlive(2);
        second.awaitAlive(2);
        // Serf's first query may be lost, and it sends the next one a minute later.
        SerfProcess.await(
                "discovery", TIMEOUT, () -> (first.output() + second.output()).contains("agent.mdns: Joined"));
        assertThat(other.statuses()).containsOnlyKeys("outsider");
    }

    @ParameterizedTest(name = "found by {0}")
    @EnumSource
    void agentsFindEachOtherOverIpv6(SerfProcess.Kind kind) throws Exception {
        String bind = "-bind=[" + fixture.network.address6(1) + "]:7946";
        SerfProcess first = fixture.start(1, kind == REAL ? OURS : REAL, "first", bind, "-discover=blue");
        SerfProcess second =
                fixture.start(2, kind, "second", "-bind=[" + fixture.network.address6(2) + "]:7946", "-discover=blue");
        first.awaitAlive(2);
        second.awaitAlive(2);
    }
}
