package dev.grapevine.cli.inspect;

import dev.grapevine.cli.output.Output;
import dev.grapevine.core.Address;
import java.io.IOException;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;

/** {@code grapevine inspect redis}. */
@Command(
        name = "redis",
        description = {
            "Inspect a running Redis or Valkey cluster: its nodes, their slots and their membership views.",
            "Uses read-only client commands. With --join it instead joins the cluster bus as a member"
                    + " without data and shows each step of a failover. On exit it sends CLUSTER FORGET to all nodes."
        },
        mixinStandardHelpOptions = true,
        footer = {
            "  # Every two seconds until Ctrl-C",
            "  grapevine inspect redis 10.0.0.5",
            "  # The same from inside, with events as they happen",
            "  grapevine inspect redis 10.0.0.5 --join",
            "  # In a browser",
            "  grapevine inspect redis 10.0.0.5 --join --http 127.0.0.1:8501",
            "  # For scripts",
            "  REDISCLI_AUTH=secret grapevine inspect redis 10.0.0.5 --user admin --tls --once --json"
        })
public final class InspectRedisCommand implements Callable<Integer> {
    private static final int PORT = 6379;
    private static final int TIMEOUT_MILLIS = 5_000;
    private static final int MAX_PORT = 55_535; // the bus port is 10,000 higher

    @Parameters(arity = "0..1", paramLabel = "HOST[:PORT]", description = "Any node, with its client port.")
    private String node = "";

    @Option(
            names = "--user",
            paramLabel = "NAME",
            description = "The user; the password is in the variable REDISCLI_AUTH, as for redis-cli.")
    private @Nullable String user;

    @Option(
            names = "--tls",
            description = {
                "Use TLS. Certificates must list the nodes' IP addresses. Uses the JVM's key and trust stores:",
                "JAVA_TOOL_OPTIONS='-Djavax.net.ssl.keyStore=FILE -Djavax.net.ssl.trustStore=FILE ...'"
            })
    private boolean tls;

    @Option(names = "--join", description = "Join the cluster as an observer, which owns nothing and never votes.")
    private boolean join;

    @Option(
            names = "--bind",
            paramLabel = "ADDRESS[:PORT]",
            description = "With --join: the observer's client address. Its bus port is 10,000 higher.")
    private String bind = "0.0.0.0:0";

    @Mixin
    private InspectOptions options = new InspectOptions();

    @Mixin
    private Output output = new Output();

    @Override
    @SuppressWarnings("deprecation") // Jedis' newer TLS options cannot use the JVM's default key store
    public Integer call() throws IOException, InterruptedException {
        var address = options.contactAddress(output, node, PORT);
        String password = System.getenv("REDISCLI_AUTH");
        if (user != null && password == null)
            throw output.usageError("--user needs the password in the variable REDISCLI_AUTH");
        RedisInspector inspector = new RedisInspector(DefaultJedisClientConfig.builder()
                .autoNegotiateProtocol(false)
                .timeoutMillis(TIMEOUT_MILLIS)
                .user(user)
                .password(password)
                .ssl(tls)
                .build());
        HostAndPort seed = HostAndPort.from(
                Address.of(address.getAddress().getAddress(), address.getPort()).toString());
        if (!join) return options.run(output, new SnapshotDiff(() -> inspector.snapshot(seed)));
        Address bindAddress = Address.parse(bind, 0);
        if (bindAddress == null) throw output.usageError("--bind " + bind + " is not an IP address");
        if (bindAddress.port() > MAX_PORT)
            throw output.usageError("--bind " + bind + ": the port must be at most " + MAX_PORT);
        try (RedisObserver observer = new RedisObserver(inspector, seed, bindAddress, output::printError)) {
            return options.run(output, observer);
        }
    }
}
