package dev.grapevine.seeds;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.grapevine.SeedProvider;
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

class JdbcSeedsIT {
    private static Context node(String cluster, String name, int port) {
        return new Context(cluster, name, Address.loopback(port), Duration.ofMinutes(1), false);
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

            sql.execute("UPDATE grapevine_seeds SET renewed_millis = 0, expires_millis = 180000");
            assertThat(seeds.seeds(node("shop", "c", 3)))
                    .as("the database may have been down until a moment ago")
                    .containsExactlyInAnyOrder("127.0.0.1:2", "127.0.0.1:3");

            sql.execute("UPDATE grapevine_seeds SET renewed_millis = expires_millis");
            assertThat(seeds.seeds(node("shop", "c", 3)))
                    .as("it has been up for the row's whole lifetime")
                    .containsExactly("127.0.0.1:3");

            for (int port = 10; port < 130; port++) seeds.seeds(node("large", "n" + port, port));
            SeedProvider.Listing large =
                    seeds.list(new Context("large", "ready", Address.loopback(1), Duration.ofMinutes(1), true));
            assertThat(large.seeds()).hasSize(121);
            assertThat(large.ready()).containsExactly("127.0.0.1:1");
        }
    }

    @Test
    void aTableNameCannotHoldSql() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> JdbcSeeds.of(new JdbcDataSource(), "t; DROP TABLE orders"))
                .withMessageContaining("invalid table");
    }

    @Test
    void uptimeRestartsAfterAFailureAMissedPollOrAJumpOfTheClock() {
        Uptime uptime = new Uptime();
        assertThat(uptime.onAnswer(100, 10)).isZero();
        assertThat(uptime.onAnswer(111, 10)).isEqualTo(11);
        uptime.onFailure();
        assertThat(uptime.onAnswer(112, 10)).isZero();
        assertThat(uptime.onAnswer(140, 10)).isZero();
        assertThat(uptime.onAnswer(50, 10)).isZero();
        assertThat(uptime.onAnswer(60, 10)).isEqualTo(10);
    }
}
