package dev.grapevine.seeds;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Other SQL dialects, as H2 imitates them; {@code PostgresIT} in the system tests runs a real server. */
class JdbcArbiterTest {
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
}
