package dev.grapevine.inspect.redis;

import static dev.grapevine.system.Conditions.within;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.cli.Main;
import dev.grapevine.system.Ports;
import dev.grapevine.system.Prerequisites;
import dev.grapevine.system.TestNetwork;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.exceptions.JedisConnectionException;

/** Runs real Redis servers on loopback for the duration of a test. */
public final class RedisServers implements AutoCloseable {
    static final int BUS_OFFSET = 10_000;
    private static final int SLOTS = 16_384;

    private final String executable;
    private final List<String> options;
    private final Path folder;
    private final Map<Jedis, Process> servers = new LinkedHashMap<>();
    private final Map<Jedis, List<String>> commands = new LinkedHashMap<>();
    private TestNetwork network; // null on loopback

    /** The exit code of a command, with its stdout followed by its stderr. */
    record Result(int exitCode, String text) {}

    /** Uses the installed {@code redis-server}. Skips the test if there is none, or fails it in CI. */
    public RedisServers() throws IOException {
        this("redis-server");
    }

    /** Uses {@code executable}, and starts every server with the extra {@code options}. */
    RedisServers(String executable, String... options) throws IOException {
        Prerequisites.requireProgram(executable, "Debian package redis-server");
        this.executable = executable;
        this.options = List.of(options);
        folder = Files.createTempDirectory("redis");
    }

    /** Runs each server on a host of its own, numbered from 1 in the order of their start. */
    void runOn(TestNetwork network) {
        this.network = network;
    }

    /**
     * Starts a server without slots.
     *
     * @param extraOptions extra options
     */
    Jedis start(String... extraOptions) throws IOException, InterruptedException {
        int port;
        do {
            port = Ports.free();
        } while (!Ports.isFree(port + BUS_OFFSET));
        Path directory = Files.createDirectory(folder.resolve("" + port));
        int host = servers.size() + 1;
        String ip = network == null ? "127.0.0.1" : network.address(host);
        List<String> command = new ArrayList<>(network == null ? List.of() : network.on(host));
        command.addAll(List.of(
                executable,
                "--port",
                "" + port,
                "--bind",
                ip,
                "--dir",
                "" + directory,
                "--logfile",
                directory.resolve("log").toString()));
        command.addAll(List.of("--cluster-enabled", "yes", "--cluster-port", "" + (port + BUS_OFFSET)));
        command.addAll(List.of("--cluster-node-timeout", "1000", "--save", "", "--repl-diskless-sync-delay", "0"));
        if (network != null) command.addAll(List.of("--protected-mode", "no"));
        command.addAll(options);
        command.addAll(List.of(extraOptions));
        Jedis client = new Jedis(ip, port);
        commands.put(client, command);
        launch(client);
        return client;
    }

    /** Kills a server and starts it again with the same nodes.conf. */
    void restart(Jedis client) throws IOException, InterruptedException {
        kill(client);
        launch(client);
    }

    private void launch(Jedis client) throws IOException {
        Process server = new ProcessBuilder(commands.get(client))
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
        servers.put(client, server);
        await(() -> {
            assertThat(server.isAlive()).as("the server runs").isTrue();
            try (Jedis probe = new Jedis(addressOf(client))) {
                return probe.ping().equals("PONG");
            } catch (JedisConnectionException e) {
                return false;
            }
        });
    }

    /** Starts three masters with the slots 0-4999, 5000-9999 and the rest. */
    public List<Jedis> cluster() throws IOException, InterruptedException {
        return cluster(3);
    }

    /** Starts a cluster of {@code size} masters that share the slots. */
    List<Jedis> cluster(int size) throws IOException, InterruptedException {
        List<Jedis> masters = new ArrayList<>();
        for (int i = 0; i < size; i++) masters.add(start());
        int slot = 0;
        int epoch = 0;
        for (Jedis master : masters) {
            int last = epoch == size - 1 ? SLOTS - 1 : slot + 15_000 / size - 1;
            master.clusterAddSlotsRange(slot, last);
            master.clusterSetConfigEpoch(++epoch);
            slot = last + 1;
        }
        for (Jedis master : masters.subList(1, size))
            masters.getFirst()
                    .clusterMeet(addressOf(master).getHost(), addressOf(master).getPort());
        await(() -> masters.stream().allMatch(master -> master.clusterInfo().contains("cluster_state:ok")));
        return masters;
    }

    /** Adds a replica and waits until it has its master's data. */
    Jedis replicate(Jedis master) throws IOException, InterruptedException {
        Jedis replica = start();
        master.clusterMeet(addressOf(replica).getHost(), addressOf(replica).getPort());
        String id = master.clusterMyId();
        await(() -> replica.clusterNodes().contains(id));
        replica.clusterReplicate(id);
        await(() -> replica.info("replication").contains("master_link_status:up"));
        return replica;
    }

    /** Kills the servers at the same moment. */
    public void kill(Jedis... clients) throws InterruptedException {
        for (Jedis client : clients) servers.get(client).destroyForcibly();
        for (Jedis client : clients) servers.get(client).waitFor();
    }

    /** Stops a server's process. The kernel still accepts its connections. */
    void suspend(Jedis client) throws IOException, InterruptedException {
        String command = "kill -STOP " + servers.get(client).pid();
        assertThat(new ProcessBuilder("sh", "-c", command).start().waitFor()).isZero();
    }

    static RedisInspector inspector(HostAndPort contact) {
        return new RedisInspector(new RedisClient(null, null, null), new RedisClient.Endpoint(contact, List.of()));
    }

    /** Runs {@code grapevine inspect redis --once}. */
    static Result inspect(String... arguments) {
        List<String> line = new ArrayList<>(List.of("inspect", "redis", "--once", "--no-color"));
        line.addAll(List.of(arguments));
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int exitCode = Main.run(new PrintWriter(out), new PrintWriter(err), line.toArray(String[]::new));
        return new Result(exitCode, out.toString() + err);
    }

    /** Runs {@code redis-cli}, confirming the question of {@code fix}. */
    static Result cli(String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("redis-cli"));
        command.addAll(List.of(arguments));
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        try (Writer in = process.outputWriter()) {
            if (command.contains("fix")) in.write("yes\n");
        }
        String text = String.join("\n", process.inputReader().lines().toList());
        return new Result(process.waitFor(), text);
    }

    /** Returns a server's log. */
    String log(Jedis client) throws IOException {
        return Files.readString(directory(client).resolve("log"));
    }

    Path directory(Jedis client) {
        return folder.resolve("" + addressOf(client).getPort());
    }

    public static HostAndPort addressOf(Jedis client) {
        return client.getConnection().getHostAndPort();
    }

    static void await(BooleanSupplier condition) {
        within(Duration.ofSeconds(90)).until(condition::getAsBoolean);
    }

    @Override
    public void close() throws IOException {
        for (Process item : servers.values()) item.destroyForcibly().onExit().join();
        List<Path> files = new ArrayList<>();
        try (var all = Files.walk(folder)) {
            all.forEach(files::addFirst);
        }
        for (Path item : files) Files.delete(item);
    }
}
