package dev.grapevine.inspect.cassandra;

import static dev.grapevine.system.Conditions.within;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.cassandra.Partitioner;
import dev.grapevine.cassandra.node.CassandraObserver;
import dev.grapevine.core.Address;
import dev.grapevine.inspect.ClusterHealth;
import dev.grapevine.inspect.ClusterHealth.Status;
import dev.grapevine.system.TestNetwork;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Takes a real three-node ring with logins through outages that gossip hardly shows, and compares the health, with and
 * without JMX, with what Cassandra's Java driver gets. Prints both. Needs 2.5 GB of memory and about ten minutes.
 */
@Tag("long")
@Timeout(1_800)
class CassandraClientsIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final String STORAGE = RealCassandra.DB + "StorageService";
    private static final String READ = "QUORUM SELECT * FROM shop.orders WHERE id = 1";
    private static final String WRITE = "QUORUM INSERT INTO shop.orders (id, line) VALUES (1, 1)";
    private static final String OK = "ok";

    private final TestNetwork network = new TestNetwork();
    private final List<RealCassandra> nodes = new ArrayList<>();
    private final SoftAssertions softly = new SoftAssertions(); // a ring is too costly to stop at the first mismatch
    private Process driver;

    @TempDir
    private Path folder;

    @AfterEach
    void stopAll() throws IOException {
        if (driver != null) driver.destroyForcibly();
        for (RealCassandra node : nodes) node.close();
        network.close();
        softly.assertAll();
    }

    @Test
    void theHealthIsWhatAClientGets() throws Exception {
        startRing();
        aNodeStaysJoining();
        healthyRing();
        nativeTransportIsOff();
        connectionsAreExhausted();
        aDiskIsFull();
        tooManyTombstones();
        writesAreStalled();
        readsAreStalled();
        schemasDisagree();
        theOnlyReplicaIsDown();
    }

    private void startRing() throws Exception {
        for (int host = 1; host <= 3; host++)
            nodes.add(new RealCassandra(
                            "5.0.9",
                            folder.resolve("node" + host),
                            network.address(host),
                            7000,
                            network.address(1),
                            "authenticator: PasswordAuthenticator",
                            "authorizer: CassandraAuthorizer",
                            "auto_snapshot: false",
                            "max_mutation_size: " + (host == 3 ? "256KiB" : "1MiB"))
                    .on(network.on(host))
                    .with(
                            "-Dcassandra.write_survey=" + (host == 3),
                            "-Dcassandra.disk_usage.monitor_interval_ms=1000",
                            "-Dcassandra.auth_bcrypt_gensalt_log2_rounds=4"));
        driver = node(1).tool("src/test/resources/cassandra-client/Client.java")
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        node(1).start();
        within(TIMEOUT).until(() -> request(1, "cassandra", "ONE LIST ROLES").equals(OK));
        administer(
                "CREATE KEYSPACE shop WITH replication = {'class': 'NetworkTopologyStrategy', 'datacenter1': 1}",
                "CREATE TABLE shop.orders (id int, line int, PRIMARY KEY (id, line))",
                "CREATE KEYSPACE cache WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}",
                "CREATE TABLE cache.pages (id int PRIMARY KEY)",
                "CREATE ROLE app WITH LOGIN = true AND PASSWORD = 'app'",
                "CREATE ROLE reader WITH LOGIN = true AND PASSWORD = 'reader'",
                "CREATE ROLE guest WITH LOGIN = true AND PASSWORD = 'guest'",
                "GRANT ALL ON ALL KEYSPACES TO app",
                "GRANT SELECT ON ALL KEYSPACES TO reader",
                "GRANT SELECT ON system_views.thread_pools TO reader");
        node(2).start();
    }

    private void aNodeStaysJoining() throws Exception {
        node(3).start();
        clientGets(3, READ, "NoHostAvailable");
        clientGets(1, READ, OK);
        healthIs(Status.DEGRADED, "is still joining");
        node(3).call(STORAGE, "joinRing", Map.of());
        node(3).call(STORAGE, "startNativeTransport", Map.of());
        clientGets(
                1,
                "ONE ALTER KEYSPACE shop WITH replication = {'class': 'NetworkTopologyStrategy', 'datacenter1': 3}",
                OK);
    }

    private void healthyRing() throws Exception {
        for (int host = 1; host <= 3; host++) clientGets(host, WRITE, OK);
        whileClientRepeats(WRITE, () -> healthIs(Status.HEALTHY, "serve clients"));
        administer("CREATE TABLE shop.grapevine_probe (id uuid PRIMARY KEY)");
        expect(inspect("app", false, Partitioner.MURMUR3), Status.HEALTHY, "serve clients");
        expect(inspect("guest", false, null), Status.UNKNOWN, "GRANT SELECT");
        expect(inspect("reader", false, Partitioner.MURMUR3), Status.UNKNOWN, "needs MODIFY");
        expect(inspect("nobody", false, null), Status.UNKNOWN, "login is rejected");
        expect(inspect(null, false, null), Status.UNKNOWN, "--cql-user");
    }

    private void nativeTransportIsOff() throws Exception {
        node(3).call(STORAGE, "stopNativeTransport", Map.of());
        clientGets(3, READ, "NoHostAvailable");
        clientGets(1, READ, OK);
        healthIs(Status.DEGRADED, "CQL connections are refused");
        for (RealCassandra node : nodes) node.call(STORAGE, "stopNativeTransport", Map.of());
        clientGets(1, READ, "NoHostAvailable");
        healthIs(Status.DOWN, "no node accepts CQL clients");
        for (RealCassandra node : nodes) node.call(STORAGE, "startNativeTransport", Map.of());
    }

    private void connectionsAreExhausted() throws Exception {
        setOnAll(RealCassandra.DB + "StorageProxy", "NativeTransportMaxConcurrentConnections", 1L);
        List<Socket> idle = new ArrayList<>();
        for (RealCassandra node : nodes) idle.add(new Socket(node.address, 9042));
        clientGets(1, READ, "NoHostAvailable");
        healthIs(Status.DOWN, "closes the connection");
        for (Socket socket : idle) socket.close();
        setOnAll(RealCassandra.DB + "StorageProxy", "NativeTransportMaxConcurrentConnections", -1L);
    }

    private void aDiskIsFull() throws Exception {
        node(2).set(RealCassandra.DB + "Guardrails", "DataDiskUsageMaxDiskSize", "1KiB");
        node(2).limitDiskUsage(98, 99);
        node(1).limitDiskUsage(98, 99);
        clientGets(1, WRITE, "disk usage exceeds");
        healthIs(Status.DOWN, "disk usage of " + network.address(2));
        node(2).set(RealCassandra.DB + "Guardrails", "DataDiskUsageMaxDiskSize", "1GiB");
        clientGets(1, WRITE, OK);
    }

    /** Only the queries of one partition fail, which nothing but the nodes' metrics shows. */
    private void tooManyTombstones() throws Exception {
        administer("DELETE FROM shop.orders WHERE id = 2 AND line IN ("
                + IntStream.range(0, 600).mapToObj(String::valueOf).collect(Collectors.joining(",")) + ")");
        setOnAll(STORAGE, "TombstoneFailureThreshold", 500);
        String read = "QUORUM SELECT * FROM shop.orders WHERE id = 2";
        clientGets(1, read, "ReadFailure");
        whileClientRepeats(read, () -> expect(inspect("reader", true, null), Status.DOWN, "Read.Failures"));
        setOnAll(STORAGE, "TombstoneFailureThreshold", 100_000);
        healthIs(Status.HEALTHY, "serve clients");
    }

    private void writesAreStalled() throws Exception {
        String stage = "org.apache.cassandra.request:type=MutationStage";
        for (int host : List.of(2, 3)) node(host).set(stage, "MaximumPoolSize", 0);
        clientGets(1, WRITE, "WriteTimeout");
        healthIs(Status.DOWN, "writes wait in MutationStage");
        expect(inspect("guest", true, null), Status.DOWN, "writes wait in MutationStage");
        expect(
                inspect("app", false, Partitioner.MURMUR3),
                Status.DOWN,
                "writes to shop.grapevine_probe at LOCAL_QUORUM fail");
        node(2).set(stage, "MaximumPoolSize", 32);
        clientGets(1, WRITE, OK);
        expect(inspect("app", false, Partitioner.MURMUR3), Status.DEGRADED, "at ALL fail");
        node(3).set(stage, "MaximumPoolSize", 32);
        clientGets(1, WRITE.replace("QUORUM", "ALL"), OK);
    }

    private void readsAreStalled() throws Exception {
        String stage = "org.apache.cassandra.request:type=ReadStage";
        setOnAll(stage, "MaximumPoolSize", 0);
        clientGets(1, READ, "Time");
        healthIs(Status.DOWN, "no response within");
        setOnAll(stage, "MaximumPoolSize", 32);
        for (int host = 1; host <= 3; host++) clientGets(host, READ, OK);
    }

    /** The third node has a lower limit for mutations than the others, so it cannot store this change. */
    private void schemasDisagree() throws Exception {
        clientGets(
                1,
                "ONE ALTER TABLE shop.grapevine_probe WITH comment = '" + "x".repeat(300_000) + "'",
                "no schema agreement");
        clientGets(1, READ, OK);
        healthIs(Status.DEGRADED, "the schemas disagree");
    }

    private void theOnlyReplicaIsDown() throws Exception {
        node(3).stop();
        clientGets(1, "ONE SELECT * FROM cache.pages", "Exception");
        healthIs(Status.DOWN, "Cannot achieve consistency level");
    }

    private RealCassandra node(int host) {
        return nodes.get(host - 1);
    }

    private void setOnAll(String bean, String attribute, Object value) throws Exception {
        for (RealCassandra node : nodes) node.set(bean, attribute, value);
    }

    private void administer(String... statements) throws IOException {
        for (String statement : statements)
            assertThat(request(1, "cassandra", "ALL " + statement)).isEqualTo(OK);
    }

    private String request(int host, String role, String statement) throws IOException {
        driver.outputWriter(UTF_8)
                .append(network.address(host) + " " + role + " " + statement + "\n")
                .flush();
        return driver.inputReader(UTF_8).readLine();
    }

    private void clientGets(int host, String statement, String expected) {
        String response = within(TIMEOUT)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofSeconds(1))
                .until(
                        () -> request(host, "app", statement),
                        text -> expected.equals(OK) ? text.equals(OK) : text.contains(expected));
        System.out.printf("client of node %d: %.70s: %s%n", host, statement, response);
    }

    private void whileClientRepeats(String statement, Runnable check) throws Exception {
        CompletableFuture<Void> checked = CompletableFuture.runAsync(check);
        while (!checked.isDone()) request(1, "app", statement);
        checked.get();
    }

    private void healthIs(Status status, String reason) {
        for (boolean jmx : List.of(false, true)) expect(inspect("reader", jmx, null), status, reason);
    }

    private void expect(ClusterHealth health, Status status, String reason) {
        System.out.println(health.describe("Cassandra"));
        softly.assertThat(health.describe("Cassandra")).contains(" is " + status + ": ", reason);
    }

    private ClusterHealth inspect(String role, boolean withJmx, Partitioner writeWith) {
        Address contact = Address.parse(network.address(1), 7000);
        CassandraCql cql = new CassandraCql(new CassandraAccess(role, String.valueOf(role), false), writeWith);
        CassandraJmx jmx = withJmx
                ? new CassandraJmx(
                        7199, Map.of(), new CassandraAccess(RealCassandra.JMX_USER, RealCassandra.JMX_PASSWORD, false))
                : null;
        try (CassandraInspector inspector = new CassandraInspector(
                contact,
                cql,
                jmx,
                listener -> CassandraObserver.open(RealCassandra.CLUSTER, List.of(contact), listener))) {
            return inspector.snapshot().health();
        } catch (IOException | InterruptedException e) {
            throw new AssertionError(e);
        }
    }
}
