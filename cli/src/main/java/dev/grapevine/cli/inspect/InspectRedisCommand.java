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
            "Look into a running Redis or Valkey cluster: its nodes, their slots, and who believes what of whom.",
            "It asks by client commands only and changes nothing, unless you give --join: then it becomes a member"
                    + " without data, and sees failovers step by step. When it ends, it makes all nodes forget it."
        },
        mixinStandardHelpOptions = true,
        footer = {
            "  # Every two seconds until Ctrl-C",
            "  grapevine inspect redis 10.0.0.5",
            "  # The same from inside, with events as they happen",
            "  grapevine inspect redis 10.0.0.5 --join",
            "  # In a browser",
            "  grapevine inspect redis 10.0.0.5 --join --http 127.0.0.1:8501",
            "  # For a program",
            "  REDISCLI_AUTH=secret grapevine inspect redis 10.0.0.5 --user admin --tls --once --json"
        })
public final class InspectRedisCommand implements Callable<Integer> {
    private static final int PORT = 6379;
    private static final int TIMEOUT_MILLIS = 5_000;
    private static final int MOST_PORT = 55_535; // the port for the other nodes is 10,000 higher

    @Parameters(arity = "0..1", paramLabel = "HOST[:PORT]", description = "Any node; its port for clients.")
    private String at = "";

    @Option(
            names = "--user",
            paramLabel = "NAME",
            description = "The user; the password is in the variable REDISCLI_AUTH, as for redis-cli.")
    private @Nullable String user;

    @Option(
            names = "--tls",
            description = {
                "Use TLS. The nodes' certificates must name their IP addresses. Keys and trust are those of Java:",
                "JAVA_TOOL_OPTIONS='-Djavax.net.ssl.keyStore=FILE -Djavax.net.ssl.trustStore=FILE ...'"
            })
    private boolean tls;

    @Option(names = "--join", description = "Join the cluster as an observer, which owns nothing and never votes.")
    private boolean join;

    @Option(
            names = "--bind",
            paramLabel = "ADDRESS[:PORT]",
            description = "With --join: where the nodes reach this program. Its port for them is 10,000 higher.")
    private String bind = "0.0.0.0:0";

    @Mixin
    private InspectOptions looks = new InspectOptions();

    @Mixin
    private Output output = new Output();

    @Override
    @SuppressWarnings("deprecation") // Jedis' newer options cannot use the keys that Java is started with
    public Integer call() throws IOException, InterruptedException {
        var address = looks.contactAddress(output, at, PORT);
        String password = System.getenv("REDISCLI_AUTH");
        if (user != null && password == null)
            throw output.usageError("--user needs the password in the variable REDISCLI_AUTH");
        RedisTap tap = new RedisTap(DefaultJedisClientConfig.builder()
                .autoNegotiateProtocol(false)
                .timeoutMillis(TIMEOUT_MILLIS)
                .user(user)
                .password(password)
                .ssl(tls)
                .build());
        HostAndPort first = HostAndPort.from(
                Address.of(address.getAddress().getAddress(), address.getPort()).toString());
        if (!join) return looks.run(output, new SnapshotDiff(() -> tap.look(first)));
        Address own = Address.parse(bind, 0);
        if (own == null) throw output.usageError("--bind " + bind + " is no IP address");
        if (own.port() > MOST_PORT)
            throw output.usageError("--bind " + bind + ": the port must be " + MOST_PORT + " at most");
        try (RedisInsider insider = new RedisInsider(tap, first, own, output::printError)) {
            return looks.run(output, insider);
        }
    }
}
