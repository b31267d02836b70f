package dev.grapevine.cli.inspect;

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
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Looks into a real Cassandra node. */
@Timeout(300)
class CassandraTapTest {
    @TempDir
    private Path folder;

    private static ClusterSnapshot await(CassandraObserver observer, Predicate<ClusterSnapshot> wanted)
            throws InterruptedException {
        while (true) {
            ClusterSnapshot picture = observer.snapshot();
            if (wanted.test(picture)) return picture;
            Thread.sleep(20);
        }
    }

    record Ended(int code, String out, String err) {}

    static Ended run(String... arguments) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int code = new CommandLine(new InspectCommand())
                .setOut(new PrintWriter(out))
                .setErr(new PrintWriter(err))
                .execute(arguments);
        return new Ended(code, out.toString(), err.toString());
    }

    @Test
    void readsTheGossipOfARealNodeWithoutATrace() throws Exception {
        String ip = "127.77." + ProcessHandle.current().pid() % 250 + ".1";
        try (RealCassandra node =
                new RealCassandra("5.0.9", folder, ip, 7000, ip, "start_native_transport: false").start()) {
            Address address = Address.parse(ip, node.port);
            List<CassandraEvent> events = new CopyOnWriteArrayList<>();
            Address here;
            try (CassandraObserver observer =
                    CassandraObserver.open(RealCassandra.CLUSTER, List.of(address), events::add)) {
                here = observer.address();
                ClusterSnapshot picture = await(observer, ClusterSnapshot::complete);
                assertThat(picture.endpoints()).hasSize(1);
                Endpoint endpoint = picture.endpoints().getFirst();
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
                        .as("the node lists nobody but itself")
                        .hasSize(1);
            }
            assertThat(node.traces(here)).isEmpty();
            assertThat(events)
                    .as("the node may publish other values at any time, such as its load")
                    .filteredOn(event -> !(event instanceof CassandraEvent.Changed))
                    .satisfiesExactly(
                            seen -> assertThat(seen).isInstanceOf(CassandraEvent.Discovered.class),
                            up -> assertThat(up).isInstanceOf(CassandraEvent.Up.class));

            Ended ended = run("cassandra", ip, "--cluster", RealCassandra.CLUSTER, "--once", "--json");
            assertThat(ended.err).isEmpty();
            assertThat(ended.out).contains("\"status\" : \"alive\"", "\"release\" : \"5.0.9\"");
            assertThat(node.complaints()).isEmpty();

            ended = run("cassandra", ip, "--cluster", "another", "--once");
            assertThat(ended.code).isNotZero();
            assertThat(ended.err).contains("its cluster has another name", "--cluster");
            assertThat(node.complaints())
                    .as("a wrong name costs one warning")
                    .singleElement()
                    .asString()
                    .contains("ClusterName mismatch");
        }
    }
}
