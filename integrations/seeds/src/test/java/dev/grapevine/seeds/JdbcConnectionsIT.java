package dev.grapevine.seeds;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.util.Credentials;
import dev.grapevine.SeedProvider.Context;
import dev.grapevine.core.Address;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import javax.sql.DataSource;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** How the arbiter and the seeds get their connections; {@code PostgresConnectionsIT} has the faults of a real server. */
class JdbcConnectionsIT {
    private static final Context NODE = new Context("shop", "a", Address.loopback(1), Duration.ofMinutes(1), false);

    private final String url = "jdbc:h2:mem:" + UUID.randomUUID();
    private final HikariDataSource pool = new HikariDataSource();
    private final JdbcDataSource direct = new JdbcDataSource();
    private Connection admin;

    @BeforeEach
    void createDatabase() throws SQLException {
        direct.setURL(url);
        direct.setUser("sa");
        admin = direct.getConnection();
        execute("CREATE SCHEMA tenant; CREATE SCHEMA ops; CREATE USER app PASSWORD 'one' ADMIN");
        pool.setJdbcUrl(url);
        pool.setUsername("app");
        pool.setPassword("one");
        pool.setMaximumPoolSize(1);
        pool.setConnectionTimeout(250);
    }

    @AfterEach
    void dropDatabase() throws SQLException {
        pool.close();
        execute("SHUTDOWN");
    }

    private void execute(String sql) throws SQLException {
        try (Statement statement = admin.createStatement()) {
            statement.execute(sql);
        }
    }

    private List<String> query(String sql) throws SQLException {
        try (Statement statement = admin.createStatement();
                ResultSet rows = statement.executeQuery(sql)) {
            List<String> values = new ArrayList<>();
            while (rows.next()) values.add(rows.getString(1));
            return values;
        }
    }

    private List<String> schemasWithOurTables() throws SQLException {
        return query("SELECT table_schema FROM information_schema.tables WHERE table_name LIKE 'GRAPEVINE%'");
    }

    /** Returns a data source that does not show where its connections come from. */
    private static DataSource opaque(Callable<Connection> source) {
        return (DataSource) Proxy.newProxyInstance(
                DataSource.class.getClassLoader(), new Class<?>[] {DataSource.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("getConnection")) return source.call();
                    throw new UnsupportedOperationException(method.getName());
                });
    }

    @Test
    void aHikariPoolIsNotAskedAndItsSchemaHasTheTables() throws SQLException {
        pool.setSchema("OPS");
        try (Connection theOnlyOne = pool.getConnection()) {
            theOnlyOne.setSchema("TENANT");

            assertThat(JdbcArbiter.of(pool).compareAndSet("key", null, "one")).isTrue();
            assertThat(JdbcSeeds.of(pool).seeds(NODE)).hasSize(1);
        }
        assertThat(schemasWithOurTables()).containsExactly("OPS", "OPS");
    }

    @Test
    void aSchemaThatIsCreatedForTheUserLaterGetsNoSecondTable() throws SQLException {
        JdbcArbiter.of(pool).compareAndSet("key", null, "one");

        execute("CREATE SCHEMA app");

        assertThat(JdbcArbiter.of(pool).compareAndSet("key", null, "two")).isFalse();
        assertThat(schemasWithOurTables()).containsExactly("PUBLIC");
    }

    @Test
    void theSchemaOfTheUserGetsTheTableIfAnotherOneIsUnreadable() throws SQLException {
        JdbcArbiter.of(direct).compareAndSet("key", null, "one");
        execute("ALTER USER app ADMIN FALSE; CREATE SCHEMA app AUTHORIZATION app");

        assertThat(JdbcArbiter.of(pool).read("key")).isEmpty();
        assertThat(schemasWithOurTables()).containsExactlyInAnyOrder("PUBLIC", "APP");
    }

    @Test
    void aPoolMayNameTheDriversDataSourceAndHaveAnInitialStatement() throws SQLException {
        try (HikariDataSource named = new HikariDataSource()) {
            named.setDataSourceClassName(JdbcDataSource.class.getName());
            named.addDataSourceProperty("url", url);
            named.addDataSourceProperty("user", "sa");
            named.setConnectionInitSql("CREATE TABLE initialized (id INT)");

            assertThat(JdbcArbiter.of(named).read("key")).isEmpty();

            assertThat(named.isRunning()).isFalse();
            assertThat(query("SELECT id FROM initialized")).isEmpty();
        }
    }

    @Test
    void eachNewConnectionUsesTheCredentialsOfItsTime() throws SQLException {
        JdbcArbiter arbiter = JdbcArbiter.of(pool);
        arbiter.compareAndSet("key", null, "one");

        execute("ALTER USER app SET PASSWORD 'two'");
        pool.getHikariConfigMXBean().setPassword("two");
        arbiter.disconnect();
        assertThat(arbiter.read("key")).contains("one");

        AtomicReference<String> password = new AtomicReference<>();
        pool.setCredentialsProvider(() -> Credentials.of("app", password.get()));
        for (String next : List.of("three", "four")) {
            execute("ALTER USER app SET PASSWORD '" + next + "'");
            password.set(next);
            arbiter.disconnect();
            assertThat(arbiter.read("key")).contains("one");
        }
        assertThat(pool.isRunning()).isFalse();
    }

    @Test
    void aPoolWhoseCredentialsAreHiddenLendsAConnection() throws SQLException {
        try (HikariDataSource secretive = new HikariDataSource() {
            @Override
            public Credentials getCredentials() {
                return Credentials.of("app", "one");
            }
        }) {
            secretive.setJdbcUrl(url);
            secretive.setMaximumPoolSize(1);

            assertThat(JdbcArbiter.of(secretive).read("key")).isEmpty();
        }
    }

    @Test
    void anyOtherPoolLendsOneConnectionUntilTheDisconnectWhateverItsSchema() throws SQLException {
        AtomicInteger borrowed = new AtomicInteger();
        JdbcArbiter arbiter = JdbcArbiter.of(opaque(() -> {
            borrowed.incrementAndGet();
            Connection connection = pool.getConnection();
            connection.setSchema("TENANT");
            return connection;
        }));

        assertThat(arbiter.compareAndSet("key", null, "one")).isTrue();
        assertThat(arbiter.read("key")).contains("one");
        assertThat(borrowed).hasValue(1);
        assertThat(schemasWithOurTables()).containsExactly("PUBLIC");

        arbiter.disconnect();
        assertThat(pool.getHikariPoolMXBean().getActiveConnections()).isZero();
    }

    @Test
    void aPoolGetsItsConnectionBackAlsoAtTheLimitOfThreads() {
        InheritableThreadLocal<Boolean> atLimit = new InheritableThreadLocal<>() {
            @Override
            protected Boolean childValue(Boolean parent) {
                throw new OutOfMemoryError("unable to create native thread");
            }
        };
        SqlSessions sessions = new SqlSessions(opaque(pool::getConnection));
        try {
            assertThatThrownBy(() -> sessions.call(session -> {
                        atLimit.set(true);
                        throw new SQLException("the server is read-only");
                    }))
                    .isInstanceOf(SQLException.class);
        } finally {
            atLimit.remove();
        }
        assertThat(pool.getHikariPoolMXBean().getActiveConnections()).isZero();
    }

    @Test
    void loginsThatHangBecomeRareAndStillFindTheDatabaseWhenItIsBack() throws Exception {
        AtomicLong clock = new AtomicLong();
        AtomicInteger hung = new AtomicInteger();
        AtomicBoolean isBack = new AtomicBoolean();
        try (ServerSocket silence = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            DataSource source = opaque(() -> {
                if (isBack.get()) return direct.getConnection();
                hung.incrementAndGet();
                synchronized (silence) { // so that none looks as if it waited in a pool
                    silence.accept().close();
                }
                throw new SQLException("the test has ended");
            });
            SqlSessions sessions = new SqlSessions(source, clock::get);

            for (int second = 0; second < 3_600; second += SqlSession.TIMEOUT_SECONDS) {
                clock.set(Duration.ofSeconds(second).toNanos());
                Thread.currentThread().interrupt(); // ends the call's wait
                assertThatThrownBy(() -> sessions.call(SqlSession::isAlive)).hasMessageContaining("interrupted");
                Thread.interrupted();
            }
            assertThat(hung).hasValueLessThan(50);

            isBack.set(true);
            clock.addAndGet(Duration.ofMinutes(4).toNanos());
            assertThat(sessions.call(SqlSession::isAlive)).isTrue();
            sessions.disconnect();
        }
    }

    @Test
    void aPoolThatGivesUpIsReportedAsBusy() throws SQLException {
        try (Connection theOnlyOne = pool.getConnection()) {
            assertThat(theOnlyOne.isClosed()).isFalse();
            assertThatThrownBy(() -> JdbcArbiter.of(opaque(pool::getConnection)).read("key"))
                    .isInstanceOf(SQLTransientConnectionException.class)
                    .hasMessageStartingWith("the connection pool is busy");
        }
    }

    @Test
    void aDataSourceSeesNeitherTheTenantNorTheTransactionOfTheCaller() throws SQLException {
        ThreadLocal<String> tenant = new InheritableThreadLocal<>();
        List<String> seen = new ArrayList<>();
        JdbcArbiter arbiter = JdbcArbiter.of(opaque(() -> {
            seen.add(String.valueOf(tenant.get()));
            return direct.getConnection();
        }));
        tenant.set("acme");

        arbiter.read("key");

        tenant.remove();
        assertThat(seen).containsExactly("null");
    }

    @Test
    void whatTheLastBorrowerAbandonedIsNotCommitted() throws SQLException {
        execute("CREATE TABLE orders (id INT)");
        Connection dirty = direct.getConnection();
        dirty.setAutoCommit(false);
        try (Statement statement = dirty.createStatement()) {
            statement.execute("INSERT INTO orders VALUES (1)");
        }

        JdbcArbiter.of(opaque(() -> dirty)).compareAndSet("key", null, "one");

        assertThat(query("SELECT id FROM orders")).isEmpty();
        assertThat(query("SELECT record_value FROM grapevine_arbiter")).containsExactly("one");
    }
}
