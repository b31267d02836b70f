package dev.grapevine.seeds;

import dev.grapevine.SeedProvider;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Calendar;
import java.util.List;
import java.util.Objects;
import java.util.TimeZone;
import javax.sql.DataSource;

/**
 * Finds seeds in a table of the application's database, like JGroups' {@code JDBC_PING}. Each poll renews this node's row,
 * deletes expired ones, and returns the 100 most recently renewed rows of its cluster. A row expires after three poll
 * intervals by the database's clock, and a node that closes deletes its own. If all rows of a cluster have expired, as after an outage of the
 * database, they count for three more seconds. Clusters can share the table. Immutable.
 *
 * <p>The table is created if it is missing. Where the application may not do that, run this beforehand:
 * <pre>{@code
 * CREATE TABLE grapevine_seeds (
 *     cluster_name VARCHAR(255) NOT NULL, address VARCHAR(64) NOT NULL, node_name VARCHAR(128) NOT NULL,
 *     renewed_millis NUMERIC(19) NOT NULL, expires_millis NUMERIC(19) NOT NULL,
 *     PRIMARY KEY (cluster_name, address))
 * }</pre>
 */
public final class JdbcSeeds implements SeedProvider {
    /** The name of the table unless another is given. */
    public static final String DEFAULT_TABLE = "grapevine_seeds";

    private static final int LIFETIME_INTERVALS = 3;
    private static final long REPRIEVE_MILLIS = 3_000;
    private static final long ABANDONED_MILLIS = 86_400_000; // then the nodes of other clusters delete a row too
    private static final int QUERY_TIMEOUT_SECONDS = 5;

    private interface Work<T> {
        T run(Connection connection) throws SQLException;
    }

    private final DataSource dataSource;
    private final String table;

    private JdbcSeeds(DataSource dataSource, String table) {
        this.dataSource = Objects.requireNonNull(dataSource, "dataSource must not be null");
        this.table = table;
    }

    /** Returns a provider that uses the table {@value #DEFAULT_TABLE}. It borrows one connection during each poll. */
    public static JdbcSeeds of(DataSource dataSource) {
        return of(dataSource, DEFAULT_TABLE);
    }

    /**
     * Like {@link #of(DataSource)}, with another table.
     *
     * @param table an unquoted SQL name, optionally with its schema
     * @throws IllegalArgumentException if it is not one
     */
    public static JdbcSeeds of(DataSource dataSource, String table) {
        if (!table.matches("[A-Za-z_]\\w*(\\.[A-Za-z_]\\w*){0,2}"))
            throw new IllegalArgumentException(
                    "invalid table \"" + table + "\": expected NAME or SCHEMA.NAME of letters, digits and underscores");
        return new JdbcSeeds(dataSource, table);
    }

    @Override
    public List<String> seeds(Context node) throws SQLException {
        return withAutoCommit(connection -> {
            long nowMillis = nowMillisCreatingTable(connection);
            if (!hasLiveRow(connection, node.cluster(), nowMillis)) reprieve(connection, node.cluster(), nowMillis);
            // Written before the read, so that of two nodes that start together at least one sees the other.
            renew(connection, node, nowMillis);
            update(
                    connection,
                    "DELETE FROM " + table + " WHERE (cluster_name = ? AND expires_millis <= ?) OR expires_millis <= ?",
                    node.cluster(),
                    nowMillis,
                    nowMillis - ABANDONED_MILLIS);
            return addresses(connection, node.cluster());
        });
    }

    @Override
    public void deregister(Context node) throws SQLException {
        withAutoCommit(connection -> update(
                connection,
                "DELETE FROM " + table + " WHERE cluster_name = ? AND address = ? AND node_name = ?",
                node.cluster(),
                node.address().toString(),
                node.name()));
    }

    // No transaction, so that a node that freezes holds no lock.
    private <T> T withAutoCommit(Work<T> work) throws SQLException {
        try (Connection connection = dataSource.getConnection()) {
            if (connection.getAutoCommit()) return work.run(connection);
            connection.setAutoCommit(true);
            try {
                return work.run(connection);
            } finally {
                if (!connection.isClosed()) connection.setAutoCommit(false);
            }
        }
    }

    // Neither IF NOT EXISTS nor the error code of a missing table is portable.
    private long nowMillisCreatingTable(Connection connection) throws SQLException {
        try {
            return nowMillis(connection);
        } catch (SQLException unreadable) {
            try {
                update(
                        connection,
                        "CREATE TABLE " + table + " (cluster_name VARCHAR(255) NOT NULL, address VARCHAR(64) NOT NULL,"
                                + " node_name VARCHAR(128) NOT NULL, renewed_millis NUMERIC(19) NOT NULL,"
                                + " expires_millis NUMERIC(19) NOT NULL, PRIMARY KEY (cluster_name, address))");
            } catch (SQLException notCreated) {
                try {
                    return nowMillis(connection); // another node may have been faster
                } catch (SQLException e) {
                    throw new SQLException(
                            "cannot read the table " + table + " (" + unreadable.getMessage() + ") or create it ("
                                    + notCreated.getMessage()
                                    + "): create it, and grant SELECT, INSERT, UPDATE and DELETE on it",
                            unreadable.getSQLState(),
                            unreadable);
                }
            }
            return nowMillis(connection);
        }
    }

    // Some databases need a FROM clause, and the aggregate makes it yield one row.
    private long nowMillis(Connection connection) throws SQLException {
        try (PreparedStatement query =
                        prepare(connection, "SELECT CURRENT_TIMESTAMP, COUNT(*) FROM " + table + " WHERE 1 = 0");
                ResultSet row = query.executeQuery()) {
            row.next();
            // A timestamp without a zone must mean the same in every JVM.
            return row.getTimestamp(1, Calendar.getInstance(TimeZone.getTimeZone("UTC")))
                    .getTime();
        }
    }

    private boolean hasLiveRow(Connection connection, String cluster, long nowMillis) throws SQLException {
        String sql = "SELECT COUNT(*) FROM " + table + " WHERE cluster_name = ? AND expires_millis > ?";
        try (PreparedStatement query = prepare(connection, sql, cluster, nowMillis);
                ResultSet row = query.executeQuery()) {
            return row.next() && row.getLong(1) > 0;
        }
    }

    // All rows also expire in an outage of the database. A newcomer must try them before it assumes that it is the
    // first.
    private void reprieve(Connection connection, String cluster, long nowMillis) throws SQLException {
        update(
                connection,
                "UPDATE " + table + " SET expires_millis = ? WHERE cluster_name = ? AND expires_millis <= ?",
                nowMillis + REPRIEVE_MILLIS,
                cluster,
                nowMillis);
    }

    // The key is the address, so that a node with a duplicate name sees the holder's row instead of replacing it.
    private void renew(Connection connection, Context node, long nowMillis) throws SQLException {
        long expiresMillis =
                nowMillis + LIFETIME_INTERVALS * Math.max(1_000, node.interval().toMillis());
        Object[] values = {
            node.name(),
            nowMillis,
            expiresMillis,
            node.cluster(),
            node.address().toString()
        };
        String update = "UPDATE " + table
                + " SET node_name = ?, renewed_millis = ?, expires_millis = ? WHERE cluster_name = ? AND address = ?";
        String insert = "INSERT INTO " + table
                + " (node_name, renewed_millis, expires_millis, cluster_name, address) VALUES (?, ?, ?, ?, ?)";
        if (update(connection, update, values) == 0) update(connection, insert, values);
    }

    private List<String> addresses(Connection connection, String cluster) throws SQLException {
        String sql = "SELECT address FROM " + table + " WHERE cluster_name = ? ORDER BY renewed_millis DESC";
        try (PreparedStatement query = prepare(connection, sql, cluster)) {
            query.setMaxRows(Seeds.MAX);
            try (ResultSet rows = query.executeQuery()) {
                List<String> addresses = new ArrayList<>();
                while (rows.next()) addresses.add(rows.getString(1));
                return addresses;
            }
        }
    }

    private static int update(Connection connection, String sql, Object... values) throws SQLException {
        try (PreparedStatement statement = prepare(connection, sql, values)) {
            return statement.executeUpdate();
        }
    }

    private static PreparedStatement prepare(Connection connection, String sql, Object... values) throws SQLException {
        PreparedStatement statement = connection.prepareStatement(sql);
        try {
            statement.setQueryTimeout(QUERY_TIMEOUT_SECONDS);
            for (int i = 0; i < values.length; i++) statement.setObject(i + 1, values[i]);
            return statement;
        } catch (SQLException e) {
            statement.close();
            throw e;
        }
    }

    @Override
    public String toString() {
        return "JDBC table " + table;
    }
}
