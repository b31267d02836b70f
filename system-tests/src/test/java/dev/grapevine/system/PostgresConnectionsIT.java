package dev.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.grapevine.Arbiter;
import dev.grapevine.Grapevine;
import dev.grapevine.RingOptions;
import dev.grapevine.SeedProvider.Context;
import dev.grapevine.core.Address;
import dev.grapevine.seeds.JdbcArbiter;
import dev.grapevine.seeds.JdbcSeeds;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLRecoverableException;
import java.sql.SQLTimeoutException;
import java.sql.SQLTransientConnectionException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.postgresql.ds.PGSimpleDataSource;

/** The connections of arbiter and seeds, with a real PostgreSQL, HikariCP and PgBouncer. */
class PostgresConnectionsIT {
    private static final Context NODE = new Context("shop", "a", Address.loopback(1), Duration.ofMinutes(1), false);

    @TempDir
    private static Path folder;

    private static PostgresServer server;

    private final List<AutoCloseable> resources = new ArrayList<>();

    @BeforeAll
    static void startServer() throws Exception {
        server = new PostgresServer(folder);
        server.execute("CREATE SCHEMA acme; CREATE SCHEMA globex; CREATE SCHEMA \"Own\"");
    }

    @AfterAll
    static void stopServer() {
        if (server != null) server.close();
    }

    @AfterEach
    void closeResources() throws Exception {
        for (AutoCloseable resource : resources.reversed()) resource.close();
    }

    private <T extends AutoCloseable> T closing(T resource) {
        resources.add(resource);
        return resource;
    }

    private Arbiter arbiter(DataSource database, String table) {
        Arbiter arbiter = JdbcArbiter.of(database, table);
        resources.add(arbiter::disconnect);
        return arbiter;
    }

    private HikariDataSource pool(String url, int size) {
        HikariDataSource pool = closing(new HikariDataSource());
        pool.setJdbcUrl(url);
        pool.setMaximumPoolSize(size);
        return pool;
    }

    private HikariDataSource pool() {
        return pool(server.url("postgres"), 1);
    }

    /** Stands for the pools beside which no connection can be made. */
    private static DataSource opaque(DataSource pool) {
        return new PGSimpleDataSource() {
            private static final long serialVersionUID = 1;

            @Override
            public Connection getConnection() throws SQLException {
                return pool.getConnection();
            }
        };
    }

    private static void execute(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private static List<String> schemasOf(String table) throws SQLException {
        return server.query("SELECT schemaname FROM pg_tables WHERE tablename = '" + table + "'");
    }

    /** Returns the server's processes whose last statement was about the table. */
    private static List<String> backends(String table, String condition) throws SQLException {
        return server.query("SELECT pid FROM pg_stat_activity WHERE pid <> pg_backend_pid() AND query LIKE '%" + table
                + "%' AND " + condition);
    }

    private static <T> Future<T> inBackground(Callable<T> call) {
        FutureTask<T> task = new FutureTask<>(call);
        Thread.ofPlatform().daemon().start(task);
        return task;
    }

    /** Returns a transaction that holds the rows with this value. */
    private Connection lockRows(String table, String value) throws SQLException {
        Connection holder = closing(server.database("postgres").getConnection());
        holder.setAutoCommit(false);
        execute(holder, "SELECT * FROM " + table + " WHERE record_value = '" + value + "' FOR UPDATE");
        return holder;
    }

    @Test
    void connectionsThatKeepATenantsSchemaLeadToOneTable() throws Exception {
        List<Boolean> created = new ArrayList<>();
        for (String tenant : List.of("acme", "globex")) {
            HikariDataSource pool = pool();
            try (Connection connection = pool.getConnection()) {
                connection.setSchema(tenant);
            }
            try (Connection again = pool.getConnection()) {
                assertThat(again.getSchema()).isEqualTo(tenant);
                created.add(arbiter(pool, "tenants").compareAndSet("key", null, tenant));
            }
            created.add(arbiter(opaque(pool), "tenants").compareAndSet("key", null, tenant + " borrowed"));
        }

        assertThat(created).containsExactly(true, false, false, false);
        assertThat(schemasOf("tenants")).containsExactly("public");
    }

    @Test
    void theSchemaOfTheUrlOrOfTheUserHasTheTable() throws Exception {
        server.execute("CREATE USER owner; CREATE SCHEMA AUTHORIZATION owner");

        arbiter(pool(server.url("postgres") + "&currentSchema=missing,%22Own%22", 1), "by_url")
                .read("key");
        arbiter(server.database("owner"), "by_user").read("key");

        assertThat(schemasOf("by_url")).containsExactly("Own");
        assertThat(schemasOf("by_user")).containsExactly("owner");
    }

    @Test
    void behindPgBouncerNoStatementReliesOnASession() throws Exception {
        PgBouncer bouncer = closing(new PgBouncer(folder, server));
        HikariDataSource pool = pool(bouncer.url(), 2);
        try (Connection one = pool.getConnection();
                Connection other = pool.getConnection()) {
            // Two transactions at once make two connections to the server, which keep the setting for everybody.
            for (Connection connection : List.of(one, other)) connection.setAutoCommit(false);
            one.setSchema("acme");
            other.setSchema("globex");
            for (Connection connection : List.of(one, other)) connection.commit();
        }
        try (Connection connection = pool.getConnection()) {
            assertThat(connection.getSchema()).isIn("acme", "globex");
        }

        ArbiterContract.assertAnyKeyHasItsOwnRecord(arbiter(pool, "bounced"));
        ArbiterContract.assertEachRaceHasOneWinner(() -> arbiter(pool, "bounced"));
        JdbcSeeds seeds = JdbcSeeds.of(pool, "bounced_seeds");
        resources.add(seeds::disconnect);
        for (int poll = 0; poll < 20; poll++) assertThat(seeds.seeds(NODE)).hasSize(1);

        assertThat(schemasOf("bounced")).containsExactly("public");
        assertThat(schemasOf("bounced_seeds")).containsExactly("public");
    }

    @Test
    void aWriteIsOneRoundTrip() throws Exception {
        TcpProxy proxy = closing(new TcpProxy(server.port()));
        Arbiter arbiter = arbiter(pool(PostgresServer.url(proxy.port(), "postgres"), 1), "heartbeats");
        arbiter.compareAndSet("key", null, "0");
        int before = proxy.requests();

        for (int beat = 0; beat < 20; beat++)
            assertThat(arbiter.compareAndSet("key", "" + beat, "" + (beat + 1))).isTrue();

        assertThat(proxy.requests() - before).isEqualTo(20);
    }

    @Test
    void aSlowCallDelaysNoOtherAndOneConnectionRemains() throws Exception {
        Arbiter arbiter = arbiter(pool(), "crowded");
        arbiter.compareAndSet("slow", null, "locked");
        Connection holder = lockRows("crowded", "locked");
        Future<Boolean> slow = inBackground(() -> arbiter.compareAndSet("slow", "locked", "free"));
        await().until(() -> !backends("crowded", "wait_event_type = 'Lock'").isEmpty());

        try (ExecutorService threads = Executors.newFixedThreadPool(40)) {
            for (Future<Boolean> write : threads.invokeAll(IntStream.range(0, 200)
                    .<Callable<Boolean>>mapToObj(job -> () -> arbiter.compareAndSet("job " + job, null, "one"))
                    .toList())) assertThat(write.get()).isTrue();
        }

        assertThat(slow).isNotDone();
        holder.close();
        assertThat(slow.get()).isTrue();
        await().until(() -> backends("crowded", "true").size() == 1);
    }

    @Test
    void aDisconnectEndsTheCallInFlightAndALateCallKeepsNoConnection() throws Exception {
        Arbiter arbiter = arbiter(pool(), "closing");
        arbiter.compareAndSet("key", null, "locked");
        Connection holder = lockRows("closing", "locked");
        Future<Boolean> write = inBackground(() -> arbiter.compareAndSet("key", "locked", "free"));
        await().until(() -> !backends("closing", "wait_event_type = 'Lock'").isEmpty());

        arbiter.disconnect();
        assertThat(arbiter.read("other")).isEmpty();

        assertThatThrownBy(() -> write.get(4, TimeUnit.SECONDS)).hasCauseInstanceOf(SQLException.class);
        holder.close();
        await().until(() -> backends("closing", "true").isEmpty());
    }

    @Test
    void aConnectionThatTheServerEndedIsReplaced() throws Exception {
        Arbiter arbiter = arbiter(pool(), "ended");
        arbiter.compareAndSet("key", null, "one");
        server.execute(
                "SELECT pg_terminate_backend(" + backends("ended", "true").getFirst() + ", 5000)");

        assertThatThrownBy(() -> arbiter.read("key")).isInstanceOf(SQLRecoverableException.class);
        assertThat(arbiter.read("key")).contains("one");
    }

    @Test
    void anAbsentDatabaseIsNamedAndNotTheTable() {
        Arbiter arbiter = arbiter(pool(PostgresServer.url(Ports.free(), "postgres"), 1), "absent");
        assertThatThrownBy(() -> arbiter.read("key"))
                .isInstanceOf(SQLRecoverableException.class)
                .hasMessageStartingWith("the database is unreachable")
                .hasMessageNotContaining("grant");
    }

    @Test
    @Tag("long")
    void healthTellsABusyPoolFromASlowDatabaseAndFromAnAbsentOne() throws Exception {
        HikariDataSource busy = pool();
        Connection theOnlyOne = closing(busy.getConnection());
        arbiter(busy, "jammed").read("key");
        execute(lockRows("jammed", "any"), "LOCK TABLE jammed");
        TcpProxy blackHole = closing(new TcpProxy(server.port()));
        blackHole.silenceNewConnections(true);

        Grapevine starved = nodeWith(arbiter(opaque(busy), "starved"));
        Grapevine jammed = nodeWith(arbiter(pool(), "jammed"));
        Grapevine refused = nodeWith(arbiter(pool(PostgresServer.url(Ports.free(), "postgres"), 1), "refused"));
        Grapevine ignored = nodeWith(arbiter(
                pool(PostgresServer.url(blackHole.port(), "postgres") + "&sslmode=disable", 1), "ignored"));

        awaitHealth(starved, "the connection pool is busy");
        awaitHealth(jammed, "the database is slow");
        awaitHealth(refused, "the database is unreachable");
        awaitHealth(ignored, "the database is unreachable");

        theOnlyOne.close();
        blackHole.silenceNewConnections(false);
        for (Grapevine node : List.of(starved, ignored))
            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(() -> assertThat(node.health().reasons()).isEmpty());
    }

    private Grapevine nodeWith(Arbiter arbiter) {
        Grapevine node = Grapevine.builder("node").arbiter(arbiter).start();
        resources.add(node::kill);
        node.ring("jobs", RingOptions.exclusive());
        return node;
    }

    private static void awaitHealth(Grapevine node, String cause) {
        await().atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThat(node.health().toString()).contains(cause));
    }

    @Test
    @Tag("long")
    void aPoolThatCannotConnectIsNotCalledBusyOnceItHasSaidSo() {
        HikariDataSource pool = pool(PostgresServer.url(Ports.free(), "postgres"), 1);
        pool.setInitializationFailTimeout(-1);
        pool.setConnectionTimeout(10_000);
        Arbiter arbiter = arbiter(opaque(pool), "unknown");

        assertThatThrownBy(() -> arbiter.read("key")).isInstanceOf(SQLTransientConnectionException.class);
        for (int call = 0; call < 2; call++)
            assertThatThrownBy(() -> arbiter.read("key")).isInstanceOf(SQLRecoverableException.class);
    }

    @Test
    @Tag("long")
    void aWriteThatTimesOutIsCancelledAndBlocksNoLaterCall() throws Exception {
        Arbiter arbiter = arbiter(pool(), "stuck");
        arbiter.compareAndSet("key", null, "locked");
        Connection holder = lockRows("stuck", "locked");

        assertThatThrownBy(() -> arbiter.compareAndSet("key", "locked", "late"))
                .isInstanceOf(SQLTimeoutException.class);

        assertThat(arbiter.read("key")).contains("locked");
        holder.close();
        assertThat(arbiter.compareAndSet("key", "locked", "next")).isTrue();
    }

    @Test
    @Tag("long")
    void aWriteThatNoSynchronousReplicaConfirmsIsNoSuccess() throws Exception {
        Arbiter arbiter = arbiter(pool(), "replicated");
        arbiter.compareAndSet("key", null, "one");
        server.execute("ALTER SYSTEM SET synchronous_standby_names = 'missing'");
        resources.add(() -> {
            server.execute("ALTER SYSTEM RESET synchronous_standby_names");
            server.execute("SELECT pg_reload_conf()");
        });
        server.stop();
        server.start();
        await().ignoreExceptions().until(() -> arbiter.read("key").isPresent());

        assertThatThrownBy(() -> arbiter.compareAndSet("key", "one", "two")).isInstanceOf(SQLTimeoutException.class);
    }

    @Test
    @Tag("long")
    void aConnectionThatFallsSilentCostsOneCallOrASecondIfItWasIdle() throws Exception {
        TcpProxy proxy = closing(new TcpProxy(server.port()));
        Arbiter arbiter = arbiter(pool(PostgresServer.url(proxy.port(), "postgres"), 1), "silent");
        arbiter.compareAndSet("key", null, "one");

        proxy.silenceOpenConnections();
        int before = proxy.requests();
        Future<Boolean> lost = inBackground(() -> arbiter.compareAndSet("key", "one", "lost"));
        await().until(() -> proxy.requests() > before);
        assertThat(inBackground(() -> arbiter.read("key")).get(2, TimeUnit.SECONDS))
                .contains("one");
        assertThatThrownBy(() -> lost.get(10, TimeUnit.SECONDS)).hasCauseInstanceOf(SQLTimeoutException.class);

        proxy.silenceOpenConnections();
        Future<Optional<String>> afterAWhile = inBackground(() -> arbiter.read("key"));
        assertThat(afterAWhile.get(2, TimeUnit.SECONDS)).contains("one");
    }
}
