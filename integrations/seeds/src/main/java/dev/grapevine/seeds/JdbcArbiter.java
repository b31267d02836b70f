package dev.grapevine.seeds;

import dev.grapevine.Arbiter;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * An arbiter that keeps each record in a row of the application's database. It works with any auto-commit mode and
 * isolation level, and fails on a read-only replica. The database must not lose a commit, as a failover to an
 * asynchronous replica can. Clusters with different names can share the table. Thread-safe.
 *
 * <p>It keeps one connection until {@link #disconnect}, and opens up to seven more while calls are slow. If the data
 * source is or wraps a HikariCP pool, it connects beside the pool, with its settings. From any other data source it
 * takes the connection once. It works behind PgBouncer in transaction mode, and whatever schema a connection is set to:
 * a table without a schema is in that of the pool's settings, or else in the user's default schema.
 *
 * <p>A call fails with {@link java.sql.SQLTransientConnectionException} if the pool is busy, with {@link
 * java.sql.SQLTimeoutException} if the database is slow, and with {@link java.sql.SQLRecoverableException} if it is
 * unreachable.
 *
 * <p>The table is created if it is missing. Where the application may not do that, run this beforehand:
 * <pre>{@code
 * CREATE TABLE grapevine_arbiter (
 *     record_name VARCHAR(63) NOT NULL, record_value VARCHAR(2000) NOT NULL, value_hash VARCHAR(32) NOT NULL,
 *     PRIMARY KEY (record_name))
 * }</pre>
 */
public final class JdbcArbiter implements Arbiter {
    /** The name of the table unless another is given. */
    public static final String DEFAULT_TABLE = "grapevine_arbiter";

    // Values are compared by hash, since many collations ignore case and trailing spaces.
    private static final List<String> COLUMNS = List.of(
            "record_name VARCHAR(63) NOT NULL",
            "record_value VARCHAR(2000) NOT NULL",
            "value_hash VARCHAR(32) NOT NULL");
    private static final int MAX_READS = 10;

    private final SqlTable records;

    private JdbcArbiter(DataSource dataSource, String table) {
        this.records = new SqlTable(dataSource, table, COLUMNS, "record_name", "SELECT, INSERT and UPDATE");
    }

    /** Returns an arbiter that uses the table {@value #DEFAULT_TABLE}. */
    public static JdbcArbiter of(DataSource dataSource) {
        return of(dataSource, DEFAULT_TABLE);
    }

    /**
     * Like {@link #of(DataSource)}, with another table.
     *
     * @param table an unquoted SQL name, optionally with its schema
     * @throws IllegalArgumentException if it is not one
     */
    public static JdbcArbiter of(DataSource dataSource, String table) {
        return new JdbcArbiter(dataSource, table);
    }

    @Override
    public Optional<String> read(String key) throws SQLException {
        String name = RecordNames.of("", key);
        return records.call((session, table) -> {
            String sql = "SELECT record_value FROM " + table + " WHERE record_name = ?";
            for (int attempt = 0; attempt < MAX_READS; attempt++) {
                Optional<String> value = select(session, sql, name);
                if (isCurrent(session, table, name, value.map(RecordNames::hash).orElse("none"))) return value;
                // Over a slow link the row may change between any two statements. A replica refuses a locking read.
                try {
                    Optional<String> locked = select(session, sql + " FOR UPDATE", name);
                    if (!locked.equals(value)) return locked; // otherwise it is outdated too
                } catch (SQLException e) {
                    if (SqlFailures.isSlowOrAbsent(e)) throw e; // otherwise a replica or a dialect has refused it
                }
            }
            throw new SQLException(
                    "queries of " + table + " return outdated rows: use a data source that reads from the primary");
        });
    }

    private static Optional<String> select(SqlSession session, String sql, String name) throws SQLException {
        return session.query(sql, row -> row.getString(1), name).stream().findAny();
    }

    // A replica refuses an UPDATE, and a proxy sends it to the primary. If the value is current, it writes nothing.
    private static boolean isCurrent(SqlSession session, String table, String name, String hash) throws SQLException {
        String sql = "UPDATE " + table + " SET value_hash = value_hash WHERE record_name = ? AND value_hash <> ?";
        try {
            return session.update(sql, name, hash) == 0;
        } catch (SQLException e) {
            if (SqlFailures.isSlowOrAbsent(e)) throw e;
            throw new SQLException(
                    "cannot confirm a read of " + table
                            + ", which needs the primary database and the privilege UPDATE: " + e.getMessage(),
                    e.getSQLState(),
                    e);
        }
    }

    @Override
    public boolean compareAndSet(String key, @Nullable String expected, String value) throws SQLException {
        String name = RecordNames.of("", key);
        if (expected == null) return records.call((session, table) -> insert(session, table, name, value));
        return records.call((session, table) -> {
            String sql = "UPDATE " + table
                    + " SET record_value = ?, value_hash = ? WHERE record_name = ? AND value_hash = ?";
            return session.update(sql, value, RecordNames.hash(value), name, RecordNames.hash(expected)) == 1;
        });
    }

    private static boolean insert(SqlSession session, String table, String name, String value) throws SQLException {
        String sql = "INSERT INTO " + table + " (record_name, record_value, value_hash) VALUES (?, ?, ?)";
        try {
            return session.update(sql, name, value, RecordNames.hash(value)) == 1;
        } catch (SQLException e) {
            if (!SqlFailures.hasState(e, SqlFailures.CONSTRAINT_VIOLATED)) throw e;
            // Only a lost race leaves a row. Any other violation is a fault of the table, which the operator must see.
            String winner = "SELECT record_value FROM " + table + " WHERE record_name = ?";
            if (select(session, winner, name).isEmpty()) throw e;
            return false;
        }
    }

    @Override
    public void disconnect() {
        records.disconnect();
    }

    @Override
    public String toString() {
        return "JDBC table " + records;
    }
}
