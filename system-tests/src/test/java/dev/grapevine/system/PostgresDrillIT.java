package dev.grapevine.system;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Arbiter;
import dev.grapevine.seeds.JdbcArbiter;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The drills with a real PostgreSQL and HikariCP, and those that concern the pool. */
@Tag("long")
class PostgresDrillIT extends ArbiterDrills {
    @TempDir
    static Path folder;

    static PostgresServer server;

    @BeforeAll
    static void startServer() throws Exception {
        server = new PostgresServer(folder);
        server.execute("""
                CREATE SCHEMA acme;
                CREATE SCHEMA globex;
                CREATE FUNCTION dawdle() RETURNS trigger LANGUAGE plpgsql
                AS 'BEGIN PERFORM pg_sleep(2.5); RETURN NULL; END'
                """);
    }

    @AfterAll
    static void stopServer() {
        if (server != null) server.close();
    }

    @Override
    List<String> store() {
        return List.of("database=" + server.url("postgres"));
    }

    /** The row stays locked meanwhile, as it does while a commit waits for a slow disk. */
    @Override
    List<String> slowDownWrites() throws Exception {
        Arbiter creator = JdbcArbiter.of(server.database("postgres"), records);
        creator.read("any");
        creator.disconnect();
        server.execute(
                "CREATE TRIGGER slow AFTER INSERT OR UPDATE ON " + records + " FOR EACH ROW EXECUTE FUNCTION dawdle()");
        return List.of();
    }

    @Override
    void stopStore() throws Exception {
        server.stop();
    }

    @Override
    void startStore() throws Exception {
        server.start();
    }

    @Test
    void aReplicaGetsAndKeepsItsWorkWhileRequestsHoldAllConnections() throws Exception {
        ChildProcess replica = start("tenant=acme", "busyPool=true");

        awaitWork(replica);

        assertKeepsItsWork(replica, ofSeconds(15));
        assertThat(replica.output()).doesNotContain("ARBITER_FAILING");
    }

    @Test
    void replicasOnTwoSidesOfAPartitionShareOneTableWhateverTheirTenants() throws Exception {
        ChildProcess first = start("tenant=acme");
        awaitWork(first);
        String nobodyElse = "127.0.0.1:" + Ports.free();

        ChildProcess cutOff = start("tenant=globex", "bind=" + nobodyElse, "seeds=" + nobodyElse);

        cutOff.awaitOutput("not available");
        assertKeepsItsWork(first, ofSeconds(20));
        assertThat(cutOff.output()).doesNotContain("available after");
        assertThat(server.query("SELECT schemaname FROM pg_tables WHERE tablename = '" + records + "'"))
                .containsExactly("public");
    }
}
