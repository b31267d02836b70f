package dev.grapevine.agent.tap;

import dev.grapevine.agent.ExitCode;
import dev.grapevine.agent.report.Output;
import dev.grapevine.agent.report.Pace;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Where and how often a command looks into a cluster. It shows what it sees whenever that has changed. */
final class Looks {
    @Option(names = "--at", paramLabel = "HOST[:PORT]", description = "The node, written as for 'grapevine members'.")
    private String at = "";

    @Mixin
    private Pace pace = new Pace(Duration.ofSeconds(2));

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

    int show(Output output, Look look) throws IOException, InterruptedException {
        pace.keep(output, () -> showIfChanged(output, look), look::await);
        return ExitCode.DONE;
    }

    private void showIfChanged(Output output, Look look) throws IOException, InterruptedException {
        try {
            ClusterView view = look.look();
            if (view.equals(before)) return;
            if (!pace.isOnce()) output.clear();
            output.show(view, ClusterPage.of(view), true);
            before = view;
        } catch (IOException silent) {
            if (before == null) throw silent;
            output.complain(silent.getMessage() + "; asks again"); // this may be what the user waits for
        }
    }
}
