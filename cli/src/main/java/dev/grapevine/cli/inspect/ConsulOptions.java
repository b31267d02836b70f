package dev.grapevine.cli.inspect;

import dev.grapevine.cli.output.Output;
import dev.grapevine.inspect.consul.ConsulPool;
import dev.grapevine.tls.internal.PemFiles;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of {@code inspect serf} that are for Consul. Those for TLS are named as in Consul's own commands. */
final class ConsulOptions {
    @Option(
            names = "--agent",
            paramLabel = "HOST[:PORT]",
            description = "Consul: also read through this agent's HTTP API, such as 127.0.0.1. Repeatable.")
    private List<String> agents = new ArrayList<>();

    @Option(
            names = "--probe-writes",
            description = "Consul: also test writes, by deleting the key " + ConsulPool.PROBE
                    + " at each poll. An ACL token is read from CONSUL_HTTP_TOKEN.")
    private boolean probesWrites;

    @Option(
            names = "--ca-file",
            paramLabel = "FILE",
            description = "Consul: use TLS to the servers, with this certificate authority in PEM format.")
    private @Nullable Path authorities;

    @Option(
            names = "--client-cert",
            paramLabel = "FILE",
            description = "Consul: the certificate for servers with verify_incoming.")
    private @Nullable Path certificate;

    @Option(names = "--client-key", paramLabel = "FILE", description = "Consul: the private key of --client-cert.")
    private @Nullable Path key;

    @Option(
            names = "--tls-server-name",
            paramLabel = "NAME",
            description = "Consul: the name in the servers' certificates (default: server.DATACENTER.consul).")
    private @Nullable String serverName;

    ConsulPool toPool(Output output) {
        if ((certificate == null) != (key == null))
            throw output.usageError("--client-cert and --client-key must be given together");
        if (authorities == null && (certificate != null || serverName != null))
            throw output.usageError("--client-cert and --tls-server-name need --ca-file");
        SSLContext tls =
                authorities == null ? null : output.validated(() -> PemFiles.context(authorities, certificate, key));
        return new ConsulPool(
                System.getenv().getOrDefault("CONSUL_HTTP_TOKEN", ""),
                tls,
                serverName,
                agents.stream()
                        .map(agent -> output.address(agent, ConsulPool.HTTP_PORT))
                        .toList(),
                probesWrites);
    }
}
