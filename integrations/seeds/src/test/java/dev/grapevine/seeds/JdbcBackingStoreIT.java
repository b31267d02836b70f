package dev.grapevine.seeds;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.grapevine.BackingStore.Row;
import java.sql.SQLException;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Other SQL dialects, as H2 imitates them; {@code PostgresIT} in the system tests runs a real server. */
class JdbcBackingStoreIT {
    private static final long TIME = Long.MAX_VALUE - 10;

    @ParameterizedTest
    @ValueSource(strings = {"Regular", "PostgreSQL", "MySQL", "Oracle", "MSSQLServer", "DB2"})
    void eachKeyKeepsItsLatestRowWhateverTheCollation(String mode) throws SQLException {
        JdbcDataSource database = new JdbcDataSource();
        database.setURL("jdbc:h2:mem:state" + mode + ";DB_CLOSE_DELAY=-1;IGNORECASE=TRUE;AUTOCOMMIT=OFF;MODE=" + mode);
        JdbcBackingStore store = JdbcBackingStore.of(database);
        String longKey = "\0" + "ü".repeat(127);

        store.save("shop", "flags", new Row("k", new byte[] {1}, TIME, 0));
        store.save("shop", "flags", new Row("k", new byte[] {2}, TIME, 7));
        store.save("shop", "flags", new Row("k", new byte[] {3}, TIME - 1, 0));
        store.save("shop", "flags", new Row("K", new byte[0], TIME, 0));
        store.save("shop", "flags", new Row(longKey, new byte[] {1}, TIME, 0));
        store.save("shop", "flags", new Row(longKey, null, TIME + 1, 0));
        store.save("shop", "flags", new Row("", null, TIME, 0));
        store.remove("shop", "flags", new Row("", null, TIME, 0));
        store.remove("shop", "flags", new Row("k", null, TIME - 1, 0));

        assertThat(store.load("shop", "flags"))
                .extracting(Row::key, Row::value, Row::timestamp, Row::deadlineMillis)
                .containsExactlyInAnyOrder(
                        tuple("k", new byte[] {2}, TIME, 7L),
                        tuple("K", new byte[0], TIME, 0L),
                        tuple(longKey, null, TIME + 1, 0L));
        assertThat(store.load("shop", "FLAGS")).isEmpty();
        assertThat(store.load("mail", "flags")).isEmpty();
        store.disconnect();
    }
}
