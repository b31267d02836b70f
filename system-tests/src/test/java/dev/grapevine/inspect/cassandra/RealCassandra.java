package dev.grapevine.inspect.cassandra;

import static dev.grapevine.system.Conditions.within;

import dev.grapevine.core.Address;
import dev.grapevine.system.PeerCache;
import dev.grapevine.system.Ports;
import dev.grapevine.system.Prerequisites;
import java.io.File;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.management.Attribute;
import javax.management.JMException;
import javax.management.MBeanServerConnection;
import javax.management.ObjectName;
import javax.management.remote.JMXConnector;
import javax.management.remote.JMXConnectorFactory;
import javax.management.remote.JMXServiceURL;

/** A real Cassandra node on a loopback address, run from Maven artifacts. */
final class RealCassandra implements AutoCloseable {
    static final String CLUSTER = "gvtest";
    static final String NET = "org.apache.cassandra.net:type=";
    static final String DB = "org.apache.cassandra.db:type=";
    static final String JMX_USER = "monitor";
    static final String JMX_PASSWORD = "jmx-secret";
    private static final int REMOTE_JMX_PORT = 7199;
    private static final int CQL_PORT = 9042;

    private static final String LOGBACK = """
        <configuration>
          <appender name="OUT" class="ch.qos.logback.core.ConsoleAppender">
            <encoder><pattern>%%-5level %%d{HH:mm:ss.SSS} %%logger{0} %%msg%%n%%ex{1}</pattern></encoder>
          </appender>
          <root level="INFO"><appender-ref ref="OUT"/></root>
        </configuration>
        """.replace("%%", "%");

    static {
        // Otherwise the first use of --jmx in this process would set a timeout that is too short for a decommission.
        System.setProperty("sun.rmi.transport.tcp.responseTimeout", "600000");
    }

    final String address;
    final int port;
    final Path log;
    private final String version;
    private final Path folder;
    final int jmxPort;
    private final List<String> yaml;
    private List<String> prefix = List.of();
    private List<String> properties = List.of();
    private Process process;

    /**
     * Creates a node without starting it.
     *
     * @param folder its data directory; reusing it restarts the same node
     * @param yaml extra configuration lines
     */
    RealCassandra(String version, Path folder, String address, int port, String seed, String... yaml)
            throws IOException {
        this.version = version;
        this.folder = Files.createDirectories(folder);
        this.address = address;
        this.port = port;
        this.log = folder.resolve("log");
        this.yaml = new ArrayList<>(List.of(
                "cluster_name: " + CLUSTER,
                "num_tokens: 4",
                "partitioner: org.apache.cassandra.dht.Murmur3Partitioner",
                "data_file_directories: [" + folder + "/data]",
                "commitlog_directory: " + folder + "/commitlog",
                "saved_caches_directory: " + folder + "/caches",
                "hints_directory: " + folder + "/hints",
                "cdc_raw_directory: " + folder + "/cdc",
                "commitlog_sync: periodic",
                "commitlog_sync_period: 10000ms",
                "seed_provider: [{class_name: org.apache.cassandra.locator.SimpleSeedProvider, parameters: [{seeds: '"
                        + seed + ":" + port + "'}]}]",
                "listen_address: " + address,
                "rpc_address: " + address,
                "storage_port: " + port,
                "endpoint_snitch: SimpleSnitch"));
        Collections.addAll(this.yaml, yaml);
        jmxPort = Ports.free();
    }

    /** Runs the node on another host, where JMX is on the usual port and requires a login. */
    RealCassandra on(List<String> commandPrefix) {
        prefix = commandPrefix;
        return this;
    }

    /** Sets JVM options for the following starts. */
    RealCassandra with(String... options) {
        properties = List.of(options);
        return this;
    }

    /** Starts the node, with another version if given, and waits until it is in the ring. */
    RealCassandra start(String... otherVersion) throws IOException, InterruptedException {
        String release = otherVersion.length == 0 ? version : otherVersion[0];
        Path jars = jars(release);
        Files.write(folder.resolve("cassandra.yaml"), yaml);
        Files.writeString(folder.resolve("logback.xml"), LOGBACK);
        List<String> command = new ArrayList<>(List.of(
                java(),
                "-Xms350m",
                "-Xmx700m",
                "-Xss512k",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-XX:+UnlockDiagnosticVMOptions",
                "-XX:-BytecodeVerificationRemote", // saves a quarter of the startup time
                "-Dcassandra.config=file://" + folder + "/cassandra.yaml",
                "-Dcassandra.storagedir=" + folder,
                "-Dcassandra-foreground=yes",
                "-Dcassandra.triggers_dir=" + Files.createDirectories(folder.resolve("triggers")),
                "-Dcassandra.superuser_setup_delay_ms=0",
                "-Dcassandra.skip_wait_for_gossip_to_settle=0",
                "-Dcassandra.ring_delay_ms=6000",
                "-Dcassandra.gossip_quarantine_delay_ms=60000",
                "-Djdk.attach.allowAttachSelf=true",
                "-Dlogback.configurationFile=file:" + folder + "/logback.xml"));
        try (Stream<Path> all = Files.list(jars)) {
            command.add("-javaagent:"
                    + all.filter(item -> item.getFileName().toString().startsWith("jamm-"))
                            .findFirst()
                            .orElseThrow());
        }
        command.addAll(moduleOptions());
        command.addAll(jmxOptions());
        command.addAll(properties);
        command.addAll(0, prefix);
        Collections.addAll(command, "-cp", jars + "/*", "org.apache.cassandra.service.CassandraDaemon");
        process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .start();
        Process started = process;
        Runtime.getRuntime().addShutdownHook(new Thread(started::destroyForcibly));
        int count = startupCount();
        within(Duration.ofMinutes(10)).pollInterval(Duration.ofMillis(200)).until(() -> {
            if (!process.isAlive())
                throw new IOException("Cassandra exited: " + lines("ERROR ") + "\n" + Files.readString(log));
            return startupCount() > count;
        });
        return this;
    }

    private static List<String> moduleOptions() {
        List<String> command = new ArrayList<>();
        for (String item : List.of(
                "java.base/jdk.internal.misc",
                "java.base/jdk.internal.ref",
                "java.base/sun.nio.ch",
                "java.management.rmi/com.sun.jmx.remote.internal.rmi",
                "java.management/com.sun.jmx.remote.security",
                "java.rmi/sun.rmi.registry",
                "java.rmi/sun.rmi.server")) command.add("--add-exports=" + item + "=ALL-UNNAMED");
        for (String item : List.of(
                "java.io",
                "java.nio",
                "sun.nio.ch",
                "java.lang",
                "java.lang.reflect",
                "java.util",
                "java.util.concurrent",
                "java.util.concurrent.atomic",
                "java.math",
                "java.net",
                "jdk.internal.ref")) command.add("--add-opens=java.base/" + item + "=ALL-UNNAMED");
        return command;
    }

    private List<String> jmxOptions() throws IOException {
        if (prefix.isEmpty()) return List.of("-Dcassandra.jmx.local.port=" + jmxPort);
        Path passwords = Files.writeString(folder.resolve("jmx.password"), JMX_USER + " " + JMX_PASSWORD + "\n");
        return List.of(
                "-Dcassandra.jmx.remote.port=" + REMOTE_JMX_PORT,
                "-Djava.rmi.server.hostname=" + address,
                "-Dcom.sun.management.jmxremote.rmi.port=" + REMOTE_JMX_PORT,
                "-Dcom.sun.management.jmxremote.authenticate=true",
                "-Dcom.sun.management.jmxremote.password.file=" + passwords);
    }

    /** Returns what {@code nodetool status} prints for a node that runs {@link #on} another host. */
    String nodetoolStatus() throws IOException, InterruptedException {
        Process nodetool = tool(
                        "org.apache.cassandra.tools.NodeTool",
                        "-h",
                        address,
                        "-u",
                        JMX_USER,
                        "-pw",
                        JMX_PASSWORD,
                        "status")
                .redirectErrorStream(true)
                .start();
        return new String(nodetool.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }

    /** Returns a Java program with Cassandra's jars, among which is its driver. */
    ProcessBuilder tool(String... arguments) throws IOException {
        Path quiet =
                Files.writeString(folder.resolve("quiet.xml"), "<configuration><root level='OFF'/></configuration>");
        List<String> command = new ArrayList<>(List.of(
                java(),
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Duser.home=" + folder,
                "-Dlogback.configurationFile=file:" + quiet));
        command.addAll(moduleOptions());
        Collections.addAll(command, "-cp", jars(version) + "/*");
        Collections.addAll(command, arguments);
        return new ProcessBuilder(command);
    }

    /** Returns the number of MBeans that the node keeps for connections from and to {@code host}. */
    long connectionBeans(String host) throws IOException {
        try (JMXConnector connector = connect()) {
            return connector.getMBeanServerConnection().queryNames(null, null).stream()
                    .filter(name -> name.toString().contains(host + "_"))
                    .count();
        }
    }

    private int startupCount() throws IOException {
        return Files.exists(log) ? lines("Startup complete").size() : 0;
    }

    private List<String> lines(String part) throws IOException {
        try (Stream<String> lines = Files.lines(log)) {
            return lines.filter(line -> line.contains(part)).toList();
        }
    }

    /**
     * Returns the log lines that mention an observer, except the usual connection messages: after each start, one from
     * the observer and one to it, and two more on a clean shutdown.
     */
    List<String> traces(Address observer) throws IOException {
        List<String> traces = new ArrayList<>(lines(observer.toString()));
        for (String usual : List.of(
                ".*URGENT\\S+ messaging connection established, .*",
                ".*URGENT\\S+ successfully connected, .*",
                ".*SMALL\\S+ successfully connected, .*",
                ".*LARGE\\S+ successfully connected, .*"))
            for (int i = startupCount(); i > 0; i--)
                traces.stream().filter(line -> line.matches(usual)).findFirst().ifPresent(traces::remove);
        return traces;
    }

    /** Returns the warnings and errors about local peers. Others, such as GC pauses, are ignored. */
    List<String> warnings() throws IOException {
        return lines("/127.0.0.1:").stream()
                .filter(line -> line.startsWith("WARN ") || line.startsWith("ERROR "))
                .toList();
    }

    Object read(String bean, String attribute) throws IOException, JMException {
        try (JMXConnector connector = connect()) {
            return connector.getMBeanServerConnection().getAttribute(new ObjectName(bean), attribute);
        }
    }

    Object call(String bean, String operation, Map<String, Object> arguments) throws IOException, JMException {
        try (JMXConnector connector = connect()) {
            MBeanServerConnection server = connector.getMBeanServerConnection();
            return server.invoke(
                    new ObjectName(bean),
                    operation,
                    arguments.values().toArray(),
                    arguments.keySet().toArray(String[]::new));
        }
    }

    void set(String bean, String attribute, Object value) throws IOException, JMException {
        try (JMXConnector connector = connect()) {
            connector.getMBeanServerConnection().setAttribute(new ObjectName(bean), new Attribute(attribute, value));
        }
    }

    /** Sets the percentages of disk usage that warn and that reject writes; -1 for none. */
    void limitDiskUsage(int warn, int fail) throws IOException, JMException {
        try (JMXConnector connector = connect()) {
            connector
                    .getMBeanServerConnection()
                    .invoke(
                            new ObjectName(DB + "Guardrails"),
                            "setDataDiskUsagePercentageThreshold",
                            new Object[] {warn, fail},
                            new String[] {"int", "int"});
        }
    }

    boolean isAlive() {
        return process.isAlive();
    }

    /** Runs a statement over the native protocol, version 4. */
    void cql(String statement) throws IOException {
        try (Socket socket = new Socket(address, CQL_PORT)) {
            CqlConnection connection = new CqlConnection(socket.getInputStream(), socket.getOutputStream());
            connection.start();
            String error = connection
                    .execute(List.of(new CqlConnection.Query(statement, CqlConnection.Consistency.ONE)))
                    .getFirst()
                    .error();
            if (!error.isEmpty()) throw new IOException(error);
        }
    }

    @SuppressWarnings("BanJNDI") // connects to a process that this test started
    private JMXConnector connect() throws IOException {
        String server = prefix.isEmpty() ? "127.0.0.1:" + jmxPort : address + ":" + REMOTE_JMX_PORT;
        return JMXConnectorFactory.connect(
                new JMXServiceURL("service:jmx:rmi:///jndi/rmi://" + server + "/jmxrmi"),
                Map.of(JMXConnector.CREDENTIALS, new String[] {JMX_USER, JMX_PASSWORD}));
    }

    /** Sends SIGTERM, without waiting for the node to stop. */
    void terminate() {
        process.destroy();
    }

    /** Stops the node gracefully, as a service manager would. */
    void stop() throws InterruptedException {
        process.destroy();
        if (!process.waitFor(30, TimeUnit.SECONDS)) kill();
    }

    void kill() throws InterruptedException {
        process.destroyForcibly().waitFor();
    }

    @Override
    public void close() {
        if (process != null) process.destroyForcibly().onExit().join();
    }

    /** Returns the jar directory of a version, downloading it with Maven on first use. */
    private static Path jars(String version) {
        String pom = """
            <project>
              <modelVersion>4.0.0</modelVersion>
              <groupId>dev.grapevine</groupId><artifactId>cassandra-node</artifactId><version>1</version>
              <dependencies>
                <dependency><groupId>org.apache.cassandra</groupId><artifactId>cassandra-all</artifactId><version>%s</version></dependency>
              </dependencies>
            </project>
            """.formatted(version);
        return PeerCache.install("cassandra", Map.of("pom.xml", pom), PeerCache.COPY_DEPENDENCIES)
                .resolve("lib");
    }

    /** Cassandra runs on Java 11 to 21, and 5.0.9 best on 17. */
    private static String java() throws IOException {
        Map<String, String> found = new TreeMap<>();
        File[] homes = new File("/usr/lib/jvm").listFiles();
        for (File home : homes == null ? new File[0] : homes) {
            Path release = home.toPath().resolve("release");
            if (!Files.isRegularFile(release)) continue;
            for (String feature : Set.of("17", "21"))
                if (Files.readString(release).contains("JAVA_VERSION=\"" + feature + "."))
                    found.put(feature, home + "/bin/java");
        }
        Prerequisites.require(
                !found.isEmpty(), "no Java 17 or 21 is in /usr/lib/jvm (Debian package openjdk-17-jre-headless)");
        return found.values().iterator().next();
    }
}
