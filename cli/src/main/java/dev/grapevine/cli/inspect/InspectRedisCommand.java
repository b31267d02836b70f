package dev.grapevine.cli.inspect;

import dev.grapevine.cli.ExitCode;
import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.ReportingCommand;
import dev.grapevine.core.Address;
import dev.grapevine.inspect.SnapshotDiff;
import dev.grapevine.inspect.redis.RedisClient;
import dev.grapevine.inspect.redis.RedisInspector;
import dev.grapevine.inspect.redis.RedisObserver;
import dev.grapevine.tls.internal.PemFiles;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetSocketAddress;
import java.nio.charset.Charset;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code grapevine inspect redis}. */
@Command(
        name = "redis",
        description = {
            "Inspect a running Redis or Valkey cluster: its nodes, their slots and their membership views.",
            "Uses client commands that change no data. With --join it also joins the cluster bus as a node"
                    + " without data and shows each step of a failover. On exit it sends CLUSTER FORGET to all nodes."
        },
        footer = {
            "  # Every two seconds until Ctrl-C",
            "  grapevine inspect redis 10.0.0.5",
            "  # The same from inside, with events as they happen",
            "  grapevine inspect redis 10.0.0.5 --join",
            "  # In a browser",
            "  grapevine inspect redis 10.0.0.5 --join --http 127.0.0.1:8501",
            "  # For scripts",
            "  REDISCLI_AUTH=secret grapevine inspect redis 10.0.0.5 --user admin --once --json",
            "  # With client certificates",
            "  grapevine inspect redis redis-1.example.com --cacert ca.pem --cert client.pem --key client.key"
        })
public final class InspectRedisCommand extends ReportingCommand {
    private static final int PORT = 6379;
    private static final String JOIN_NOTICE = """
            --join adds a node to the cluster: a replica of no master, without a client port.
            Tools that count the lines of CLUSTER NODES, or connect to each of them, will notice it.
            If this process is killed, the servers list it as failed until each gets CLUSTER FORGET.\
            """;

    @Parameters(arity = "0..1", paramLabel = "HOST[:PORT]", description = "Any node, with its client port.")
    private String node = "";

    @Option(
            names = "--user",
            paramLabel = "NAME",
            description = "The user; the password is in the variable REDISCLI_AUTH, as for redis-cli.")
    private @Nullable String user;

    @Option(names = "--tls", description = "Use TLS. Implied by --cacert, --cert and --sni.")
    private boolean tls;

    @Option(
            names = "--cacert",
            paramLabel = "FILE",
            description = "The cluster's certificate authority, in PEM format (default: the JVM's trust store).")
    private @Nullable Path authorities;

    @Option(names = "--cert", paramLabel = "FILE", description = "The client certificate, in PEM format.")
    private @Nullable Path certificate;

    @Option(names = "--key", paramLabel = "KEY", description = "A file with the private key of --cert, in PEM format.")
    private @Nullable Path key;

    @Option(names = "--sni", paramLabel = "NAME", description = "The name in the node's certificate (default: HOST).")
    private @Nullable String serverName;

    @Option(
            names = "--join",
            description = "Join the cluster as an observer, which owns nothing and never votes. Asks first.")
    private boolean join;

    @Option(names = "--yes", description = "With --join: do not ask for confirmation.")
    private boolean yes;

    @Option(
            names = "--bind",
            paramLabel = "ADDRESS[:PORT]",
            description = "With --join: the observer's bus address, which the servers connect to.")
    private @Nullable String bind;

    @Mixin
    private InspectOptions options = new InspectOptions(SnapshotRenderer::render);

    @Override
    public Integer call() throws IOException, InterruptedException {
        InetSocketAddress address = options.contactAddress(output, node, PORT);
        String password = System.getenv("REDISCLI_AUTH");
        if (user != null && password == null)
            throw output.usageError("--user needs the password in the variable REDISCLI_AUTH");
        if (!join && (yes || bind != null)) throw output.usageError((yes ? "--yes" : "--bind") + " needs --join");
        String host = address.getHostString();
        RedisInspector inspector = new RedisInspector(
                new RedisClient(user, password, tlsSettings()),
                host,
                address.getPort(),
                serverName == null ? host : serverName);
        if (!join) return options.run(output, new SnapshotDiff(inspector));
        Address bindAddress = bind == null ? Address.ipv4(0, 0) : Address.parse(bind, 0);
        if (bindAddress == null) throw output.usageError("--bind " + bind + " is not an IP address");
        if (!yes && !confirmJoin()) return ExitCode.FAILED;
        try (RedisObserver observer = new RedisObserver(inspector, bindAddress, output::printError)) {
            return options.run(output, observer);
        }
    }

    private RedisClient.@Nullable Tls tlsSettings() {
        if ((certificate == null) != (key == null)) throw output.usageError("--cert and --key must be given together");
        if (!tls && authorities == null && certificate == null && serverName == null) return null;
        return new RedisClient.Tls(
                output.validated(() -> PemFiles.context(authorities, certificate, key)), authorities != null);
    }

    private boolean confirmJoin() throws IOException {
        output.printError(JOIN_NOTICE);
        if (!Output.isInteractive()) throw output.usageError("--join needs confirmation: add --yes");
        output.printError("Join? [y/N]");
        String answer = new BufferedReader(new InputStreamReader(System.in, Charset.defaultCharset())).readLine();
        if (answer != null && answer.strip().matches("(?i)y|yes")) return true;
        output.printError("Not joined. Without --join, the inspector changes nothing.");
        return false;
    }
}
