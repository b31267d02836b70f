package dev.grapevine.cli.inspect;

import static dev.grapevine.system.Conditions.within;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.cassandra.CassandraEvent;
import dev.grapevine.cassandra.ClusterSnapshot;
import dev.grapevine.cassandra.Endpoint;
import dev.grapevine.cassandra.Liveness;
import dev.grapevine.cassandra.node.CassandraObserver;
import dev.grapevine.core.Address;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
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
            assertThat(result.code).isZero();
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
}
