package dev.grapevine.seeds;

import dev.grapevine.SeedProvider;
import dev.grapevine.SeedProvider.Coverage;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Calendar;
import java.util.List;
import java.util.TimeZone;
import javax.sql.DataSource;

/**
 * Finds seeds in a table of the application's database, like JGroups' {@code JDBC_PING}. Each poll renews this node's row,
 * deletes expired ones, and returns all rows of its cluster. A row is ready once its node has completed its initial sync.
 * A node that closes deletes its own. Clusters can share the table. Thread-safe.
 *
 * <p>A row expires after three poll intervals by the database's clock. Only a provider that has itself reached the
 * database throughout that long deletes it, so the listing stays complete across an outage.
 *
 * <p>It keeps a connection of its own, finds its table and reports failures as {@link JdbcArbiter} does.
 *
 * <p>The table is created if it is missing. Where the application may not do that, run this beforehand:
 * <pre>{@code
 * CREATE TABLE grapevine_seeds (
 *     cluster_name VARCHAR(255) NOT NULL, address VARCHAR(64) NOT NULL, node_name VARCHAR(128) NOT NULL,
 *     renewed_millis NUMERIC(19) NOT NULL, expires_millis NUMERIC(19) NOT NULL, is_ready NUMERIC(1) NOT NULL,
 *     PRIMARY KEY (cluster_name, address))
 * }</pre>
 */
public final class JdbcSeeds implements SeedProvider {
    /** The name of the table unless another is given. */
    public static final String DEFAULT_TABLE = "grapevine_seeds";

    private static final List<String> COLUMNS = List.of(
            "cluster_name VARCHAR(255) NOT NULL",
            "address VARCHAR(64) NOT NULL",
            "node_name VARCHAR(128) NOT NULL",
            "renewed_millis NUMERIC(19) NOT NULL",
            "expires_millis NUMERIC(19) NOT NULL",
            "is_ready NUMERIC(1) NOT NULL");
    private static final int LIFETIME_INTERVALS = 3;
    private static final long ABANDONED_MILLIS = 86_400_000; // then the nodes of other clusters delete a row too

    private record Row(String address, boolean isReady) {}

    private final SqlTable members;
    private final Uptime uptime = new Uptime();

    private JdbcSeeds(DataSource dataSource, String table) {
        this.members =
                new SqlTable(dataSource, table, COLUMNS, "cluster_name, address", "SELECT, INSERT, UPDATE and DELETE");
    }

    /** Returns a provider that uses the table {@value #DEFAULT_TABLE}. */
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
        return new JdbcSeeds(dataSource, table);
    }

    /** Returns five seconds, since a crash shows only after three intervals. */
    @Override
    public Duration pollInterval() {
        return Duration.ofSeconds(5);
    }

    @Override
    public List<String> seeds(Context node) throws SQLException {
        return list(node).seeds();
    }

    @Override
    public Listing list(Context node) throws SQLException {
        long intervalMillis = Math.max(1_000, node.interval().toMillis());
        try {
            return members.call((session, table) -> {
                long nowMillis = nowMillis(session, table);
                // Written before the read, so that of two nodes that start together at least one sees the other.
                renew(session, table, node, nowMillis, nowMillis + LIFETIME_INTERVALS * intervalMillis);
                deleteExpired(session, table, node.cluster(), nowMillis, uptime.onAnswer(nowMillis, intervalMillis));
                return listing(session, table, node.cluster());
            });
        } catch (SQLException | RuntimeException e) {
            uptime.onFailure();
            throw e;
        }
    }

    @Override
    public void deregister(Context node) throws SQLException {
        members.call((session, table) -> session.update(
                "DELETE FROM " + table + " WHERE cluster_name = ? AND address = ? AND node_name = ?",
                node.cluster(),
                node.address().toString(),
                node.name()));
    }

    // Some databases need a FROM clause, and the aggregate makes it yield one row.
    private static long nowMillis(SqlSession session, String table) throws SQLException {
        String sql = "SELECT CURRENT_TIMESTAMP, COUNT(*) FROM " + table + " WHERE 1 = 0";
        // A timestamp without a zone must mean the same in every JVM.
        Calendar utc = Calendar.getInstance(TimeZone.getTimeZone("UTC"));
        return session.query(sql, row -> row.getTimestamp(1, utc).getTime()).getFirst();
    }

    // The key is the address, so that a node with a duplicate name sees the holder's row instead of replacing it.
    private static void renew(SqlSession session, String table, Context node, long nowMillis, long expiresMillis)
            throws SQLException {
        Object[] values = {
            node.name(),
            nowMillis,
            expiresMillis,
            node.isReady() ? 1 : 0,
            node.cluster(),
            node.address().toString()
        };
        String update = "UPDATE " + table + " SET node_name = ?, renewed_millis = ?, expires_millis = ?, is_ready = ?"
                + " WHERE cluster_name = ? AND address = ?";
        String insert =
                "INSERT INTO " + table + " (node_name, renewed_millis, expires_millis, is_ready, cluster_name, address)"
                        + " VALUES (?, ?, ?, ?, ?, ?)";
        if (session.update(update, values) == 0) session.update(insert, values);
    }

    private static void deleteExpired(
            SqlSession session, String table, String cluster, long nowMillis, long uptimeMillis) throws SQLException {
        String sql = "DELETE FROM " + table + " WHERE expires_millis - renewed_millis <= ?"
                + " AND ((cluster_name = ? AND expires_millis <= ?) OR expires_millis <= ?)";
        session.update(sql, uptimeMillis, cluster, nowMillis, nowMillis - ABANDONED_MILLIS);
    }

    private static Listing listing(SqlSession session, String table, String cluster) throws SQLException {
        String sql = "SELECT address, is_ready FROM " + table + " WHERE cluster_name = ? ORDER BY renewed_millis DESC";
        List<Row> rows = session.query(sql, row -> new Row(row.getString(1), row.getInt(2) == 1), cluster);
        return new Listing(
                rows.stream().map(Row::address).toList(),
                rows.stream().filter(Row::isReady).map(Row::address).toList(),
                Coverage.ALL_MEMBERS);
    }

    @Override
    public void disconnect() {
        members.disconnect();
    }

    @Override
    public String toString() {
        return "JDBC table " + members;
    }
}
