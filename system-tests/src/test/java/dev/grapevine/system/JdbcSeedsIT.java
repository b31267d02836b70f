package dev.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.grapevine.Grapevine;
import dev.grapevine.SeedProvider.Context;
import dev.grapevine.core.Address;
import dev.grapevine.seeds.JdbcSeeds;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.postgresql.ds.PGSimpleDataSource;

/** The JDBC provider against PostgreSQL. */
@Tag("long")
class JdbcSeedsIT {
    private final List<Grapevine> nodes = new ArrayList<>();
    private int port;

    @TempDir
    private Path folder;

    @Test
    void clustersFormAndOutliveTheirDatabase() throws Exception {
        port = Ports.free();
        ChildProcess.run(0, postgres("initdb", "--no-sync", "--auth=trust", "--username=postgres"));
        try {
            Grapevine other;
            try (ChildProcess server = startServer()) {
                for (String name : List.of("a", "b", "c", "d")) start("shop", name);
                other = start("mail", "other");
                for (Grapevine node : nodes) node.initialSync().join();
                for (Grapevine node : nodes.subList(0, 4)) node.awaitMembers(4);
                assertThat(other.members()).hasSize(1);

                nodes.get(3).close();
                assertThat(rows()).containsExactly("a", "b", "c", "other");
                nodes.get(2).kill();
                await().untilAsserted(() -> assertThat(rows()).containsExactly("a", "b", "other"));
                assertAMissingGrantIsNamed();

                server.handle().destroy();
                server.awaitExit(Duration.ofMinutes(1));
            }
            Grapevine late = start("shop", "late");
            await().untilAsserted(() -> assertThat(late.health().toString()).contains("JDBC table", "refused"));
            assertThatThrownBy(() -> late.initialSync(Duration.ofSeconds(3)).join())
                    .hasMessageContaining("JDBC table");
            nodes.get(1).initialSync().join();
            assertThat(other.health().reasons()).isEmpty();

            try (ChildProcess server = startServer()) {
                late.awaitMembers(3);
                assertThat(server.output()).doesNotContain("ERROR");
            }
        } finally {
            nodes.forEach(Grapevine::kill);
        }
    }

    private void assertAMissingGrantIsNamed() throws SQLException {
        try (Connection connection = database("postgres").getConnection();
                Statement sql = connection.createStatement()) {
            sql.execute("CREATE USER app");
            Context node = new Context("app", "app", Address.loopback(1), Duration.ofSeconds(1));
            JdbcSeeds seeds = JdbcSeeds.of(database("app"));
            assertThatThrownBy(() -> seeds.seeds(node))
                    .hasMessageContainingAll("grapevine_seeds", "permission denied", "grant SELECT");

            sql.execute("GRANT SELECT, INSERT, UPDATE, DELETE ON grapevine_seeds TO app");

            assertThat(seeds.seeds(node)).containsExactly("127.0.0.1:1");
        }
    }

    private Grapevine start(String cluster, String name) {
        nodes.add(Grapevine.builder(name)
                .cluster(cluster)
                .seedProvider(JdbcSeeds.of(database("postgres")).withPollInterval(Duration.ofSeconds(1)))
                .start());
        return nodes.getLast();
    }

    private List<String> rows() throws SQLException {
        try (Connection connection = database("postgres").getConnection();
                Statement sql = connection.createStatement();
                ResultSet rows = sql.executeQuery("SELECT node_name FROM grapevine_seeds ORDER BY 1")) {
            List<String> names = new ArrayList<>();
            while (rows.next()) names.add(rows.getString(1));
            return names;
        }
    }

    private DataSource database(String user) {
        PGSimpleDataSource database = new PGSimpleDataSource();
        database.setUrl("jdbc:postgresql://127.0.0.1:" + port + "/postgres?user=" + user);
        return database;
    }

    private ChildProcess startServer() throws IOException, InterruptedException {
        ChildProcess server =
                new ChildProcess(postgres("postgres", "-F", "-p", String.valueOf(port), "-k", folder.toString()));
        server.awaitOutput("ready to accept connections");
        return server;
    }

    private ProcessBuilder postgres(String program, String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>();
        // PostgreSQL refuses to run as root. In a user namespace it has another id, and can still read root's cache.
        if (System.getProperty("user.name").equals("root"))
            command.addAll(List.of("unshare", "--map-user=65534", "--map-group=65534"));
        command.add(Path.of(Prerequisites.condaProgram("postgresql"))
                .resolveSibling(program)
                .toString());
        command.addAll(List.of("-D", folder.resolve("data").toString()));
        command.addAll(List.of(arguments));
        return new ProcessBuilder(command).directory(folder.toFile());
    }
}
