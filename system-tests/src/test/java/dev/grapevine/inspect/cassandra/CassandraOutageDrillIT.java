package dev.grapevine.inspect.cassandra;

import static dev.grapevine.system.Conditions.within;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.cassandra.node.CassandraObserver;
import dev.grapevine.cli.Main;
import dev.grapevine.core.Address;
import dev.grapevine.inspect.ClusterHealth.Status;
import dev.grapevine.inspect.InspectionSnapshot;
import dev.grapevine.system.TestNetwork;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Takes a real three-node ring through one outage after another, and compares the inspector's output with
 * {@code nodetool status}. Prints both. Needs 2.5 GB of memory and five to ten minutes.
 */
@Tag("long")
@Timeout(1_800)
class CassandraOutageDrillIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final Duration AT_ONCE = Duration.ofSeconds(12); // the failure detector would need 18 s

    private final TestNetwork network = new TestNetwork();
    private final List<RealCassandra> nodes = new ArrayList<>();

    @TempDir
    private Path folder;

    private record Result(int code, String out) {}

    @AfterEach
    void stopAll() throws Exception {
        for (RealCassandra node : nodes) node.close();
        network.close();
    }

    @Test
    void printsWhatNodetoolConfirms() throws Exception {
        String seeds = name(1) + "," + network.address(2); // only a seed starts while all other nodes are down
        for (int host = 1; host <= 3; host++) {
            nodes.add(new RealCassandra("5.0.9", folder.resolve("node" + host), network.address(host), 7000, seeds)
                    .on(network.on(host)));
            node(host).start();
        }
        healthyRing();
        oneLinkFails();
        split();
        Address contact = Address.parse(network.address(1), 7000);
        try (CassandraInspector watcher = new CassandraInspector(
                contact,
                new CassandraCql(new CassandraAccess(null, "", false), null),
                null,
                listener -> CassandraObserver.open(RealCassandra.CLUSTER, List.of(contact), listener))) {
            within(TIMEOUT).until(() -> watcher.snapshot().health().status() == Status.HEALTHY);
            theContactShutsDown(watcher);
            aMajorityIsDown();
            theWholeRingIsDown(watcher);
        }
    }

    private void healthyRing() throws Exception {
        for (int host = 1; host <= 3; host++) confirm(host, "UUU");
        Result inferred = inspect(1);
        assertThat(inferred.code).isZero();
        assertThat(inferred.out)
                .contains("is healthy", "Inferred, not reported")
                .doesNotContain("members agree");
        Result reported = inspectWithJmx(1, RealCassandra.JMX_PASSWORD);
        assertThat(reported.code).isZero();
        assertThat(reported.out).contains("All 3 responding members agree").doesNotContainIgnoringCase("inferred");
        Result denied = inspectWithJmx(1, "not-the-password");
        assertThat(denied.code).isOne();
        assertThat(denied.out).contains("health is unknown", "denies access").doesNotContain("not-the-password");
        for (RealCassandra node : nodes)
            assertThat(node.connectionBeans(network.gateway()))
                    .as("MBeans after three runs")
                    .isEqualTo(51);
    }

    /** Both nodes still get each other's heartbeats through the first, so gossip shows nothing. */
    private void oneLinkFails() throws Exception {
        network.addChain(2, "filter hook output priority 0", "ip daddr " + network.address(3) + " tcp dport 7000 drop");
        node(3).kill();
        confirm(2, "UUD");
        node(3).start();
        confirm(1, "UUU");
        confirm(2, "UUD");
        confirm(3, "UDU");
        assertThat(inspect(1).out)
                .contains("is degraded", "at ALL fail", "Inferred, not reported")
                .doesNotContain("members agree");
        Result reported = inspectWithJmx(1, RealCassandra.JMX_PASSWORD);
        assertThat(reported.code).isOne();
        assertThat(reported.out)
                .contains("is degraded: " + name(2) + " does not see " + name(3))
                .containsPattern(name(2) + " +alive +alive +failed")
                .containsPattern(name(3) + " +alive +failed +alive");
        List<String> flush = new ArrayList<>(network.on(2));
        flush.addAll(List.of("nft", "flush", "ruleset"));
        assertThat(new ProcessBuilder(flush).start().waitFor()).isZero();
        confirm(2, "UUU");
        confirm(3, "UUU");
    }

    private void split() throws Exception {
        network.cut(List.of(1), List.of(2, 3));
        confirm(1, "UDD");
        confirm(2, "DUU");
        confirm(3, "DUU");
        for (Result result : List.of(inspect(1), inspect(3), inspectWithJmx(2, RealCassandra.JMX_PASSWORD))) {
            assertThat(result.code).isOne();
            assertThat(result.out)
                    .contains("is down: " + name(1) + " does not see " + name(2) + ", " + name(3))
                    .containsPattern(name(1) + " +alive +failed")
                    .containsPattern(name(2) + " +failed +alive")
                    .containsPattern(name(3) + " +failed +alive");
        }
        network.heal(List.of(1), List.of(2, 3));
        for (int host = 1; host <= 3; host++) confirm(host, "UUU");
    }

    /** The contact is the oldest node, so the others give its new status a lower version than it has reached. */
    private void theContactShutsDown(CassandraInspector watcher) throws Exception {
        node(1).terminate();
        within(AT_ONCE)
                .until(() -> watcher.snapshot().members().getFirst().status().equals("shut down"));
        node(1).stop();
        confirm(2, "DUU");
        InspectionSnapshot snapshot = watcher.snapshot();
        assertThat(snapshot.health().status()).isEqualTo(Status.DEGRADED);
        assertThat(snapshot.health().summary()).startsWith("1 of 3 nodes is down (" + name(1) + " shut down)");
        assertThat(snapshot.events()).noneMatch(event -> event.kind().equals("failed"));
        assertThat(inspect(2).out).contains(name(1) + " shut down");
        assertThat(inspect(1).out).contains("connection refused", "name another");
    }

    private void aMajorityIsDown() throws Exception {
        node(2).kill();
        confirm(3, "DDU");
        for (Result result : List.of(inspect(3), inspectWithJmx(3, RealCassandra.JMX_PASSWORD))) {
            assertThat(result.code).isOne();
            assertThat(result.out)
                    .contains("is down: 2 of 3 nodes are down")
                    .containsPattern(name(2) + " +failed\\s*\\R");
        }
    }

    private void theWholeRingIsDown(CassandraInspector watcher) throws Exception {
        node(3).kill();
        within(TIMEOUT)
                .until(() -> watcher.snapshot().members().getLast().status().equals("failed"));
        assertThat(watcher.snapshot().health().describe("Cassandra"))
                .contains("is down: every node has shut down or refuses connections");
        node(2).start();
        within(AT_ONCE).until(() -> watcher.snapshot().members().get(1).status().equals("alive"));
        confirm(2, "DUD");
        assertThat(inspect(2).out).contains("is down: 2 of 3 nodes are down");
    }

    private RealCassandra node(int host) {
        return nodes.get(host - 1);
    }

    private String name(int host) {
        return network.address(host) + ":7000";
    }

    /** Waits until {@code nodetool status} on {@code host} shows the three nodes as up (U) or down (D). */
    private void confirm(int host, String expected) {
        String status = within(TIMEOUT)
                .pollInterval(Duration.ofSeconds(2))
                .pollDelay(Duration.ZERO)
                .until(node(host)::nodetoolStatus, output -> {
                    for (int other = 1; other <= 3; other++)
                        if (!Pattern.compile(expected.charAt(other - 1) + "N +" + network.address(other) + " ")
                                .matcher(output)
                                .find()) return false;
                    return true;
                });
        System.out.println("$ nodetool -h " + network.address(host) + " status\n" + status);
    }

    private Result inspect(int contact) throws Exception {
        return run(contact, "", List.of());
    }

    private Result inspectWithJmx(int contact, String password) throws Exception {
        return run(contact, password, List.of("--jmx", "--jmx-user", RealCassandra.JMX_USER));
    }

    /** Runs the CLI in a process of its own, because the password is in the environment. */
    private Result run(int contact, String password, List<String> options) throws Exception {
        List<String> arguments = new ArrayList<>(List.of(
                "inspect", "cassandra", network.address(contact), "--cluster", RealCassandra.CLUSTER, "--once"));
        arguments.addAll(options);
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                Main.class.getName()));
        command.addAll(arguments);
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().put(CassandraJmx.PASSWORD_VARIABLE, password);
        Process process = builder.start();
        String out = new String(process.getInputStream().readAllBytes(), UTF_8);
        System.out.println("$ grapevine " + String.join(" ", arguments) + "\n" + out);
        return new Result(process.waitFor(), out);
    }
}
