package dev.grapevine.seeds;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * One attempt to get a connection: beside the pool if that is HikariCP, and else from the data source. It runs on a new
 * thread, which has no tenant and no transaction for a data source to act on, and which a caller can stop waiting for.
 */
final class SqlConnector {
    private static final String WRONG_CREDENTIALS = "28"; // a class of SQLSTATE

    private final DataSource dataSource;
    private final long startNanos;
    private volatile @Nullable Thread borrower;
    private volatile boolean isDone;

    SqlConnector(DataSource dataSource, long startNanos) {
        this.dataSource = dataSource;
        this.startNanos = startNanos;
    }

    /** @param drivers the class loader that has the JDBC driver */
    void start(@Nullable ClassLoader drivers, Consumer<SqlSession> onSuccess, Consumer<Throwable> onFailure) {
        Thread thread = Thread.ofPlatform()
                .daemon()
                .name("grapevine-jdbc-connect")
                .inheritInheritableThreadLocals(false)
                .unstarted(() -> {
                    try {
                        onSuccess.accept(connect());
                    } catch (SQLException | RuntimeException | LinkageError e) {
                        onFailure.accept(e);
                    } finally {
                        isDone = true;
                    }
                });
        thread.setContextClassLoader(drivers);
        thread.start();
    }

    /** Returns whether it waits for its turn in a pool. A thread that waits for the network counts as runnable. */
    boolean isQueued() {
        Thread thread = borrower;
        return thread != null
                && switch (thread.getState()) {
                    case WAITING, TIMED_WAITING -> true;
                    default -> false;
                };
    }

    boolean isDone() {
        return isDone;
    }

    /**
     * Returns whether another attempt would be of no use yet. JDBC cannot end a login that hangs, so each keeps its
     * thread and its socket, and the wait grows with their number: to 20 s after two minutes of them, and to four
     * minutes after an hour.
     *
     * @param unfinished the attempts since the last success that have not ended
     */
    boolean isPromising(long nowNanos, long unfinished) {
        long waitSeconds = Math.max(SqlSession.TIMEOUT_SECONDS, unfinished * unfinished / 10);
        return !isDone && (isQueued() || nowNanos - startNanos < TimeUnit.SECONDS.toNanos(waitSeconds));
    }

    private SqlSession connect() throws SQLException {
        try {
            Optional<HikariSettings> hikari = hikari();
            DefaultSchema schema = hikari.isPresent() ? hikari.get().defaultSchema() : DefaultSchema.OF_THE_USER;
            try {
                if (hikari.isPresent())
                    return setUp(hikari.get().connect(), schema, hikari.get().initSql());
            } catch (SQLException e) {
                // A subclass or a proxy of the pool may have credentials that its settings do not show.
                if (!SqlFailures.hasState(e, WRONG_CREDENTIALS)) throw e;
            }
            borrower = Thread.currentThread();
            return setUp(dataSource.getConnection(), schema, Optional.empty());
        } finally {
            borrower = null;
        }
    }

    private Optional<HikariSettings> hikari() {
        try {
            return HikariSettings.behind(dataSource);
        } catch (SQLException | RuntimeException | LinkageError cannotUnwrapOrNoHikari) {
            return Optional.empty();
        }
    }

    private static SqlSession setUp(Connection connection, DefaultSchema schema, Optional<String> initSql)
            throws SQLException {
        try {
            SqlSession session = new SqlSession(connection, schema);
            if (initSql.isPresent()) session.execute(initSql.get());
            return session;
        } catch (SQLException | RuntimeException e) {
            try (connection) {
                throw e;
            }
        }
    }
}
