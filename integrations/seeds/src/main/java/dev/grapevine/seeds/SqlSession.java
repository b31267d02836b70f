package dev.grapevine.seeds;

import static dev.grapevine.seeds.SqlFailures.hasState;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.sql.SQLTimeoutException;
import java.util.ArrayList;
import java.util.List;

/**
 * A connection on which every statement commits by itself, so that a process that freezes holds no lock. No statement
 * leaves anything behind on the server, so each may reach another one through PgBouncer. For one thread at a time.
 */
final class SqlSession {
    /** A function that may fail with an {@link SQLException}. */
    interface SqlFunction<A, R> {
        R apply(A argument) throws SQLException;
    }

    /** Just short of the ten seconds after which a node gives a call up without knowing why. */
    static final int TIMEOUT_SECONDS = 8;

    private static final int NETWORK_TIMEOUT_MILLIS = 1_000 * (TIMEOUT_SECONDS + 1);
    private static final int TRUSTED_SECONDS = 2; // so a heartbeat takes one round trip
    private static final int MAX_ATTEMPTS = 10;

    private final Connection connection;
    private final DefaultSchema defaultSchema;
    private final boolean wasAutoCommit;
    private final int oldTimeoutMillis;
    private final boolean isPostgres;
    private long statements;
    private long answeredNanos = System.nanoTime();

    SqlSession(Connection connection, DefaultSchema defaultSchema) throws SQLException {
        this.connection = connection;
        this.defaultSchema = defaultSchema;
        this.oldTimeoutMillis = swapNetworkTimeout(NETWORK_TIMEOUT_MILLIS);
        this.wasAutoCommit = connection.getAutoCommit();
        if (!wasAutoCommit) {
            connection.rollback(); // or the next line would commit what the last borrower has abandoned
            connection.setAutoCommit(true);
        }
        this.isPostgres = isPostgres(connection);
    }

    static boolean isPostgres(Connection connection) throws SQLException {
        return connection.getMetaData().getDatabaseProductName().equals("PostgreSQL");
    }

    // If the server vanishes, neither an interrupt nor the query timeout ends the wait for its answer.
    private int swapNetworkTimeout(int millis) throws SQLException {
        try {
            int old = connection.getNetworkTimeout();
            connection.setNetworkTimeout(Runnable::run, millis);
            return old;
        } catch (SQLFeatureNotSupportedException embedded) {
            return 0;
        }
    }

    /** Takes at most a second to find that a failover or a firewall has ended the connection while it was idle. */
    boolean isAlive() {
        try {
            if (connection.isClosed()) return false;
            return System.nanoTime() - answeredNanos < SECONDS.toNanos(TRUSTED_SECONDS) || connection.isValid(1);
        } catch (SQLException e) {
            return false;
        }
    }

    /** Returns a column type for binary values of at least 5 MiB. */
    String binaryType() throws SQLException {
        String product = connection.getMetaData().getDatabaseProductName();
        return switch (product) {
            case "PostgreSQL" -> "BYTEA";
            case "MySQL", "MariaDB" -> "LONGBLOB";
            case "Microsoft SQL Server" -> "VARBINARY(MAX)";
            case "H2" -> "VARBINARY(5242880)";
            default -> product.startsWith("DB2") ? "BLOB(5M)" : "BLOB";
        };
    }

    List<String> qualify(String table) throws SQLException {
        return table.contains(".") ? List.of(table) : defaultSchema.qualify(table, connection);
    }

    void execute(String sql) throws SQLException {
        run(sql, PreparedStatement::execute);
    }

    /** Returns the number of rows that the statement matched. */
    int update(String sql, Object... values) throws SQLException {
        return run(sql, PreparedStatement::executeUpdate, values);
    }

    <T> List<T> query(String sql, SqlFunction<ResultSet, T> reader, Object... values) throws SQLException {
        SqlFunction<PreparedStatement, List<T>> readAll = statement -> {
            try (ResultSet rows = statement.executeQuery()) {
                List<T> result = new ArrayList<>();
                while (rows.next()) result.add(reader.apply(rows));
                return result;
            }
        };
        return run(sql, readAll, values);
    }

    private <T> T run(String sql, SqlFunction<PreparedStatement, T> step, Object... values) throws SQLException {
        for (int attempt = 1; ; attempt++) {
            if (Thread.currentThread().isInterrupted()) throw new SQLTimeoutException("the call was interrupted");
            try (PreparedStatement statement = connection.prepareStatement(neverRepeated(sql))) {
                statement.setQueryTimeout(TIMEOUT_SECONDS);
                for (int i = 0; i < values.length; i++) statement.setObject(i + 1, values[i]);
                long startNanos = System.nanoTime();
                T result = step.apply(statement);
                answeredNanos = System.nanoTime();
                // PostgreSQL reports success if the timeout cancels its wait for a synchronous replica.
                if (answeredNanos - startNanos >= SECONDS.toNanos(TIMEOUT_SECONDS))
                    throw new SQLTimeoutException("the answer came after the timeout");
                return result;
            } catch (SQLException e) {
                // Above READ COMMITTED, the loser of two concurrent writes is rolled back instead of evaluated again.
                if (attempt == MAX_ATTEMPTS || !(hasState(e, "40001") || hasState(e, "40P01"))) throw e;
            }
        }
    }

    // PostgreSQL's driver prepares a text on the server once it has seen it five times. JDBC has no way to forbid that.
    private String neverRepeated(String sql) {
        return isPostgres ? sql + " /* " + statements++ + " */" : sql;
    }

    /** Makes the statement that another thread is waiting for fail. */
    void abort() {
        try {
            connection.abort(Runnable::run);
        } catch (SQLException | RuntimeException unsupported) {
            // The statement ends with its timeout.
        }
    }

    /** Closes the connection, which goes back to its pool, if any, with the settings that it had. */
    void close() {
        try (connection) {
            if (!wasAutoCommit) connection.setAutoCommit(false);
            swapNetworkTimeout(oldTimeoutMillis);
        } catch (SQLException broken) {
            // It is closed all the same.
        }
    }
}
