package dev.grapevine.inspect.cassandra;

import static dev.grapevine.system.Conditions.within;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.cassandra.CassandraEvent;
import dev.grapevine.cassandra.ClusterSnapshot;
import dev.grapevine.cassandra.Endpoint;
import dev.grapevine.cassandra.Liveness;
import dev.grapevine.cassandra.node.CassandraObserver;
import dev.grapevine.cli.inspect.InspectCommand;
import dev.grapevine.core.Address;
import dev.grapevine.inspect.TestKeys;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Inspects a real Cassandra node. */
@Timeout(900)
class CassandraInspectorIT {
    @TempDir
    private Path folder;

    private static ClusterSnapshot await(CassandraObserver observer, Predicate<ClusterSnapshot> condition) {
        return within(Duration.ofMinutes(2)).until(observer::snapshot, condition);
    }

    record Result(int code, String out, String err) {}

    static Result run(String... arguments) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int code = new CommandLine(new InspectCommand())
                .setOut(new PrintWriter(out))
                .setErr(new PrintWriter(err))
                .execute(arguments);
        return new Result(code, out.toString(), err.toString());
    }

    @Test
    void readsTheGossipOfARealNodeWithoutATrace() throws Exception {
        String ip = "127.77." + ProcessHandle.current().pid() % 250 + ".1";
        try (RealCassandra node =
                new RealCassandra("5.0.9", folder, ip, 7000, ip, "start_native_transport: false").start()) {
            Address address = Address.parse(ip, node.port);
            List<CassandraEvent> events = new CopyOnWriteArrayList<>();
            Address observerAddress;
            try (CassandraObserver observer =
                    CassandraObserver.open(RealCassandra.CLUSTER, List.of(address), events::add)) {
                observerAddress = observer.address();
                ClusterSnapshot snapshot = await(observer, ClusterSnapshot::complete);
                assertThat(snapshot.endpoints()).hasSize(1);
                Endpoint endpoint = snapshot.endpoints().getFirst();
                assertThat(endpoint.address()).isEqualTo(address);
                assertThat(endpoint.liveness()).isEqualTo(Liveness.UP);
                assertThat(endpoint.status()).isEqualTo("NORMAL");
                assertThat(endpoint.release()).isEqualTo("5.0.9");
                assertThat(endpoint.tokens()).hasSize(4);
                assertThat(endpoint.hostId()).isEqualTo(node.read(RealCassandra.DB + "StorageService", "LocalHostId"));
                assertThat(endpoint.schema())
                        .isEqualTo(node.read(RealCassandra.DB + "StorageService", "SchemaVersion"));
                int heartbeat = endpoint.state().heartbeat();
                await(observer, later -> later.endpoints().getFirst().state().heartbeat() > heartbeat + 2);
                assertThat((Map<?, ?>) node.read(RealCassandra.NET + "FailureDetector", "SimpleStatesWithPort"))
                        .as("the node lists only itself")
                        .hasSize(1);
            }
            assertThat(node.traces(observerAddress)).isEmpty();
            assertThat(events)
                    .as("the node may publish other values at any time, such as its load")
                    .filteredOn(event -> !(event instanceof CassandraEvent.Changed))
                    .satisfiesExactly(
                            seen -> assertThat(seen).isInstanceOf(CassandraEvent.Discovered.class),
                            up -> assertThat(up).isInstanceOf(CassandraEvent.Up.class));

            Result result = run("cassandra", ip, "--cluster", RealCassandra.CLUSTER, "--once", "--json");
            assertThat(result.err).isEmpty();
            assertThat(result.out).contains("\"status\" : \"alive\"", "\"release\" : \"5.0.9\"");
            assertThat(result.code).isOne();
            assertThat(result.out).contains("no node accepts CQL clients");
            assertThat(result.out).contains("\"inferred\" : true");

            long beans = node.connectionBeans("127.0.0.1");
            result = run(
                    "cassandra",
                    ip,
                    "--cluster",
                    RealCassandra.CLUSTER,
                    "--once",
                    "--jmx-address",
                    ip + "=127.0.0.1:" + node.jmxPort);
            assertThat(result.out) // this node runs without its native transport
                    .startsWith("Cassandra cluster is down: no node accepts CQL clients")
                    .doesNotContainIgnoringCase("inferred");
            assertThat(node.connectionBeans("127.0.0.1"))
                    .as("another run adds no MBeans")
                    .isPositive()
                    .isEqualTo(beans);

            node.call(RealCassandra.DB + "StorageService", "startNativeTransport", Map.of());
            node.cql(
                    "CREATE KEYSPACE \"Shop\" WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}");
            node.cql("CREATE TABLE \"Shop\".orders (z int, \"A b\" text, PRIMARY KEY ((z, \"A b\")))");
            result = run("cassandra", ip, "--cluster", RealCassandra.CLUSTER, "--once", "--probe-writes");
            assertThat(result.out)
                    .startsWith("Cassandra cluster is healthy")
                    .contains("a write succeeded")
                    .doesNotContain("not checked");
            assertThat(result.code).isZero();
            node.cql("ALTER KEYSPACE \"Shop\" WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 3}");
            assertThat(run("cassandra", ip, "--cluster", RealCassandra.CLUSTER, "--once").out)
                    .contains("is down", "reads of Shop.orders at QUORUM fail");
            assertThat(node.warnings()).isEmpty();

            result = run("cassandra", ip, "--cluster", "another", "--once");
            assertThat(result.code).isNotZero();
            assertThat(result.err).contains("the cluster name or partitioner differs", "--cluster");
            assertThat(node.warnings())
                    .as("a wrong name costs one warning")
                    .singleElement()
                    .asString()
                    .contains("ClusterName mismatch");
        }
    }

    @Test
    @Tag("long")
    void cqlOverTls() throws Exception {
        String ip = "127.78." + ProcessHandle.current().pid() % 250 + ".1";
        TestKeys keys = TestKeys.in(folder);
        SSLContext before = SSLContext.getDefault();
        String options = "client_encryption_options: {enabled: true, optional: false, keystore: " + keys.file()
                + ", keystore_password: " + TestKeys.PASSWORD + "}";
        try (RealCassandra node = new RealCassandra("5.0.9", folder, ip, 7000, ip, options).start()) {
            String inspect = "cassandra " + node.address + " --once --cluster " + RealCassandra.CLUSTER;
            assertThat(run(inspect.split(" ", -1)).out).contains("health is unknown", "CQL requires TLS");
            String[] withTls = (inspect + " --cql-tls").split(" ", -1);
            assertThat(run(withTls).out).contains("health is unknown", "TLS fails");
            SSLContext.setDefault(keys.context());
            assertThat(run(withTls).out).contains("is healthy");
        } finally {
            SSLContext.setDefault(before);
        }
    }
}
