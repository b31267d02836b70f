package dev.grapevine.cli.inspect;

import dev.grapevine.cli.output.ReportingCommand;
import dev.grapevine.inspect.SnapshotDiff;
import dev.grapevine.inspect.serf.SerfClient;
import dev.grapevine.inspect.serf.SerfInspector;
import dev.grapevine.serf.memberlist.WireSettings;
import dev.grapevine.serf.types.Bytes;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code grapevine inspect serf}. */
@Command(
        name = "serf",
        description =
                "Inspect a Serf cluster or a Consul gossip pool without joining it: its nodes and their membership views.",
        footer = {
            "  # Every two seconds until Ctrl-C",
            "  grapevine inspect serf 10.0.0.5",
            "  # The same in a browser, with round-trip times",
            "  grapevine inspect serf 10.0.0.5 --http 127.0.0.1:8501",
            "  # Once, with the test of TCP between the nodes",
            "  grapevine inspect serf 10.0.0.5 --once --probe-tcp",
            "  # Consul's LAN pool",
            "  grapevine inspect serf 10.0.0.5:8301",
            "  # With a write, and a read through the local agent",
            "  grapevine inspect serf 10.0.0.5:8301 --probe-writes --agent 127.0.0.1",
            "  # For scripts",
            "  grapevine inspect serf 10.0.0.5 --once --json | jq .views"
        })
public final class InspectSerfCommand extends ReportingCommand {
    private static final int PORT = 7946;

    @Parameters(
            arity = "0..1",
            paramLabel = "HOST[:PORT]",
            description = "Any node, with its gossip port (not the RPC port); for Consul, 8301.")
    private String node = "";

    @Option(
            names = "--key-file",
            paramLabel = "FILE",
            description = "The cluster's key in Base64, or an agent's keyring file. It is read again at each poll.")
    private @Nullable Path keyFile;

    @Option(names = "--label", paramLabel = "TEXT", description = "The cluster's label, if it has one.")
    private String label = "";

    @Option(
            names = "--probe-tcp",
            description = "Also test TCP between the nodes, by advancing their Lamport clock of joins and leaves."
                    + " The result takes their next push/pull, usually 30 to 60s.")
    private boolean probesTcp;

    @Mixin
    private ConsulOptions consul = new ConsulOptions();

    @Mixin
    private InspectOptions options = new InspectOptions(SnapshotRenderer::render);

    @Override
    public Integer call() throws IOException, InterruptedException {
        SerfClient client =
                output.validated(() -> new SerfClient(new WireSettings(Bytes.utf8(label), false, 1), keyFile));
        InetSocketAddress address = options.contactAddress(output, node, PORT);
        SerfInspector inspector =
                new SerfInspector(client, consul.toPool(output), address, options.hasDashboard(output), probesTcp);
        if (!probesTcp || !options.isOnce()) return options.run(output, new SnapshotDiff(inspector));
        output.printError("Waiting for the nodes' next push/pull, usually 30 to 60 s, or minutes if TCP is blocked.");
        return options.run(output, new SnapshotDiff(inspector::awaitTcpProbe));
    }
}
