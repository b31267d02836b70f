package dev.grapevine.system;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A real PgBouncer in transaction mode, which takes turns among its connections to the server. */
final class PgBouncer implements AutoCloseable {
    private static final String PROGRAM = "/usr/sbin/pgbouncer";

    private final int port = Ports.free();
    private final ChildProcess process;

    PgBouncer(Path folder, PostgresServer server) throws IOException {
        Prerequisites.requireProgram(PROGRAM, "Debian package pgbouncer");
        Path settings = Files.writeString(folder.resolve("pgbouncer.ini"), """
                [databases]
                postgres = host=127.0.0.1 port=%d user=postgres
                [pgbouncer]
                listen_addr = 127.0.0.1
                listen_port = %d
                unix_socket_dir =
                auth_type = any
                pool_mode = transaction
                server_round_robin = 1
                ignore_startup_parameters = extra_float_digits
                """.formatted(server.port(), port));
        process = new ChildProcess(new ProcessBuilder(PostgresServer.unprivileged(PROGRAM, settings.toString())));
        process.awaitOutput("process up");
    }

    String url() {
        return PostgresServer.url(port, "postgres");
    }

    @Override
    public void close() {
        process.close();
    }
}
