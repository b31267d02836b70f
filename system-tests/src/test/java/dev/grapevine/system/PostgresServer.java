package dev.grapevine.system;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.postgresql.ds.PGSimpleDataSource;

/** A real PostgreSQL, which trusts every user. */
final class PostgresServer implements AutoCloseable {
    private final int port = Ports.free();
    private final Path folder;
    private ChildProcess process;

    PostgresServer(Path folder) throws IOException, InterruptedException {
        this(folder, "initdb", "--no-sync", "--auth=trust", "--username=postgres");
    }

    private PostgresServer(Path folder, String initializer, String... arguments)
            throws IOException, InterruptedException {
        this.folder = folder;
        ChildProcess.run(0, postgres(initializer, arguments));
        start();
    }

    /** Starts a hot standby with asynchronous replication. */
    PostgresServer startReplica(Path elsewhere) throws IOException, InterruptedException {
        return new PostgresServer(
                elsewhere,
                "pg_basebackup",
                "--dbname=postgresql://postgres@127.0.0.1:" + port,
                "--write-recovery-conf",
                "--checkpoint=fast",
                "--no-sync");
    }

    void start() throws IOException, InterruptedException {
        process = new ChildProcess(postgres("postgres", "-F", "-p", String.valueOf(port), "-k", folder.toString()));
        process.awaitOutput("ready to accept .*connections");
    }

    void stop() throws IOException, InterruptedException {
        ChildProcess.signal("INT", process.handle().pid());
        process.awaitExit(Duration.ofMinutes(1));
    }

    DataSource database(String user) {
        PGSimpleDataSource database = new PGSimpleDataSource();
        database.setUrl(url(user));
        return database;
    }

    int port() {
        return port;
    }

    String url(String user) {
        return url(port, user);
    }

    static String url(int port, String user) {
        return "jdbc:postgresql://127.0.0.1:" + port + "/postgres?user=" + user;
    }

    void execute(String sql) throws SQLException {
        try (Connection connection = database("postgres").getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    /** Returns the first column of the result. */
    List<String> query(String select) throws SQLException {
        try (Connection connection = database("postgres").getConnection();
                Statement sql = connection.createStatement();
                ResultSet rows = sql.executeQuery(select)) {
            List<String> values = new ArrayList<>();
            while (rows.next()) values.add(rows.getString(1));
            return values;
        }
    }

    private ProcessBuilder postgres(String program, String... arguments) throws IOException, InterruptedException {
        List<String> command = unprivileged(Path.of(Prerequisites.condaProgram("postgresql"))
                .resolveSibling(program)
                .toString());
        command.addAll(List.of("-D", folder.resolve("data").toString()));
        command.addAll(List.of(arguments));
        return new ProcessBuilder(command).directory(folder.toFile());
    }

    /** PostgreSQL refuses to run as root. In a user namespace it has another id, and can still read root's cache. */
    static List<String> unprivileged(String... command) {
        List<String> line = new ArrayList<>();
        if (System.getProperty("user.name").equals("root"))
            line.addAll(List.of("unshare", "--map-user=65534", "--map-group=65534"));
        line.addAll(List.of(command));
        return line;
    }

    @Override
    public void close() {
        try {
            execute("SELECT pg_terminate_backend(pid) FROM pg_stat_activity"
                    + " WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()");
        } catch (SQLException stopped) {
            // Then it has no clients to wait for.
        }
        // A killed server would leave its shared memory behind.
        process.handle().destroy();
        process.handle().onExit().completeOnTimeout(null, 5, TimeUnit.SECONDS).join();
        process.close();
    }
}
