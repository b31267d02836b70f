package dev.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.grapevine.Arbiter;
import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.NodeHealth;
import dev.grapevine.SeedProvider.Context;
import dev.grapevine.core.Address;
import dev.grapevine.seeds.JdbcArbiter;
import dev.grapevine.seeds.JdbcBackingStore;
import dev.grapevine.seeds.JdbcSeeds;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import javax.sql.PooledConnection;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.PGConnection;
import org.postgresql.ds.PGPooledConnection;
import org.postgresql.ds.PGSimpleDataSource;

/** Seeds, arbiter and backing store against a real PostgreSQL. */
class PostgresIT {
    @TempDir
    private static Path folder;

    private static PostgresServer server;
    private static DataSource database;

    private final List<Grapevine> nodes = new ArrayList<>();
    private final List<Connection> connections = new ArrayList<>();

    @BeforeAll
    static void startServer() throws Exception {
        server = new PostgresServer(folder);
        database = server.database("postgres");
    }

    @AfterAll
    static void stopServer() {
        if (server != null) server.close();
    }

    @AfterEach
    void stopClients() throws SQLException {
        nodes.forEach(Grapevine::kill);
        for (Connection connection : connections) connection.close();
    }

    /** Returns a pool of one connection, without auto-commit. */
    private DataSource pool(int isolation) {
        try {
            connections.add(database.getConnection());
            connections.getLast().setTransactionIsolation(isolation);
        } catch (SQLException e) {
            throw new AssertionError(e);
        }
        PooledConnection pooled = new PGPooledConnection(connections.getLast(), false);
        return new PGSimpleDataSource() {
            private static final long serialVersionUID = 1;

            @Override
            public Connection getConnection() throws SQLException {
                return pooled.getConnection();
            }
        };
    }

    @Test
    void anyKeyHasItsOwnRowAndAReadWritesNothing() throws Exception {
        Arbiter arbiter = JdbcArbiter.of(pool(Connection.TRANSACTION_READ_COMMITTED), "keys");
        ArbiterContract.assertAnyKeyHasItsOwnRecord(arbiter);

        List<String> rowVersions = server.query("SELECT xmin FROM keys");
        arbiter.read("a/b");
        assertThat(server.query("SELECT xmin FROM keys")).isNotEmpty().isEqualTo(rowVersions);
        arbiter.disconnect();
        assertThat(connections.getLast().getAutoCommit()).isFalse();
        assertThat(connections.getLast().getNetworkTimeout()).isZero();
    }

    @ParameterizedTest
    @ValueSource(
            ints = {
                Connection.TRANSACTION_READ_COMMITTED,
                Connection.TRANSACTION_REPEATABLE_READ,
                Connection.TRANSACTION_SERIALIZABLE
            })
    void eachRaceHasOneWinnerFromTheCreationOfTheTableOn(int isolation) throws Exception {
        ArbiterContract.assertEachRaceHasOneWinner(() -> JdbcArbiter.of(pool(isolation), "race" + isolation));
    }

    @Test
    void aReplicaIsNotRead(@TempDir Path elsewhere) throws Exception {
        JdbcArbiter.of(database, "replicated").compareAndSet("key", null, "one");
        try (PostgresServer replica = server.startReplica(elsewhere)) {
            assertThat(replica.query("SELECT record_value FROM replicated")).containsExactly("one");
            for (String key : List.of("key", "missing"))
                assertThatThrownBy(() -> JdbcArbiter.of(replica.database("postgres"), "replicated")
                                .read(key))
                        .hasMessageContainingAll("needs the primary", "read-only");
        }
    }

    @Test
    void aMapSurvivesItsLastMemberInTheDatabase() {
        Grapevine.Builder member = Grapevine.builder("flags").backingStore(JdbcBackingStore.of(database), "flags");
        byte[] largest = new byte[4 << 20];
        try (Grapevine node = member.start()) {
            LwwMap<byte[]> flags = node.state().lwwMap("flags", Codec.BYTES);
            flags.putAll(Map.of("\0", largest, "deleted", new byte[0])).join();
            node.state().flush().join();
            flags.remove("deleted").join();
        }
        try (Grapevine node = member.start()) {
            node.initialSync().join();
            LwwMap<byte[]> flags = node.state().lwwMap("flags", Codec.BYTES);
            assertThat(flags.keys()).containsExactly("\0");
            assertThat(flags.get("\0").orElseThrow()).hasSameSizeAs(largest);
        }
    }

    @Test
    void anOutdatedAnswerIsNotReturned() throws Exception {
        JdbcArbiter.of(database, "current").compareAndSet("key", null, "new");
        // Queries of this view lag behind its updates, as behind a proxy that sends them to a replica.
        server.execute("CREATE VIEW lagging AS SELECT record_name, 'old' AS record_value, value_hash FROM current");

        assertThatThrownBy(() -> JdbcArbiter.of(database, "lagging").read("key"))
                .hasMessageContaining("outdated");
    }

    @Test
    void theDocumentedTablesSufficeAndAMissingGrantIsNamed() throws Exception {
        String page = Files.readString(Path.of("../docs/reference/seeds.md"));
        server.execute("CREATE USER app");
        Context node = new Context("app", "app", Address.loopback(1), Duration.ofSeconds(1), false);
        JdbcSeeds seeds = JdbcSeeds.of(server.database("app"));
        Arbiter arbiter = JdbcArbiter.of(server.database("app"));
        assertThatThrownBy(() -> seeds.seeds(node))
                .hasMessageContainingAll("grapevine_seeds", "permission denied", "grant SELECT");

        for (Matcher sql = Pattern.compile("(?s)```sql(.*?)```").matcher(page); sql.find(); )
            server.execute(sql.group(1));

        assertThat(seeds.seeds(node)).containsExactly("127.0.0.1:1");
        assertThat(arbiter.compareAndSet("key", null, "one")).isTrue();
        assertThat(arbiter.read("key")).contains("one");
    }

    @Test
    @Tag("long")
    void aCallEndsThoughTheServerIsSilent() throws Exception {
        Arbiter arbiter = JdbcArbiter.of(pool(Connection.TRANSACTION_READ_COMMITTED), "silent");
        arbiter.read("key");
        int backend = connections.getLast().unwrap(PGConnection.class).getBackendPID();
        ChildProcess.signal("STOP", backend);
        try {
            FutureTask<Optional<String>> read = new FutureTask<>(() -> arbiter.read("key"));
            Thread.ofPlatform().start(read);
            assertThatThrownBy(() -> read.get(30, TimeUnit.SECONDS)).hasCauseInstanceOf(SQLException.class);
        } finally {
            ChildProcess.signal("CONT", backend);
        }
    }

    @Test
    @Tag("long")
    void clustersFormAndOutliveTheirDatabase() throws Exception {
        for (String name : List.of("a", "b", "c", "d")) start("shop", name);
        Grapevine other = start("mail", "other");
        for (Grapevine node : nodes) node.initialSync().join();
        for (Grapevine node : nodes.subList(0, 4)) node.awaitMembers(4);
        assertThat(other.members()).hasSize(1);

        nodes.get(3).close();
        assertThat(rows()).containsExactly("a", "b", "c", "other");
        nodes.get(2).kill();
        await().untilAsserted(() -> assertThat(rows()).containsExactly("a", "b", "other"));

        server.stop();
        Grapevine late = start("shop", "late");
        try {
            await().untilAsserted(() -> assertThat(late.health().toString()).contains("JDBC table", "refused"));
            assertThatThrownBy(() -> late.initialSync(Duration.ofSeconds(3)).join())
                    .hasMessageContaining("JDBC table");
            nodes.get(1).initialSync().join();
            await().untilAsserted(() -> assertThat(other.health().reasons())
                    .extracting(NodeHealth.Reason::kind)
                    .containsExactly(NodeHealth.Kind.SEEDS_FAILING));
            nodes.get(1).kill();
        } finally {
            server.start();
        }

        Context newcomer = new Context("shop", "new", Address.loopback(1), Duration.ofSeconds(1), false);
        assertThat(JdbcSeeds.of(database, "members").list(newcomer).ready())
                .as("all rows have expired, through no fault of their nodes")
                .contains(
                        nodes.get(0).address().toString(),
                        nodes.get(1).address().toString());
        await().atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThat(rows()).containsExactly("a", "late", "other"));
        late.initialSync().join();
        assertThat(late.member("a")).isPresent();
    }

    @Test
    @Tag("long")
    void aRingOutlivesItsMembers() throws Exception {
        ArbiterContract.assertARingOutlivesItsMembers(index -> Grapevine.builder("ring-" + index)
                .seedProvider(JdbcSeeds.of(database, "ring_seeds"))
                .arbiter(JdbcArbiter.of(database, "ring_arbiter")));
    }

    private Grapevine start(String cluster, String name) {
        nodes.add(Grapevine.builder(name)
                .cluster(cluster)
                .seedProvider(JdbcSeeds.of(database, "members").withPollInterval(Duration.ofSeconds(1)))
                .start());
        return nodes.getLast();
    }

    private static List<String> rows() throws SQLException {
        return server.query("SELECT node_name FROM members ORDER BY 1");
    }
}
