package dev.grapevine.cli.inspect;

import dev.grapevine.agent.http.HttpApi;
import dev.grapevine.cli.ExitCode;
import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.Pace;
import java.io.IOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Where and how often a command looks into a cluster. It shows what it sees whenever that has changed. */
final class Looks {
    private static final int HTTP_PORT = 8500;

    @Option(
            names = "--at",
            paramLabel = "HOST[:PORT]",
            description = "Any node of the cluster, instead of the argument.")
    private String at = "";

    @Mixin
    private Pace pace = new Pace(Duration.ofSeconds(2));

    @Option(
            names = "--http",
            paramLabel = "ADDRESS:PORT",
            description = "Also show the cluster to a browser, on the page of an agent. On an address that others"
                    + " reach, this needs a token in the variable GRAPEVINE_HTTP_TOKEN.")
    private String http = "";

    private final TapApi api = new TapApi();
    private @Nullable ClusterView before;

    /** Looks into a cluster. */
    @FunctionalInterface
    interface Look {
        ClusterView look() throws IOException, InterruptedException;

        /** Waits for the next look. Who learns of events as they happen returns as soon as there is one. */
        default void await(Duration pause) throws InterruptedException {
            Thread.sleep(pause);
        }
    }

    /** The node to ask first: the command's argument, or the value of {@code --at}. */
    InetSocketAddress first(Output output, String argument, int defaultPort) {
        if (at.isEmpty() == argument.isEmpty()) throw output.wrong("name one node, such as 10.0.0.5:" + defaultPort);
        return output.address(at.isEmpty() ? argument : at, defaultPort);
    }

    /** Whether a browser will show the looks. */
    boolean hasPage(Output output) {
        return !http.isEmpty() || output.isReported();
    }

    int show(Output output, Look look) throws IOException, InterruptedException {
        if (!http.isEmpty() && pace.isOnce()) throw output.wrong("--once would end --http at once: use --report FILE");
        try (HttpApi port = http.isEmpty() ? null : listen(output)) {
            String invitation = port == null ? "" : "Open " + port.address() + " in a browser.";
            if (port != null && output.isJson()) output.complain(invitation);
            pace.keep(output, () -> showIfChanged(output, look, invitation), look::await);
        }
        return ExitCode.DONE;
    }

    private HttpApi listen(Output output) throws IOException {
        try {
            return api.listen(output.address(http, HTTP_PORT), System.getenv());
        } catch (IllegalArgumentException wrong) {
            throw output.wrong(wrong.getMessage());
        } catch (BindException taken) {
            throw new IOException("--http " + http + " cannot be used: " + taken.getMessage(), taken);
        }
    }

    private void showIfChanged(Output output, Look look, String invitation) throws IOException, InterruptedException {
        ClusterView view;
        try {
            view = look.look();
        } catch (IOException silent) {
            if (before == null) throw silent;
            api.failed(String.valueOf(silent.getMessage()));
            output.complain(silent.getMessage() + "; asks again"); // this may be what the user waits for
            return;
        }
        api.saw(view);
        if (view.equals(before)) return;
        if (!pace.isOnce()) output.clear();
        output.print(view, ClusterText.of(view).plain("\n" + invitation));
        if (output.isReported()) output.writeReport(TapApi.report(view));
        before = view;
    }
}
