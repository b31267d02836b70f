package dev.grapevine.cli.replay;

import dev.grapevine.cli.ExitCode;
import dev.grapevine.cli.output.KeyOptions;
import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Output;
import dev.grapevine.recording.KeyFinder;
import dev.grapevine.recording.MissingKeyException;
import dev.grapevine.recording.RecordingException;
import dev.grapevine.sim.replay.ClusterReplay;
import dev.grapevine.sim.replay.Recording;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code grapevine replay}. */
@Command(
        name = "replay",
        description = {
            "Give a recorded node the same inputs again, and compare every effect byte for byte.",
            "Record with 'grapevine demo --record DIR', or with record(DIR) in a program."
        },
        mixinStandardHelpOptions = true,
        exitCodeList = {
            "0:every effect was the same (and the event of --break happened)",
            "1:an effect differs, something is missing, or the event never happened",
            "2:wrong usage, or the recording is damaged"
        },
        footer = {
            "  # Make recordings",
            "  grapevine demo --kill 1 --record rec",
            "  # All of one node",
            "  grapevine replay rec/node-0-*",
            "  # To the first failure, with the reasons",
            "  grapevine replay rec/node-0-* --break failed",
            "  # All nodes together, after half a second",
            "  grapevine replay rec --until 500ms"
        })
public final class ReplayCommand implements Callable<Integer> {
    @Parameters(
            paramLabel = "RECORDING",
            description = "The directory of one node's recording, or that with the recordings of all nodes.")
    private Path recording = Path.of("");

    @Option(
            names = "--until",
            paramLabel = "TIME",
            converter = Numbers.SecondsConverter.class,
            description = "Stop at this time of the node or cluster.")
    private @Nullable Double until;

    @Option(
            names = "--break",
            paramLabel = "EVENT",
            description = "Stop after the first such event: failed, failed:node-3, ...")
    private @Nullable String breakAt;

    @Option(names = "--list", description = "Print every input and effect, one line each.")
    private boolean list;

    @Mixin
    private KeyOptions keys = new KeyOptions();

    @Mixin
    private Output output = new Output();

    @Override
    public Integer call() throws IOException {
        if (until != null && !(until >= 0)) throw output.usageError("--until must be 0 or more seconds, not " + until);
        if (list && output.isJson()) throw output.usageError("--list prints lines for people: leave out --json");
        long untilNanos = until == null ? Long.MAX_VALUE - 1 : (long) Math.min(until * 1e9, 9e18);
        try {
            KeyFinder finder = KeyFinder.among(keys.load(output));
            boolean several =
                    Files.isDirectory(recording) && Recording.find(recording).size() > 1;
            return several ? cluster(finder, untilNanos) : node(finder, untilNanos);
        } catch (MissingKeyException missing) {
            throw output.usageError(missing.getMessage() + " (give it with --key-file)");
        } catch (RecordingException bad) {
            throw output.usageError(bad.getMessage());
        }
    }

    private int node(KeyFinder finder, long untilNanos) throws IOException {
        ReplayResult result = new NodeRun(recording, finder, breakAt, list ? output::printLine : null).run(untilNanos);
        boolean good = result.verdict().equals("same") || result.verdict().equals("stopped");
        int code = output.show(result, ReplayPage.of(result), good);
        if (breakAt == null || result.brokeAt() != null) return code;
        output.printError("no event called " + breakAt + " happened; these did: "
                + result.events().keySet());
        return ExitCode.FAILED;
    }

    private int cluster(KeyFinder finder, long untilNanos) throws IOException {
        if (breakAt != null || list)
            throw output.usageError("--break and --list are for one node, such as "
                    + Recording.find(recording).getFirst());
        ClusterReplay replay = ClusterReplay.of(recording, finder);
        ClusterResult result = ClusterResult.at(replay, Math.min(untilNanos, replay.endNanos()));
        return output.show(
                result, ClusterPage.of(replay, result), result.verdict().equals("same"));
    }
}
