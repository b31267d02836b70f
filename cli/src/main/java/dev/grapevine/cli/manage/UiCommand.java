package dev.grapevine.cli.manage;

import dev.grapevine.agent.http.ApiServer;
import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.Page;
import dev.grapevine.inspect.dashboard.DashboardServer;
import dev.grapevine.inspect.node.NodeClient;
import dev.grapevine.inspect.node.RemoteCluster;
import dev.grapevine.inspect.node.RemoteClusterApi;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code grapevine ui}: the dashboard for a cluster without an agent. */
@Command(
        name = "ui",
        description = {
            "Serve the dashboard of a cluster, without joining it.",
            "With a key or a certificate the dashboard needs a token: GRAPEVINE_HTTP_TOKEN, or a random one in the URL that is printed.",
            "It has buttons for repairs if the node allows management writes. GRAPEVINE_HTTP_READ_TOKEN is a second token, which cannot use them."
        },
        modelTransformer = Output.WithoutReport.class,
        footer = {
            "  grapevine ui 10.0.0.5:7946",
            "  grapevine ui orders-0 --cluster shop --key-file gossip.key --http 127.0.0.1:9000"
        })
public final class UiCommand extends ManagementCommand {
    private static final int HTTP_PORT = 8501;
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(2);

    @Parameters(
            paramLabel = "HOST[:PORT]",
            arity = "0..1",
            description = "The gossip address of any node (default: --addr).")
    private @Nullable String address;

    @Option(
            names = "--http",
            paramLabel = "ADDRESS:PORT",
            description = "Where to serve it (default: ${DEFAULT-VALUE}).")
    private String httpAddress = "127.0.0.1:" + HTTP_PORT;

    private final DashboardServer dashboard = new DashboardServer(System.getenv());

    /** The {@code --json} document. */
    record Result(String url, String member) {}

    @Override
    public Integer call() throws IOException, InterruptedException {
        InetSocketAddress http = output.address(httpAddress, HTTP_PORT);
        boolean isEncrypted = target.hasCredentials(output);
        if (isEncrypted) requireHttpsBeyondLoopback(http);
        // Other users of this host do not have the cluster's key, so they must not read its data here either.
        boolean needsOwnToken = isEncrypted && dashboard.setting("TOKEN").isEmpty();
        String token = needsOwnToken ? UUID.randomUUID().toString() : dashboard.setting("TOKEN");

        NodeClient first = address == null ? target.client() : target.client().at(address);
        RemoteCluster cluster = output.validated(() -> new RemoteCluster(first));
        RemoteClusterApi api = new RemoteClusterApi(cluster);
        try (ApiServer server = output.validated(
                () -> dashboard.withToken(token).listen(http, api.routes(!token.isEmpty(), isEncrypted)))) {
            String url = needsOwnToken ? server.address().replace("://", "://ui:" + token + "@") : server.address();
            String member = cluster.member();
            output.print(
                    new Result(url, member),
                    new Page("Connected to " + member).text("Open " + url + " in a browser. Stop with Ctrl-C."));
            while (true) {
                Thread.sleep(POLL_INTERVAL);
                api.update();
            }
        }
    }

    private void requireHttpsBeyondLoopback(InetSocketAddress http) {
        if (!http.getAddress().isLoopbackAddress()
                && dashboard.setting("CERTIFICATE").isEmpty()
                && !dashboard.isOpen())
            throw output.usageError(
                    "--http " + httpAddress
                            + " would send an encrypted cluster's data in plaintext: set GRAPEVINE_HTTP_CERTIFICATE and GRAPEVINE_HTTP_PRIVATE_KEY, or GRAPEVINE_HTTP_OPEN=true behind a proxy that has TLS");
    }
}
