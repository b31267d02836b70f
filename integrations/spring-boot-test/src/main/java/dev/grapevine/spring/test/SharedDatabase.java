package dev.grapevine.spring.test;

import dev.grapevine.testkit.SimulatedCluster;
import dev.grapevine.testkit.SimulatedProcess;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;

/** The H2 database of one run. It is in memory, and no fault of the network or of an instance affects it. */
final class SharedDatabase {
    private static final AtomicLong NUMBER = new AtomicLong();

    /** The options of a URL that change H2's SQL. The others are about files and servers. */
    private static final Pattern SQL_OPTION = Pattern.compile(
            "(?i)(MODE|DATABASE_TO_LOWER|DATABASE_TO_UPPER|CASE_INSENSITIVE_IDENTIFIERS|DEFAULT_NULL_ORDERING|NON_KEYWORDS)=.*");

    /** About twice what a write takes within a data center. */
    private static final long MAX_LATENCY_NANOS = 2_000_000;

    private final SimulatedCluster cluster;
    private final Set<String> initializers = new HashSet<>();
    private @Nullable String url;
    private @Nullable Connection keeper; // H2 drops the database with its last connection
    private long releases;

    SharedDatabase(SimulatedCluster cluster) {
        this.cluster = cluster;
    }

    /** Creates it if need be, with the options of the application's URL if that is one of H2, such as its {@code MODE}. */
    void open(Environment environment) {
        if (url != null) return;
        if (!ClassUtils.isPresent("org.h2.Driver", getClass().getClassLoader()))
            throw new IllegalStateException(
                    "the application has a DataSource, so a simulated test needs com.h2database:h2 on its class path");
        String own = environment.resolvePlaceholders("${spring.datasource.url:}");
        String options = Stream.of(own.split(";"))
                .filter(option ->
                        own.startsWith("jdbc:h2:") && SQL_OPTION.matcher(option).matches())
                .map(option -> ";" + option)
                .collect(Collectors.joining());
        url = "jdbc:h2:mem:simulated-" + NUMBER.incrementAndGet() + options;
        try {
            keeper = connect();
        } catch (SQLException e) {
            throw new IllegalStateException("cannot create the database " + url, e);
        }
    }

    /** Returns a connection that does not wait for a lock, since its holder cannot run meanwhile. */
    Connection connect() throws SQLException {
        Connection connection = DriverManager.getConnection(url, "sa", "");
        try (Statement statement = connection.createStatement()) {
            statement.execute("SET LOCK_TIMEOUT 1");
        }
        return connection;
    }

    boolean isFirstRunOf(String initializer) {
        return initializers.add(initializer);
    }

    DataSource forTest() {
        if (url == null) throw new IllegalStateException("the application has no DataSource bean");
        return new DatabaseClient(this, () -> {});
    }

    /**
     * A write or a commit takes time, so that a seed decides how transactions interleave. A query does not, since Hibernate and others
     * make some while they hold a lock. Nor does anything during the start, or others would see half of the schema.
     */
    DataSource forInstance(SimulatedProcess process, BooleanSupplier hasStarted) {
        DatabaseClient client = new DatabaseClient(this, () -> {
            if (hasStarted.getAsBoolean() && !process.hasExited())
                await(() -> false, now().plusNanos(cluster.random().nextLong(MAX_LATENCY_NANOS)));
        });
        process.onExit(client::disconnect);
        return client;
    }

    /** Called when a transaction has ended. */
    void onRelease() {
        releases++;
    }

    /** Runs until some transaction has ended. Returns false if none does before this virtual time. */
    boolean awaitRelease(Duration deadline) {
        long seen = releases;
        return await(() -> releases != seen, deadline);
    }

    /** Like a driver that waits on its socket, this lets no interrupt end the statement. */
    private boolean await(BooleanSupplier condition, Duration deadline) {
        boolean wasInterrupted = false;
        try {
            while (now().compareTo(deadline) < 0) {
                try {
                    return cluster.runUntil(condition, deadline.minus(now()));
                } catch (IllegalStateException e) {
                    if (!Thread.interrupted()) throw e;
                    wasInterrupted = true;
                }
            }
            return false;
        } finally {
            if (wasInterrupted) Thread.currentThread().interrupt();
        }
    }

    Duration now() {
        return cluster.now();
    }

    void close() {
        if (keeper == null) return;
        try (Statement statement = keeper.createStatement()) {
            statement.execute("SHUTDOWN");
        } catch (SQLException e) {
            throw new IllegalStateException("cannot drop the database " + url, e);
        }
    }
}
