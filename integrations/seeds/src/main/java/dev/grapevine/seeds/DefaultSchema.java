package dev.grapevine.seeds;

import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Where a table is whose name has no schema. All members must get the same answer, so it depends on settings alone. The
 * current schema of a connection may be that of the last tenant, and behind PgBouncer even that of a new connection.
 *
 * @param catalog as configured for the pool, if at all
 * @param schema likewise
 */
record DefaultSchema(@Nullable String catalog, @Nullable String schema) {
    static final DefaultSchema OF_THE_USER = new DefaultSchema(null, null);

    private static final Pattern DATABASE_IN_URL = Pattern.compile("(?i)(?://[^/;?]*/|;database(?:Name)?=)([^/;?]+)");

    /** Returns the full names that the table may have, in the order of the search path; at least one. */
    List<String> qualify(String table, Connection connection) throws SQLException {
        DatabaseMetaData database = connection.getMetaData();
        List<String> catalogs =
                database.supportsCatalogsInDataManipulation() ? firstColumn(database.getCatalogs()) : List.of();
        List<String> schemas =
                database.supportsSchemasInDataManipulation() ? firstColumn(database.getSchemas()) : List.of();
        if (catalogs.isEmpty() && schemas.isEmpty()) return List.of(table);

        List<String> wantedSchemas = schema == null ? searchPathAtLogin(connection) : List.of(schema);
        List<String> foundSchemas = among(wantedSchemas, schemas).distinct().toList();
        Optional<String> foundCatalog = among(catalog == null ? namedInUrl(database) : List.of(catalog), catalogs)
                .findFirst();
        if (schemas.isEmpty() ? foundCatalog.isEmpty() : foundSchemas.isEmpty())
            throw new SQLException("cannot tell the schema of the table " + table + ": name it as SCHEMA." + table);

        String quote = database.getIdentifierQuoteString().strip();
        UnaryOperator<String> prefix = name -> quote + name.replace(quote, quote + quote) + quote + ".";
        String inCatalog = foundCatalog.map(prefix).orElse("");
        if (foundSchemas.isEmpty()) return List.of(inCatalog + table);
        return foundSchemas.stream()
                .map(name -> inCatalog + prefix.apply(name) + table)
                .toList();
    }

    private static List<String> searchPathAtLogin(Connection connection) throws SQLException {
        String user = String.valueOf(connection.getMetaData().getUserName());
        if (!SqlSession.isPostgres(connection)) return List.of(user, "public", "dbo");
        try (Statement statement = connection.createStatement()) {
            String sql = "SELECT reset_val FROM pg_catalog.pg_settings WHERE name = 'search_path'";
            return firstColumn(statement.executeQuery(sql)).stream()
                    .flatMap(path -> Stream.of(path.split(",")))
                    .map(name -> name.strip().replace("\"", ""))
                    .map(name -> name.equals("$user") ? user : name)
                    .toList();
        }
    }

    private static List<String> namedInUrl(DatabaseMetaData database) throws SQLException {
        Matcher url = DATABASE_IN_URL.matcher(String.valueOf(database.getURL()));
        return url.find() ? List.of(url.group(1)) : List.of();
    }

    private static Stream<String> among(List<String> wanted, List<String> existing) {
        return wanted.stream()
                .flatMap(name -> existing.contains(name)
                        ? Stream.of(name)
                        : existing.stream().filter(name::equalsIgnoreCase));
    }

    private static List<String> firstColumn(ResultSet rows) throws SQLException {
        try (rows) {
            List<String> values = new ArrayList<>();
            while (rows.next()) values.add(rows.getString(1));
            return values;
        }
    }
}
