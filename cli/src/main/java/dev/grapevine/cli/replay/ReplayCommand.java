package dev.grapevine.cli.replay;

import dev.grapevine.cli.ExitCode;
import dev.grapevine.cli.output.KeyOptions;
import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.ReportingCommand;
import dev.grapevine.recording.KeyFinder;
import dev.grapevine.recording.MissingKeyException;
import dev.grapevine.recording.RecordingException;
import dev.grapevine.sim.replay.ClusterReplay;
import dev.grapevine.sim.replay.Recording;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code grapevine replay}: replays one recorded node, or all nodes of a cluster on a common timeline. */
@Command(
        name = "replay",
        description = {
            "Replay a node's recorded inputs and compare every effect byte for byte.",
            "Record with 'grapevine demo --record DIR', or with record(DIR) in a program."
        },
        exitCodeList = {
            "0:every effect matched (and the --break event occurred)",
            "1:an effect differs, the recording is incomplete, or the event never occurred",
            "2:usage error or corrupt recording"
        },
        footer = {
            "  # Make recordings",
            "  grapevine demo --kill 1 --record rec",
            "  # Replay one node",
            "  grapevine replay rec/node-0-*",
            "  # Stop at the first failure and show the evidence",
            "  grapevine replay rec/node-0-* --break failed",
            "  # The whole cluster after half a second",
            "  grapevine replay rec --until 500ms"
        })
public final class ReplayCommand extends ReportingCommand {
    @Parameters(
            paramLabel = "RECORDING",
            description = "One node's recording, or a directory with the recordings of all nodes.")
    private Path recording = Path.of("");

    @Option(
            names = "--until",
            paramLabel = "TIME",
            converter = Numbers.SecondsConverter.class,
            description = "Stop at this time since the start.")
    private @Nullable Double until;

    @Option(
            names = "--break",
            paramLabel = "EVENT",
            description = "Stop at the first matching event: failed, failed:node-3, ...")
    private @Nullable String breakAt;

    @Option(names = "--list", description = "Print every input and effect, one line each.")
    private boolean list;

    @Mixin
    private KeyOptions keys = new KeyOptions();

    @Override
    public Integer call() throws IOException {
        if (until != null && !(until >= 0)) throw output.usageError("--until must not be negative: " + until);
        if (list && output.isJson()) throw output.usageError("--list cannot be combined with --json");
        long untilNanos = until == null ? Long.MAX_VALUE - 1 : (long) Math.min(until * 1e9, 9e18);
        try {
            KeyFinder finder = KeyFinder.among(keys.load(output));
            boolean isCluster =
                    Files.isDirectory(recording) && Recording.find(recording).size() > 1;
            return isCluster ? replayCluster(finder, untilNanos) : replayNode(finder, untilNanos);
        } catch (MissingKeyException e) {
            throw output.usageError(e.getMessage() + " (pass it with --key-file)");
        } catch (RecordingException e) {
            throw output.usageError(e.getMessage());
        }
    }

    private int replayNode(KeyFinder finder, long untilNanos) throws IOException {
        ReplayResult result =
                new NodeReplayer(recording, finder, breakAt, list ? output::printLine : null).run(untilNanos);
        boolean matched = result.outcome().equals("same") || result.outcome().equals("stopped");
        int exitCode = output.show(result, ReplayPage.of(result), matched);
        if (breakAt == null || result.breakpoint() != null) return exitCode;
        output.printError("no event matches " + breakAt + "; recorded events: "
                + result.events().keySet());
        return ExitCode.FAILED;
    }

    private int replayCluster(KeyFinder finder, long untilNanos) throws IOException {
        if (breakAt != null || list)
            throw output.usageError("--break and --list need a single recording, such as "
                    + Recording.find(recording).getFirst());
        ClusterReplay replay = ClusterReplay.of(recording, finder);
        ClusterResult result = ClusterResult.at(replay, Math.min(untilNanos, replay.endNanos()));
        return output.show(
                result, ClusterPage.of(replay, result), result.outcome().equals("same"));
    }
}
