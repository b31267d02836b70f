package dev.grapevine.seeds;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.grapevine.BackingStore;
import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import javax.sql.DataSource;

/**
 * A backing store that keeps each key in a row of the application's database. It connects as a {@link JdbcArbiter} does, and
 * needs the primary database too. Clusters with different names can share the table. Thread-safe.
 *
 * <pre>{@code
 * Grapevine.builder(name).backingStore(JdbcBackingStore.of(dataSource), "flags").start();
 * }</pre>
 *
 * <p>The table is created if it is missing. Where the application may not do that, run this beforehand, with the database's
 * type for large binary values:
 * <pre>{@code
 * CREATE TABLE grapevine_state (
 *     map_name VARCHAR(63) NOT NULL, key_hash VARCHAR(32) NOT NULL, written NUMERIC(19) NOT NULL,
 *     expires NUMERIC(19) NOT NULL, content BYTEA NOT NULL, PRIMARY KEY (map_name, key_hash))
 * }</pre>
 */
public final class JdbcBackingStore implements BackingStore {
    /** The name of the table unless another is given. */
    public static final String DEFAULT_TABLE = "grapevine_state";

    // Keys are compared by hash, since many collations ignore case and trailing spaces. The content is a byte that is 1
    // for a delete, the key's length in a byte, the key and the value: not every database can store any text, or no
    // bytes.
    private static final List<String> COLUMNS = List.of(
            "map_name VARCHAR(63) NOT NULL",
            "key_hash VARCHAR(32) NOT NULL",
            "written NUMERIC(19) NOT NULL",
            "expires NUMERIC(19) NOT NULL",
            "content " + SqlTable.BINARY + " NOT NULL");
    private static final String KEY = " WHERE map_name = ? AND key_hash = ?";

    private final SqlTable rows;

    private JdbcBackingStore(DataSource dataSource, String table) {
        this.rows = new SqlTable(dataSource, table, COLUMNS, "map_name, key_hash", "SELECT, INSERT, UPDATE and DELETE");
    }

    /** Returns a store that uses the table {@value #DEFAULT_TABLE}. */
    public static JdbcBackingStore of(DataSource dataSource) {
        return of(dataSource, DEFAULT_TABLE);
    }

    /**
     * Like {@link #of(DataSource)}, with another table.
     *
     * @param table an unquoted SQL name, optionally with its schema
     * @throws IllegalArgumentException if it is not one
     */
    public static JdbcBackingStore of(DataSource dataSource, String table) {
        return new JdbcBackingStore(dataSource, table);
    }

    @Override
    public List<Row> load(String cluster, String map) throws SQLException {
        return rows.call((session, table) -> session.query(
                "SELECT written, expires, content FROM " + table + " WHERE map_name = ?",
                row -> decode(row.getLong(1), row.getLong(2), row.getBytes(3)),
                RecordNames.of(cluster, map)));
    }

    @Override
    public void save(String cluster, String map, Row row) throws SQLException {
        String name = RecordNames.of(cluster, map);
        String hash = RecordNames.hash(row.key());
        Object[] inserted = {row.timestamp(), row.deadlineMillis(), encode(row), name, hash};
        Object[] updated = Arrays.copyOf(inserted, inserted.length + 1);
        updated[inserted.length] = row.timestamp();
        rows.call((session, table) -> {
            String update =
                    "UPDATE " + table + " SET written = ?, expires = ?, content = ?" + KEY + " AND written <= ?";
            String insert =
                    "INSERT INTO " + table + " (written, expires, content, map_name, key_hash) VALUES (?, ?, ?, ?, ?)";
            if (session.update(update, updated) == 1) return true;
            try {
                return session.update(insert, inserted) == 1;
            } catch (SQLException e) {
                // Either the row is later, or another member has just inserted it. Any other violation leaves no row.
                if (!SqlFailures.hasState(e, SqlFailures.CONSTRAINT_VIOLATED)) throw e;
                if (session.update(update, updated) == 1) return true;
                String later = "SELECT written FROM " + table + KEY + " AND written >= ?";
                if (session.query(later, found -> true, name, hash, row.timestamp())
                        .isEmpty()) throw e;
                return false;
            }
        });
    }

    @Override
    public void remove(String cluster, String map, Row row) throws SQLException {
        rows.call((session, table) -> session.update(
                "DELETE FROM " + table + KEY + " AND written = ?",
                RecordNames.of(cluster, map),
                RecordNames.hash(row.key()),
                row.timestamp()));
    }

    private static byte[] encode(Row row) {
        byte[] key = row.key().getBytes(UTF_8);
        byte[] value = Objects.requireNonNullElse(row.value(), new byte[0]);
        return ByteBuffer.allocate(2 + key.length + value.length)
                .put((byte) (row.value() == null ? 1 : 0))
                .put((byte) key.length)
                .put(key)
                .put(value)
                .array();
    }

    private Row decode(long timestamp, long deadlineMillis, byte[] content) throws SQLException {
        int valueAt = content.length < 2 ? Integer.MAX_VALUE : 2 + Byte.toUnsignedInt(content[1]);
        if (valueAt > content.length || (content[0] & ~1) != 0)
            throw new SQLException("the row of " + rows + " with written = " + timestamp + " is corrupt: delete it");
        byte[] value = content[0] == 1 ? null : Arrays.copyOfRange(content, valueAt, content.length);
        return new Row(new String(content, 2, valueAt - 2, UTF_8), value, timestamp, deadlineMillis);
    }

    @Override
    public void disconnect() {
        rows.disconnect();
    }

    @Override
    public String toString() {
        return "JDBC table " + rows;
    }
}
