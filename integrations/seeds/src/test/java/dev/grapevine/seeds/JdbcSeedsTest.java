package dev.grapevine.seeds;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.grapevine.SeedProvider.Context;
import dev.grapevine.core.Address;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class JdbcSeedsTest {
    private static Context node(String cluster, String name, int port) {
        return new Context(cluster, name, Address.loopback(port), Duration.ofMinutes(1));
    }

    @ParameterizedTest
    @ValueSource(strings = {"Regular", "MySQL", "Oracle", "MSSQLServer", "DB2"})
    void rowsAreSharedByClusterAndEndByExpiryOrDeregistration(String mode) throws SQLException {
        JdbcDataSource database = new JdbcDataSource();
        database.setURL("jdbc:h2:mem:" + mode + ";AUTOCOMMIT=OFF;MODE=" + mode);
        try (Connection connection = database.getConnection();
                Statement sql = connection.createStatement()) {
            connection.setAutoCommit(true);
            JdbcSeeds seeds = JdbcSeeds.of(database);
            assertThat(seeds.seeds(node("shop", "a", 1))).containsExactly("127.0.0.1:1");
            assertThat(seeds.seeds(node("mail", "a", 1))).containsExactly("127.0.0.1:1");
            assertThat(seeds.seeds(node("shop", "a", 2)))
                    .as("a duplicate name must find the holder")
                    .containsExactlyInAnyOrder("127.0.0.1:1", "127.0.0.1:2");

            seeds.deregister(node("shop", "a", 1));
            assertThat(seeds.seeds(node("shop", "c", 3))).containsExactlyInAnyOrder("127.0.0.1:2", "127.0.0.1:3");
            assertThat(seeds.seeds(node("mail", "d", 4))).containsExactlyInAnyOrder("127.0.0.1:1", "127.0.0.1:4");

            sql.execute("UPDATE grapevine_seeds SET expires_millis = expires_millis - 180000 WHERE node_name <> 'c'");
            assertThat(seeds.seeds(node("shop", "c", 3))).containsExactly("127.0.0.1:3");

            assertThat(seeds.seeds(node("mail", "e", 5)))
                    .as("if all rows have expired, the database may have been down")
                    .containsExactlyInAnyOrder("127.0.0.1:1", "127.0.0.1:4", "127.0.0.1:5");
            sql.execute("UPDATE grapevine_seeds SET expires_millis = expires_millis - 3000");
            assertThat(seeds.seeds(node("mail", "e", 5))).containsExactly("127.0.0.1:5");
        }
    }

    @Test
    void aTableNameCannotHoldSql() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> JdbcSeeds.of(new JdbcDataSource(), "t; DROP TABLE orders"))
                .withMessageContaining("invalid table");
    }
}
