package dev.grapevine.cli.inspect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.File;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.exceptions.JedisConnectionException;

/** Real Redis servers on loopback. They end with the test. */
final class RedisLab implements AutoCloseable {
    static final int BUS_OFFSET = 10_000;
    private static final int SLOTS = 16_384;
    private static final String SERVER = System.getProperty("redis.server", "redis-server"); // or a path
    private static final int MOST_PORT = 55_000; // the port of the bus is 10,000 higher

    private final Path folder;
    private final Map<Jedis, Process> servers = new LinkedHashMap<>();

    /** Skips the test if Redis is not installed. */
    RedisLab() throws IOException {
        assumeThat(List.of(System.getenv("PATH").split(File.pathSeparator)))
                .as("the program " + SERVER + " is not installed (Debian package redis-server)")
                .anyMatch(each -> Files.isExecutable(Path.of(each).resolve(SERVER)));
        folder = Files.createTempDirectory("redis");
    }

    /**
     * A new server without slots.
     *
     * @param more options beyond the usual ones
     */
    Jedis start(String... more) throws IOException, InterruptedException {
        int port;
        do {
            try (ServerSocket free = new ServerSocket(0)) {
                port = free.getLocalPort();
            }
        } while (port > MOST_PORT);
        Path own = Files.createDirectory(folder.resolve("" + port));
        List<String> command = new ArrayList<>(List.of(
                SERVER,
                "--port",
                "" + port,
                "--bind",
                "127.0.0.1",
                "--dir",
                "" + own,
                "--logfile",
                own.resolve("log").toString()));
        command.addAll(List.of("--cluster-enabled", "yes", "--cluster-port", "" + (port + BUS_OFFSET)));
        command.addAll(List.of("--cluster-node-timeout", "1000", "--save", "", "--repl-diskless-sync-delay", "0"));
        command.addAll(List.of(more));
        Process server = new ProcessBuilder(command)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
        Jedis client = new Jedis("127.0.0.1", port);
        servers.put(client, server);
        await(() -> {
            assertThat(server.isAlive()).as("the server runs").isTrue();
            try {
                return client.ping().equals("PONG");
            } catch (JedisConnectionException notYet) {
                return false;
            }
        });
        return client;
    }

    /** A cluster of three masters that share the slots: 0-4999, 5000-9999 and the rest. */
    List<Jedis> cluster() throws IOException, InterruptedException {
        List<Jedis> masters = List.of(start(), start(), start());
        int slot = 0;
        int epoch = 0;
        for (Jedis each : masters) {
            int last = slot == 10_000 ? SLOTS - 1 : slot + 4_999;
            each.clusterAddSlotsRange(slot, last);
            each.clusterSetConfigEpoch(++epoch);
            slot = last + 1;
        }
        for (Jedis each : masters.subList(1, 3)) masters.getFirst().clusterMeet("127.0.0.1", at(each).getPort());
        await(() -> masters.stream().allMatch(each -> each.clusterInfo().contains("cluster_state:ok")));
        return masters;
    }

    /** Adds a replica and waits until it has its master's data. */
    Jedis replicate(Jedis master) throws IOException, InterruptedException {
        Jedis replica = start();
        master.clusterMeet("127.0.0.1", at(replica).getPort());
        String id = master.clusterMyId();
        await(() -> replica.clusterNodes().contains(id));
        replica.clusterReplicate(id);
        await(() -> replica.info("replication").contains("master_link_status:up"));
        return replica;
    }

    void kill(Jedis client) throws InterruptedException {
        Process server = servers.get(client);
        if (server != null) server.destroyForcibly().waitFor();
    }

    /** What a server has written in its log. */
    String log(Jedis client) throws IOException {
        return Files.readString(folder.resolve(at(client).getPort() + "/log"));
    }

    static HostAndPort at(Jedis client) {
        return client.getConnection().getHostAndPort();
    }

    /** The test's time limit ends this if need be. */
    static void await(BooleanSupplier condition) throws InterruptedException {
        while (!condition.getAsBoolean()) Thread.sleep(20);
    }

    @Override
    public void close() throws IOException {
        for (Process each : servers.values()) each.destroyForcibly().onExit().join();
        List<Path> files = new ArrayList<>();
        try (var all = Files.walk(folder)) {
            all.forEach(files::addFirst);
        }
        for (Path each : files) Files.delete(each);
    }
}
