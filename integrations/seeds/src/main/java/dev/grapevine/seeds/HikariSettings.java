package dev.grapevine.seeds;

import com.zaxxer.hikari.HikariCredentialsProvider;
import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.util.Credentials;
import com.zaxxer.hikari.util.DriverDataSource;
import com.zaxxer.hikari.util.PropertyElf;
import com.zaxxer.hikari.util.UtilityElf;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** The current settings of a HikariCP pool, with which to connect beside it. Only this class needs HikariCP. */
final class HikariSettings {
    private final HikariDataSource pool;

    private HikariSettings(HikariDataSource pool) {
        this.pool = pool;
    }

    /**
     * Looks through proxies and routing data sources.
     *
     * @throws LinkageError if HikariCP is missing
     */
    static Optional<HikariSettings> behind(DataSource dataSource) throws SQLException {
        if (!dataSource.isWrapperFor(HikariDataSource.class)) return Optional.empty();
        HikariDataSource pool = dataSource.unwrap(HikariDataSource.class);
        return pool.getDataSourceJNDI() == null ? Optional.of(new HikariSettings(pool)) : Optional.empty();
    }

    /** Opens a connection that the pool does not know of, with the credentials that it would use now. */
    Connection connect() throws SQLException {
        DataSource source = unpooled();
        HikariCredentialsProvider provider = credentialsProvider();
        if (provider != null) {
            Credentials credentials = provider.getCredentials();
            return connect(source, credentials.getUsername(), credentials.getPassword());
        }
        return connect(source, pool.getUsername(), pool.getPassword());
    }

    private static Connection connect(DataSource source, @Nullable String user, @Nullable String password)
            throws SQLException {
        return user == null ? source.getConnection() : source.getConnection(user, password);
    }

    private DataSource unpooled() {
        if (pool.getDataSource() != null) return pool.getDataSource();
        if (pool.getDataSourceClassName() == null)
            return new DriverDataSource(
                    pool.getJdbcUrl(),
                    pool.getDriverClassName(),
                    pool.getDataSourceProperties(),
                    pool.getUsername(),
                    pool.getPassword());
        DataSource source = UtilityElf.createInstance(pool.getDataSourceClassName(), DataSource.class);
        PropertyElf.setTargetFromProperties(source, pool.getDataSourceProperties());
        return source;
    }

    private @Nullable HikariCredentialsProvider credentialsProvider() {
        try {
            return pool.getCredentialsProvider();
        } catch (NoSuchMethodError beforeVersion7) {
            return null;
        }
    }

    /** Returns what the pool runs on each new connection, such as the change to a role that has the privileges. */
    Optional<String> initSql() {
        return Optional.ofNullable(pool.getConnectionInitSql());
    }

    DefaultSchema defaultSchema() {
        return new DefaultSchema(pool.getCatalog(), pool.getSchema());
    }
}
