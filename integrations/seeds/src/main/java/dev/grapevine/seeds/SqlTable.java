package dev.grapevine.seeds;

import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** A table that is created when it is first needed, with a connection of its own. Thread-safe. */
final class SqlTable {
    /** Stands for the database's type of large binary values, on which no two agree. */
    static final String BINARY = "<binary>";

    /** Statements on the table. */
    interface Work<T> {
        /** @param table its full name, which is safe to put into a statement */
        T apply(SqlSession session, String table) throws SQLException;
    }

    private final SqlSessions sessions;
    private final String name;
    private final List<String> columns;
    private final String primaryKey;
    private final String privileges;
    private volatile @Nullable String fullName;
    private volatile boolean exists;

    /** @param columns each with its type */
    SqlTable(DataSource dataSource, String name, List<String> columns, String primaryKey, String privileges) {
        if (!name.matches("[A-Za-z_]\\w*(\\.[A-Za-z_]\\w*){0,2}"))
            throw new IllegalArgumentException(
                    "invalid table \"" + name + "\": expected NAME or SCHEMA.NAME of letters, digits and underscores");

        this.sessions = new SqlSessions(Objects.requireNonNull(dataSource, "dataSource must not be null"));
        this.name = name;
        this.columns = columns;
        this.primaryKey = primaryKey;
        this.privileges = privileges;
    }

    <T> T call(Work<T> work) throws SQLException {
        return sessions.call(session -> {
            String table = fullName;
            if (table == null) {
                table = locate(session);
                fullName = table;
            }
            try {
                if (!exists) createIfMissing(session, table);
                exists = true;
                return work.apply(session, table);
            } catch (SQLException e) {
                if (!SqlFailures.isSlowOrAbsent(e)) exists = false;
                throw e;
            }
        });
    }

    // A schema that is created later may come first in the search path, while other nodes still use the table.
    private String locate(SqlSession session) throws SQLException {
        List<String> candidates = session.qualify(name);
        if (candidates.size() > 1)
            for (String table : candidates) if (rejectionOf(session, probe(table)) == null) return table;
        return candidates.getFirst();
    }

    private String probe(String table) {
        return columns.stream()
                .map(column -> column.substring(0, column.indexOf(' ')))
                .collect(Collectors.joining(", ", "SELECT ", " FROM " + table + " WHERE 1 = 0"));
    }

    // Neither IF NOT EXISTS nor the error code of a missing table is portable.
    private void createIfMissing(SqlSession session, String table) throws SQLException {
        String probe = probe(table);
        if (rejectionOf(session, probe) == null) return;
        String types = String.join(", ", columns).replace(BINARY, session.binaryType());
        String definition = "CREATE TABLE " + table + " (" + types + ", PRIMARY KEY (" + primaryKey + "))";
        SQLException notCreated = rejectionOf(session, definition);
        if (notCreated == null) return;
        SQLException unreadable = rejectionOf(session, probe); // another node may have been faster
        if (unreadable != null)
            throw new SQLException(
                    "cannot read the table " + table + " (" + unreadable.getMessage() + ") or create it ("
                            + notCreated.getMessage() + "): grant " + privileges + " on a table made by " + definition,
                    unreadable.getSQLState(),
                    unreadable);
    }

    private static @Nullable SQLException rejectionOf(SqlSession session, String sql) throws SQLException {
        try {
            session.execute(sql);
            return null;
        } catch (SQLException e) {
            if (SqlFailures.isSlowOrAbsent(e)) throw e;
            return e;
        }
    }

    void disconnect() {
        sessions.disconnect();
    }

    /** Returns the name as it was given. */
    @Override
    public String toString() {
        return name;
    }
}
