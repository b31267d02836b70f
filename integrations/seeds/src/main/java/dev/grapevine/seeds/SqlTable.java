package dev.grapevine.seeds;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * A table that is created when it is first needed. Every statement commits by itself, so that a process that freezes
 * holds no lock. Thread-safe.
 */
final class SqlTable {
    /** A function that may fail with an {@link SQLException}. */
    interface SqlFunction<A, R> {
        R apply(A argument) throws SQLException;
    }

    private static final int QUERY_TIMEOUT_SECONDS = 5;
    private static final int NETWORK_TIMEOUT_MILLIS = 7_000;
    private static final int MAX_ATTEMPTS = 10;
    private static final Set<String> ROLLED_BACK = Set.of("40001", "40P01"); // serialization failure, deadlock

    private final DataSource dataSource;
    private final String name;
    private final String probe;
    private final String definition;
    private final String privileges;
    private volatile boolean exists;

    /** @param columns each with its type */
    SqlTable(DataSource dataSource, String name, List<String> columns, String primaryKey, String privileges) {
        if (!name.matches("[A-Za-z_]\\w*(\\.[A-Za-z_]\\w*){0,2}"))
            throw new IllegalArgumentException(
                    "invalid table \"" + name + "\": expected NAME or SCHEMA.NAME of letters, digits and underscores");

        this.dataSource = Objects.requireNonNull(dataSource, "dataSource must not be null");
        this.name = name;
        this.probe = columns.stream()
                .map(column -> column.substring(0, column.indexOf(' ')))
                .collect(Collectors.joining(", ", "SELECT ", " FROM " + name + " WHERE 1 = 0"));
        this.definition =
                "CREATE TABLE " + name + " (" + String.join(", ", columns) + ", PRIMARY KEY (" + primaryKey + "))";
        this.privileges = privileges;
    }

    /** Borrows a connection for the work, and gives it back with the settings that it had. */
    <T> T withConnection(SqlFunction<Connection, T> work) throws SQLException {
        try (Connection connection = dataSource.getConnection()) {
            int oldTimeoutMillis = swapNetworkTimeout(connection, NETWORK_TIMEOUT_MILLIS);
            boolean wasAutoCommit = connection.getAutoCommit();
            if (!wasAutoCommit) connection.setAutoCommit(true);
            try {
                if (!exists) createIfMissing(connection);
                exists = true;
                return work.apply(connection);
            } finally {
                if (!connection.isClosed()) {
                    if (!wasAutoCommit) connection.setAutoCommit(false);
                    swapNetworkTimeout(connection, oldTimeoutMillis);
                }
            }
        } catch (SQLException e) {
            exists = false;
            throw e;
        }
    }

    // If the server vanishes, neither an interrupt nor the query timeout ends the wait for its answer.
    private static int swapNetworkTimeout(Connection connection, int millis) throws SQLException {
        try {
            int old = connection.getNetworkTimeout();
            connection.setNetworkTimeout(Runnable::run, millis);
            return old;
        } catch (SQLFeatureNotSupportedException embedded) {
            return 0;
        }
    }

    // Neither IF NOT EXISTS nor the error code of a missing table is portable.
    private void createIfMissing(Connection connection) throws SQLException {
        if (failureOf(connection, probe) == null) return;
        SQLException notCreated = failureOf(connection, definition);
        if (notCreated == null) return;
        SQLException unreadable = failureOf(connection, probe); // another node may have been faster
        if (unreadable != null)
            throw new SQLException(
                    "cannot read the table " + name + " (" + unreadable.getMessage() + ") or create it ("
                            + notCreated.getMessage() + "): grant " + privileges + " on a table made by " + definition,
                    unreadable.getSQLState(),
                    unreadable);
    }

    private static @Nullable SQLException failureOf(Connection connection, String sql) {
        try {
            execute(connection, sql, PreparedStatement::execute);
            return null;
        } catch (SQLException e) {
            return e;
        }
    }

    /** Returns the number of rows that the statement matched. */
    static int update(Connection connection, String sql, Object... values) throws SQLException {
        return execute(connection, sql, PreparedStatement::executeUpdate, values);
    }

    static <T> List<T> query(Connection connection, String sql, SqlFunction<ResultSet, T> reader, Object... values)
            throws SQLException {
        SqlFunction<PreparedStatement, List<T>> readAll = statement -> {
            try (ResultSet rows = statement.executeQuery()) {
                List<T> result = new ArrayList<>();
                while (rows.next()) result.add(reader.apply(rows));
                return result;
            }
        };
        return execute(connection, sql, readAll, values);
    }

    // Above READ COMMITTED, the loser of two concurrent writes is rolled back instead of evaluated again.
    private static <T> T execute(
            Connection connection, String sql, SqlFunction<PreparedStatement, T> step, Object... values)
            throws SQLException {
        for (int attempt = 1; ; attempt++) {
            try (PreparedStatement statement = connection.prepareStatement(sql)) {
                statement.setQueryTimeout(QUERY_TIMEOUT_SECONDS);
                for (int i = 0; i < values.length; i++) statement.setObject(i + 1, values[i]);
                return step.apply(statement);
            } catch (SQLException e) {
                if (attempt == MAX_ATTEMPTS || !ROLLED_BACK.contains(String.valueOf(e.getSQLState()))) throw e;
            }
        }
    }

    /** Returns the name, which is safe to put into a statement. */
    @Override
    public String toString() {
        return name;
    }
}
