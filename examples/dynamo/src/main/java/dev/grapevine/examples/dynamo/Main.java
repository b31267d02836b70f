package dev.grapevine.examples.dynamo;

import dev.grapevine.Grapevine;
import java.io.IOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.lmdbjava.LmdbException;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Runs one node until it is killed. It never leaves the ring by itself, since a stopped node is expected back with its
 * disk (section 4.8.1), and it needs no shutdown, since all that it has acknowledged is on that disk.
 */
@Command(
        name = "examples/dynamo/node",
        description = "Runs one Dynamo node.",
        showDefaultValues = true,
        sortOptions = false)
final class Main implements Callable<Integer> {
    @Option(names = "--name", required = true, description = "unique, and the same after a restart")
    private String name = "";

    @Option(names = "--data", required = true, description = "the directory for this node's keys")
    private Path data = Path.of("");

    @Option(names = "--max-mib", description = "the size at which the database is full")
    private int maxMib = 1024;

    @Option(names = "--http", description = "the port for clients, on 127.0.0.1")
    private int httpPort = 8080;

    @Option(
            names = "--bind",
            description = "the address for gossip; beyond loopback, set the same DYNAMO_KEY everywhere")
    private String bind = "127.0.0.1:7946";

    @Option(names = "--advertise", description = "the address at which other nodes reach this one, if it differs")
    private @Nullable String advertise;

    @Option(names = "--seed", description = "the gossip address of another node; may be repeated")
    private String[] seeds = {};

    @Option(names = "--probe-millis", description = "how often the failure detector probes a node")
    private int probeMillis = 1000;

    @Option(names = "-n", description = "replicas of a key; the same on all nodes")
    private int n = 3;

    @Option(names = "-r", description = "replicas that must answer a read")
    private int r = 2;

    @Option(names = "-w", description = "replicas that must store a write")
    private int w = 2;

    @Option(names = "--help", usageHelp = true, description = "prints this text")
    boolean help;

    public static void main(String[] args) {
        System.exit(new CommandLine(new Main())
                .setExecutionExceptionHandler((error, command, parsed) -> {
                    System.err.println("dynamo: " + error.getMessage());
                    return error instanceof IllegalArgumentException ? 2 : 1;
                })
                .execute(args));
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        Replication replication = new Replication(n, r, w);
        if (maxMib < 1) throw new IllegalArgumentException("--max-mib must be at least 1: " + maxMib);
        InetSocketAddress http = new InetSocketAddress("127.0.0.1", httpPort);
        try (LmdbStorage storage = openStorage()) {
            Grapevine node = builder().start();
            Dynamo dynamo = Dynamo.start(node, replication, storage, new SecureRandom());
            try (HttpApi api = new HttpApi(node, dynamo, http)) {
                System.out.println(
                        name + " serves http://127.0.0.1:" + api.port() + " and gossips on " + node.address());
                while (!node.isClosed()) Thread.sleep(1000);
            } catch (BindException e) {
                throw new IOException("cannot listen on port " + httpPort + "; choose another with --http", e);
            }
        }
        throw new IOException("gossip has stopped; see the log above");
    }

    private LmdbStorage openStorage() throws IOException {
        try {
            return new LmdbStorage(data, (long) maxMib << 20);
        } catch (IOException | LmdbException e) {
            throw new IOException("cannot use --data " + data + ": " + e, e);
        }
    }

    private Grapevine.Builder builder() {
        Grapevine.Builder builder = Grapevine.builder(name)
                .cluster("dynamo")
                .bind(bind)
                .seeds(seeds)
                .probeInterval(Duration.ofMillis(probeMillis));
        if (advertise != null) builder.advertise(advertise);
        String key = System.getenv("DYNAMO_KEY");
        return key == null ? builder : builder.encryptionKey(key);
    }
}
