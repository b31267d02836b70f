package dev.grapevine.seeds;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Other SQL dialects, as H2 imitates them; {@code PostgresIT} in the system tests runs a real server. */
class JdbcArbiterIT {
    @ParameterizedTest
    @ValueSource(strings = {"Regular", "MySQL", "Oracle", "MSSQLServer", "DB2"})
    void keysAndValuesAreComparedExactlyWhateverTheCollation(String mode) throws SQLException {
        JdbcDataSource database = new JdbcDataSource();
        database.setURL(
                "jdbc:h2:mem:arbiter" + mode + ";DB_CLOSE_DELAY=-1;IGNORECASE=TRUE;AUTOCOMMIT=OFF;MODE=" + mode);
        JdbcArbiter arbiter = JdbcArbiter.of(database);

        assertThat(arbiter.compareAndSet("shop/jobs", null, "one")).isTrue();
        assertThat(arbiter.read("shop/JOBS")).isEmpty();
        assertThat(arbiter.compareAndSet("shop/jobs", null, "two")).isFalse();
        assertThat(arbiter.compareAndSet("shop/jobs", "ONE", "three")).isFalse();
        assertThat(arbiter.compareAndSet("shop/jobs", "one", "four")).isTrue();
        assertThat(arbiter.read("shop/jobs")).contains("four");
    }

    @Test
    void aReadSucceedsAlthoughTheRowChangesBetweenAnyTwoStatements() throws SQLException {
        JdbcDataSource database = new JdbcDataSource();
        database.setURL("jdbc:h2:mem:arbiterOverASlowLink;DB_CLOSE_DELAY=-1");
        JdbcArbiter leader = JdbcArbiter.of(database);
        leader.compareAndSet("ring", null, "0");
        AtomicInteger heartbeats = new AtomicInteger();
        Connection connection = database.getConnection();
        Connection slow = proxy(Connection.class, (self, method, arguments) -> {
            if (method.getName().equals("prepareStatement"))
                leader.compareAndSet(
                        "ring", String.valueOf(heartbeats.get()), String.valueOf(heartbeats.incrementAndGet()));
            return method.invoke(connection, arguments);
        });
        DataSource overSlowLink = proxy(
                DataSource.class, (self, method, arguments) -> method.getName().equals("getConnection") ? slow : false);

        assertThat(JdbcArbiter.of(overSlowLink).read("ring")).contains(String.valueOf(heartbeats.get()));
    }

    @Test
    void aTableThatRefusesEveryRowIsReportedAndNotTakenForALostRace() throws SQLException {
        JdbcDataSource database = new JdbcDataSource();
        database.setURL("jdbc:h2:mem:arbiterMadeByHand");
        try (Connection connection = database.getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE grapevine_arbiter (record_name VARCHAR(63) PRIMARY KEY,"
                    + " record_value VARCHAR(2000), value_hash VARCHAR(32), tenant INT NOT NULL)");
            JdbcArbiter arbiter = JdbcArbiter.of(database);

            assertThatThrownBy(() -> arbiter.compareAndSet("ring", null, "one"))
                    .isInstanceOf(SQLException.class)
                    .hasMessageContaining("TENANT");
            arbiter.disconnect();
        }
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }
}
