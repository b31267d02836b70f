package dev.grapevine.cli.inspect;

import dev.grapevine.agent.http.ApiServer;
import dev.grapevine.cli.ExitCode;
import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.Page;
import dev.grapevine.cli.output.PollOptions;
import dev.grapevine.inspect.ClusterHealth;
import dev.grapevine.inspect.Condition;
import dev.grapevine.inspect.InspectionSnapshot;
import dev.grapevine.inspect.SnapshotSource;
import dev.grapevine.inspect.dashboard.DashboardServer;
import dev.grapevine.inspect.dashboard.InspectorApi;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The options that all {@code inspect} commands share, and the loop that prints each snapshot that differs from the
 * last.
 */
final class InspectOptions {
    private static final int HTTP_PORT = 8500;

    @Option(
            names = "--addr",
            paramLabel = "HOST[:PORT]",
            description = "Any node of the cluster, instead of the argument.")
    private String address = "";

    @Mixin
    private PollOptions polling = new PollOptions(Duration.ofSeconds(2));

    @Option(
            names = "--http",
            paramLabel = "ADDRESS:PORT",
            description = "Also serve the dashboard. An address other than loopback"
                    + " requires a token in GRAPEVINE_HTTP_TOKEN.")
    private String httpAddress = "";

    @Option(
            names = "--ignore",
            paramLabel = "CONDITION",
            split = ",",
            description = "Show these conditions, but do not count them for the health and the exit code.")
    private List<String> ignored = new ArrayList<>();

    private final Function<InspectionSnapshot, Page> renderer;
    private final InspectorApi api = new InspectorApi();
    private @Nullable InspectionSnapshot previous;

    InspectOptions(Function<InspectionSnapshot, Page> renderer) {
        this.renderer = renderer;
    }

    /** Returns the node to contact first: the positional argument, or {@code --addr}. */
    InetSocketAddress contactAddress(Output output, String argument, int defaultPort) {
        if (address.isEmpty() == argument.isEmpty())
            throw output.usageError("specify exactly one node, such as 10.0.0.5:" + defaultPort);
        InetSocketAddress contact = output.address(address.isEmpty() ? argument : address, defaultPort);
        output.checkRange("the port", contact.getPort(), 1, 65_535);
        return contact;
    }

    boolean isOnce() {
        return polling.isOnce();
    }

    /** Returns whether snapshots are also shown on the dashboard or in a report. */
    boolean hasDashboard(Output output) {
        return !httpAddress.isEmpty() || output.hasReport();
    }

    /** Polls until told to stop, and returns the exit code: 0 only if the last snapshot was healthy. */
    int run(Output output, SnapshotSource source) throws IOException, InterruptedException {
        if (!httpAddress.isEmpty() && polling.isOnce())
            throw output.usageError("--http cannot be combined with --once: use --report FILE");
        try (ApiServer server = httpAddress.isEmpty() ? null : listen(output)) {
            String hint = server == null ? "" : "Open " + server.address() + " in a browser.";
            if (server != null && output.isJson()) output.printError(hint);
            polling.repeat(output, () -> showIfChanged(output, source, hint), source::await);
        }
        return previous != null && previous.health().status() == ClusterHealth.Status.HEALTHY
                ? ExitCode.OK
                : ExitCode.FAILED;
    }

    private ApiServer listen(Output output) throws IOException {
        InetSocketAddress http = output.address(httpAddress, HTTP_PORT);
        return output.validated(() -> new DashboardServer(System.getenv()).listen(http, api.routes()));
    }

    private void showIfChanged(Output output, SnapshotSource source, String hint)
            throws IOException, InterruptedException {
        InspectionSnapshot snapshot;
        try {
            snapshot = withoutIgnored(output, source.snapshot());
        } catch (IOException e) {
            if (previous == null) throw e;
            snapshot = previous.outdated(e.getMessage() + "; retrying"); // the outage may be what the user watches
        }
        api.update(snapshot);
        if (snapshot.equals(previous)) return;
        if (!polling.isOnce()) output.clear();
        output.print(snapshot, renderer.apply(snapshot).plain("\n" + hint));
        if (output.hasReport()) output.writeReport(InspectorApi.report(snapshot));
        previous = snapshot;
    }

    /** Only the first snapshot tells which system this is, and so which conditions there are. */
    private InspectionSnapshot withoutIgnored(Output output, InspectionSnapshot snapshot) {
        List<String> names =
                snapshot.health().conditions().stream().map(Condition::name).toList();
        for (String name : ignored)
            if (previous == null && !names.contains(name))
                throw output.usageError(
                        "--ignore: there is no condition '" + name + "': use " + String.join(", ", names));
        return snapshot.withHealth(output.validated(() -> snapshot.health().ignoring(ignored)));
    }
}
