package dev.grapevine.system;

import static dev.grapevine.system.Conditions.within;
import static dev.grapevine.system.ConsulCluster.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.cli.Main;
import dev.grapevine.inspect.RunningInspector;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Breaks real Consul clusters, and compares the inspector's health with what the {@code consul} command gets. */
@Tag("long")
@Timeout(400)
class ConsulOutageDrillIT {
    private static final String ONE_OF_THREE = "server = true, bootstrap_expect = 3";
    private static final String ONLY_SERVER = "server = true, bootstrap = true";
    private static final String OPEN_API = "client_addr = \"0.0.0.0\"";
    private static final String ACLS =
            "primary_datacenter = \"dc1\", acl { enabled = true, default_policy = \"deny\" }";
    private static final String NODE_READ = "node_prefix \"\" { policy = \"read\" }";

    private static final String IGNORE = "--ignore=tcp,http"; // one is slow, and most APIs here are on loopback

    private final Path directory;

    @AutoClose
    private final ConsulCluster cluster;

    ConsulOutageDrillIT(@TempDir Path directory) {
        this.directory = directory;
        this.cluster = new ConsulCluster(directory);
    }

    @Test
    void fewerServersThanExpectedHaveStarted() throws Exception {
        for (int host = 1; host <= 2; host++) cluster.start(host, ONE_OF_THREE);
        cluster.awaitServing(1, false);
        assertThat(health(1)).contains("is down", "No cluster leader", "bootstrap_expect is 3");
        cluster.start(3, ONE_OF_THREE);
        awaitHealthy();
    }

    @Test
    void theRpcPortIsBlocked() throws Exception {
        cluster.startServers("");
        for (int host = 1; host <= 3; host++)
            cluster.reject(host, "ip saddr != " + cluster.network.gateway() + " tcp dport 8300");
        for (int host = 1; host <= 3; host++) cluster.awaitServing(host, false);
        assertThat(health(1)).contains("is down", "No cluster leader");
        for (int host = 1; host <= 3; host++)
            cluster.network.addChain(host, "filter hook input priority 0", "tcp dport 8300 drop");
        assertThat(health(1)).contains("is unknown", "cannot connect to RPC port 8300");
    }

    @Test
    void aServerRejectsItsHttpPort() throws Exception {
        cluster.start(1, ONLY_SERVER, OPEN_API);
        cluster.start(2, OPEN_API, "ports { http = 8501 }");
        awaitHealthy();
        String other = "--agent=" + cluster.network.address(2) + ":8501";
        assertThat(healthOf(contact(), 1, "--ignore=tcp")).contains("is unknown", "HTTP API of n2 ");
        healthOf(contact(), 0, "--probe-tcp", other);

        cluster.reject(1, "tcp dport 8500");
        assertThat(cluster.succeeds(1, "catalog", "services")).isFalse();
        assertThat(healthOf(contact(), 1, "--ignore=tcp", other)).contains("is unknown", "HTTP API of n1 ");
    }

    @Test
    void aFollowerCannotForwardToTheLeader() throws Exception {
        cluster.startServers("");
        int follower = cluster.follower();
        blockRpcFrom(follower);
        assertThat(cluster.succeeds(1, "kv", "put", "k", "v")).isTrue();
        assertThat(health(1)).contains("is down", "read through n" + follower + " fails");
    }

    @Test
    void twoServersHaveBootstrapped() throws Exception {
        for (int host = 1; host <= 2; host++) cluster.start(host, ONLY_SERVER);
        for (int host = 1; host <= 2; host++) cluster.awaitServing(host, true);
        cluster.run(1, "kv", "put", "k", "v");
        assertThat(cluster.succeeds(2, "kv", "get", "k")).isFalse();
        assertThat(health(1)).contains("is down", "n1, n2 each lead");
    }

    @Test
    void aFollowerCannotWriteToItsDisk() throws Exception {
        cluster.startServers("");
        int follower = cluster.follower();
        ChildProcess.run(
                0,
                new ProcessBuilder(
                        "prlimit", "--pid=" + cluster.agent(follower).handle().pid(), "--fsize=1"));
        cluster.run(1, "kv", "put", "k", "v");
        assertThat(health(1)).contains("is degraded", "the log of n" + follower);
        assertThat(cluster.succeeds(follower, "kv", "get", "-stale", "k")).isFalse();
    }

    @Test
    void serversAreLostOneByOne() throws Exception {
        cluster.startServers("");
        cluster.run(3, "leave");
        cluster.awaitServing(1, true);
        assertThat(health(1)).contains("is degraded", "survives no further failure");
        cluster.agent(2).close();
        cluster.awaitServing(1, false);
        assertThat(health(1)).contains("is down");
    }

    @Test
    void aClientAgentLosesTheServers() throws Exception {
        cluster.start(1, ONLY_SERVER);
        cluster.start(2, OPEN_API);
        cluster.start(3, OPEN_API, "ports { http = 8501 }");
        awaitHealthy();
        cluster.reject(1, "ip saddr " + cluster.network.address(3) + " tcp dport 8300");
        String api = cluster.network.address(3) + ":8501";
        assertThat(cluster.succeeds(3, "catalog", "services", "-http-addr=" + api))
                .isFalse();
        assertThat(health(1, "--agent", api)).contains("is down", api);
        blockRpcFrom(2);
        assertThat(health(1)).contains("is down", "HTTP API of n2");
    }

    @Test
    void aClientAgentWithItsApiOnLoopbackLosesTheServers() throws Exception {
        cluster.start(1, ONLY_SERVER);
        for (int host = 2; host <= 3; host++) cluster.start(host);
        within(LIMIT).pollInterval(Duration.ofSeconds(2)).until(() -> cluster.succeeds(1, "rtt", "n2", "n3"));
        try (RunningInspector inspector = new RunningInspector("serf", contact(), IGNORE)) {
            inspector.await("/v1/state", "is healthy");
            blockRpcFrom(2);
            inspector.await("/v1/state", "no coordinate update from n2 for 75 s");
        }
    }

    @Test
    void aClientAgentLacksTheCertificate() throws Exception {
        cluster.run(1, "tls", "ca", "create");
        cluster.run(1, "tls", "cert", "create", "-server");
        cluster.run(1, "tls", "cert", "create", "-client");
        cluster.start(1, ONLY_SERVER, """
                verify_incoming = true, verify_outgoing = true, ca_file = "consul-agent-ca.pem"
                cert_file = "dc1-server-consul-0.pem", key_file = "dc1-server-consul-0-key.pem"
                """);
        String ca = "--ca-file=" + directory.resolve("consul-agent-ca.pem");
        String certificate = "--client-cert=" + directory.resolve("dc1-client-consul-0.pem");
        String key = "--client-key=" + directory.resolve("dc1-client-consul-0-key.pem");
        cluster.awaitServing(1, true);
        health(0, ca, certificate, key);
        assertThat(health(1)).contains("is unknown", "--ca-file");
        assertThat(health(1, ca, certificate, key, "--tls-server-name=other")).contains("TLS failed");
        cluster.start(2);
        cluster.awaitServing(2, false);
        assertThat(health(1, ca, certificate, key)).contains("is degraded", "no registration by n2");
    }

    @Test
    void anAgentHasAnUnknownAclToken() throws Exception {
        cluster.start(1, ONLY_SERVER, ACLS, "acl { tokens { master = \"secret\" } }");
        awaitHealthy();
        assertThat(health(1, "--probe-writes")).contains("is unknown", "key:write");
        cluster.start(2, ACLS, "acl { tokens { agent = \"secret\" } }");
        cluster.agent(2).awaitOutput("Synced node info");
        assertThat(health(1)).contains("is unknown", "node:read");
        ProcessBuilder withToken =
                Distribution.process("inspect", "serf", contact(), "--once", "--probe-writes", IGNORE);
        withToken.environment().put("CONSUL_HTTP_TOKEN", "secret");
        ChildProcess.run(0, withToken);
        cluster.start(3, ACLS, OPEN_API, "acl { tokens { default = \"deleted\" } }");
        cluster.awaitServing(3, false);
        assertThat(health(1)).contains("is down", "ACL not found");
    }

    @Test
    void anAgentThatServesReadsCannotRegister() throws Exception {
        cluster.start(1, ONLY_SERVER, ACLS, "acl { tokens { master = \"secret\" } }");
        String token = createToken(NODE_READ);
        cluster.start(2, ACLS, OPEN_API, "acl { tokens { agent = \"secret\" } }");
        cluster.agent(2).awaitOutput("Synced node info");
        healthWith(token, 0);

        String service = "services { name = \"web\", token = \"secret\" }";
        cluster.start(3, ACLS, OPEN_API, service, "acl { tokens { agent = \"deleted\" } }");
        cluster.agent(3).awaitOutput("failed to sync remote state");
        cluster.awaitServing(3, true);
        assertThat(cluster.run(1, "catalog", "services", "-token=secret")).doesNotContain("web");
        assertThat(healthWith(token, 1)).contains("is degraded", "no registration by n3:");
    }

    @Test
    void serversHaveJoinedButDoNotVoteYet() throws Exception {
        cluster.start(1, ONLY_SERVER);
        setStabilizationTime("1h");
        for (int host = 2; host <= 3; host++) cluster.start(host, "server = true");
        for (int host = 2; host <= 3; host++) awaitNonVoter(host);
        assertThat(health(1)).contains("is degraded", "no vote to n2, n3");
        setStabilizationTime("1s");
        awaitHealthy();
    }

    @Test
    void aReadReplicaIsNoFaultAndReplacesNoVoter() throws Exception {
        cluster.startServers("");
        setStabilizationTime("1h"); // only Consul Enterprise keeps such a server from being promoted
        cluster.start(4, "server = true, non_voting_server = true");
        awaitNonVoter(4);
        awaitHealthy(); // the leader lists a server before gossip has told the others of it
        within(LIMIT).untilAsserted(() -> healthOf(cluster.network.address(1) + ":8302", 0, IGNORE));
        cluster.run(3, "leave");
        cluster.awaitServing(1, true);
        assertThat(health(1)).contains("is degraded", "survives no further failure");
    }

    @Test
    void aclsHideWhichServersVote() throws Exception {
        for (int host = 1; host <= 3; host++)
            cluster.start(host, ONE_OF_THREE, ACLS, "acl { tokens { master = \"secret\" } }");
        for (int host = 1; host <= 3; host++) cluster.awaitServing(host, true);
        String documented = createToken(NODE_READ + " operator = \"read\"");
        healthWith(documented, 0);
        assertThat(healthWith(createToken(NODE_READ), 1)).contains("is unknown", "operator:read");
    }

    @Test
    void aBusyClusterIsHealthyInBothPools() throws Exception {
        cluster.startServers("");
        cluster.start(4);
        awaitHealthy();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            Future<?> writer = threads.submit(() -> {
                for (int i = 0; i < 30; i++) cluster.run(4, "kv", "put", "k", "v" + i);
                return null;
            });
            while (!writer.isDone()) health(0, "--probe-writes");
            writer.get();
        }
        assertThat(cluster.run(1, "kv", "get", "-keys").strip()).isEqualTo("k");
        within(LIMIT).untilAsserted(() -> healthOf(cluster.network.address(1) + ":8302", 0, IGNORE));
    }

    private void blockRpcFrom(int client) throws IOException {
        for (int host = 1; host <= 3; host++)
            cluster.reject(host, "ip saddr " + cluster.network.address(client) + " tcp dport 8300");
        cluster.awaitServing(client, false);
    }

    private void setStabilizationTime(String time) throws Exception {
        cluster.awaitServing(1, true);
        cluster.run(1, "operator", "autopilot", "set-config", "-server-stabilization-time=" + time);
    }

    private void awaitNonVoter(int host) {
        within(LIMIT)
                .untilAsserted(() -> assertThat(cluster.run(1, "operator", "raft", "list-peers"))
                        .containsPattern("(?m)^n" + host + " .* false "));
        cluster.awaitServing(host, true);
    }

    /** Returns the secret of a new ACL token with these rules. */
    private String createToken(String rules) throws Exception {
        String id = UUID.randomUUID().toString();
        // The servers start in the legacy ACL mode, which has no policies.
        within(LIMIT)
                .until(() -> cluster.succeeds(
                        1, "acl", "policy", "create", "-token=secret", "-name=" + id, "-rules=" + rules));
        cluster.run(1, "acl", "token", "create", "-token=secret", "-policy-name=" + id, "-secret=" + id);
        return id;
    }

    private String healthWith(String token, int expectedCode) throws Exception {
        ProcessBuilder inspector = Distribution.process("inspect", "serf", contact(), "--once", IGNORE);
        inspector.environment().put("CONSUL_HTTP_TOKEN", token);
        return ChildProcess.run(expectedCode, inspector);
    }

    private void awaitHealthy() {
        cluster.awaitServing(1, true);
        within(LIMIT).pollInterval(Duration.ofSeconds(1)).untilAsserted(() -> health(0));
    }

    private String contact() {
        return cluster.network.address(1) + ":8301";
    }

    private String health(int expectedCode, String... options) {
        return healthOf(
                contact(),
                expectedCode,
                Stream.concat(Stream.of(IGNORE), Stream.of(options)).toArray(String[]::new));
    }

    /** Returns the first line of the inspector's output. */
    private static String healthOf(String contact, int expectedCode, String... options) {
        String[] line = Stream.concat(Stream.of("inspect", "serf", contact, "--once"), Stream.of(options))
                .toArray(String[]::new);
        StringWriter out = new StringWriter();
        int code = Main.run(new PrintWriter(out), new PrintWriter(out), line);
        assertThat(code).as(out.toString()).isEqualTo(expectedCode);
        return out.toString().lines().findFirst().orElseThrow();
    }
}
