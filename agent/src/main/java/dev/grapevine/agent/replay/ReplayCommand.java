package dev.grapevine.agent.replay;

import dev.grapevine.agent.ExitCode;
import dev.grapevine.agent.report.Keys;
import dev.grapevine.agent.report.Numbers;
import dev.grapevine.agent.report.Output;
import dev.grapevine.recording.KeyFinder;
import dev.grapevine.recording.MissingKeyException;
import dev.grapevine.recording.RecordingException;
import dev.grapevine.sim.replay.ClusterReplay;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code grapevine replay}. */
@Command(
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
            "  All of one node:",
            "    grapevine replay rec/node-3-1764100000000",
            "  To the first failure, with the reasons:",
            "    grapevine replay rec/node-3-1764100000000 --break failed",
            "  All nodes at 2.5 s:",
            "    grapevine replay --cluster rec --until 2.5s"
        })
public final class ReplayCommand implements Callable<Integer> {
    private static final long CLOSING_NANOS = 250_000_000;

    @Parameters(
            index = "0",
            arity = "0..1",
            paramLabel = "FILE",
            description = "The directory of a recording, or a file in it.")
    private @Nullable Path file;

    @Option(names = "--cluster", paramLabel = "DIR", description = "Replay all recordings there: the whole cluster.")
    private @Nullable Path cluster;

    @Option(
            names = "--until",
            paramLabel = "TIME",
            converter = Numbers.Seconds.class,
            description = "Stop at this time of the node or cluster.")
    private @Nullable Double until;

    @Option(
            names = "--break",
            paramLabel = "EVENT",
            description = "Stop after the first such event: failed, failed:node-3, ...")
    private @Nullable String breakAt;

    @Option(names = "--list", description = "Print every input and effect, one line each.")
    private boolean list;

    @Option(names = "--key-file", paramLabel = "FILE", description = "Keys of an encrypted cluster, one in a line.")
    private List<Path> keyFiles = new ArrayList<>();

    @Mixin
    private Output output = new Output();

    @Override
    public Integer call() throws IOException {
        if ((file == null) == (cluster == null))
            throw output.wrong("name a recording, or --cluster and a directory of recordings");
        if (cluster != null && (breakAt != null || list))
            throw output.wrong("--break and --list are for one node, not for --cluster");
        if (until != null && !(until >= 0)) throw output.wrong("--until must be 0 or more seconds, not " + until);
        if (list && output.isJson()) throw output.wrong("--list prints lines for people: leave out --json");
        long untilNanos = until == null ? Long.MAX_VALUE - 1 : (long) Math.min(until * 1e9, 9e18);
        try {
            KeyFinder keys = KeyFinder.among(Keys.read(keyFiles));
            return file == null ? cluster(cluster, keys, untilNanos) : node(file, keys, untilNanos);
        } catch (MissingKeyException missing) {
            throw output.wrong(missing.getMessage() + " (give it with --key-file)");
        } catch (RecordingException bad) {
            throw output.wrong(bad.getMessage());
        }
    }

    private int node(Path recording, KeyFinder keys, long untilNanos) throws IOException {
        ReplayResult result = new NodeRun(recording, keys, breakAt, list ? output::printLine : null).run(untilNanos);
        boolean good = result.verdict().equals("same") || result.verdict().equals("stopped");
        int code = output.show(result, ReplayPage.of(result), good);
        if (breakAt == null || result.brokeAt() != null) return code;
        output.complain("no event called " + breakAt + " happened; these did: "
                + result.events().keySet());
        return ExitCode.FAILED;
    }

    private int cluster(Path directory, KeyFinder keys, long untilNanos) throws IOException {
        ClusterReplay replay = ClusterReplay.of(directory, keys);
        long atNanos = untilNanos >= replay.endNanos() ? lastFullView(replay) : untilNanos;
        ClusterResult result = ClusterResult.at(replay, atNanos);
        return output.show(
                result, ClusterPage.of(replay, result), result.verdict().equals("same"));
    }

    /** The last moment with all nodes that ran to the end: the nodes of one program are closed one after another. */
    private static long lastFullView(ClusterReplay replay) {
        long end = replay.endNanos();
        return replay.nodes().stream()
                .mapToLong(ClusterReplay.Node::endNanos)
                .filter(each -> each >= end - CLOSING_NANOS)
                .min()
                .orElse(end);
    }
}
