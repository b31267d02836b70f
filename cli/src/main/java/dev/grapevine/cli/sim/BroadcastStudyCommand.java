package dev.grapevine.cli.sim;

import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.Page;
import dev.grapevine.cli.output.Progress;
import dev.grapevine.sim.broadcast.BroadcastStudy;
import dev.grapevine.sim.broadcast.BroadcastStudy.Crash;
import dev.grapevine.sim.broadcast.BroadcastStudy.Storm;
import dev.grapevine.sim.broadcast.BroadcastStudy.Way;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code grapevine sim broadcast}. */
@Command(
        name = "broadcast",
        description = "Compare floods, eager push, HyParView, Plumtree and Grapevine's topics with published figures.",
        mixinStandardHelpOptions = true,
        exitCodeList = {"0:every figure is as expected", "1:one is not", "2:wrong usage"},
        footer = {
            "  # A thousand nodes, in a minute",
            "  grapevine sim broadcast --nodes 1000",
            "  # The papers' 10,000 nodes, in some minutes",
            "  grapevine sim broadcast",
            "  # One part alone",
            "  grapevine sim broadcast --only crashes --crash 70%,80%,90% --nodes 2000",
            "  # Partial views alone, 90 % of which stop",
            "  grapevine sim broadcast --only views --nodes 100000",
            "  # 10,000 messages a second to 50 nodes",
            "  grapevine sim broadcast --only storm"
        })
public final class BroadcastStudyCommand implements Callable<Integer> {
    private static final List<String> PARTS = List.of("ways", "crashes", "partition", "storm", "views");
    private static final int WAYS = 7;
    private static final int PARTITION_NODES = 200;

    @Option(names = "--nodes", paramLabel = "N", description = "How many nodes, 100 to 1000000 (default: 10000).")
    private int nodes = 10_000;

    @Option(names = "--messages", paramLabel = "N", description = "Messages for each way, 1 to 1000 (default: 20).")
    private int messages = 20;

    @Option(
            names = "--crash",
            paramLabel = "P",
            split = ",",
            description = "Shares of the nodes that stop at once, 1%% to 99%% (default: ten from 10%% to 95%%).")
    private double[] crash = {0.1, 0.2, 0.3, 0.4, 0.5, 0.6, 0.7, 0.8, 0.9, 0.95};

    @Option(names = "--only", paramLabel = "PART", description = "ways, crashes, partition, storm or views.")
    private @Nullable String only;

    @Mixin
    private Output.Seeded output = new Output.Seeded();

    /** The JSON document. Parts that were not requested are null. */
    record Result(
            int nodes,
            long seed,
            @Nullable List<Way> ways,
            @Nullable List<Crash> crashes,
            @Nullable Double partitionHealSeconds,
            @Nullable Storm storm,
            double @Nullable [] views,
            List<String> missed) {}

    private final List<String> missed = new ArrayList<>();

    @Override
    public Integer call() throws IOException {
        if (only != null && !PARTS.contains(only))
            throw output.usageError("--only must be " + String.join(", ", PARTS) + ", not '" + only + "'");
        for (double share : crash) output.checkRange("--crash", share, 0.01, 0.99);
        long seed = output.seed(1);
        BroadcastStudy study = output.validated(() -> new BroadcastStudy(nodes, messages, seed));
        Result result;
        try (Progress progress = output.progress("figures", WAYS + crash.length + 2)) {
            result = new Result(
                    nodes,
                    seed,
                    does("ways") ? ways(study, progress) : null,
                    does("crashes") ? crashes(study, progress) : null,
                    does("partition") ? partition(study, progress) : null,
                    does("storm") ? storm(study) : null,
                    does("views") ? views(study) : null,
                    missed);
        }
        return output.show(result, page(result), missed.isEmpty());
    }

    private boolean does(String part) {
        return only == null ? !part.equals("views") : only.equals(part);
    }

    private void expect(boolean good, String otherwise) {
        if (!good) missed.add(otherwise);
    }

    private List<Way> ways(BroadcastStudy study, Progress progress) {
        List<Way> ways = study.ways(way -> progress.step());
        double flood = 0;
        for (Way way : ways) {
            boolean topics = way.name().startsWith("topics");
            if (way.name().startsWith("flood")) {
                flood = way.lastHop();
                expect(
                        Math.abs(way.redundancy() - 3) < 0.1,
                        way.name() + ": redundancy " + way.redundancy() + ", not 3");
            }
            if (topics || way.name().startsWith("Plumtree")) {
                expect(way.redundancy() <= 0.01, way.name() + ": redundancy " + way.redundancy() + " above 0.01");
                expect(way.coverage() == 1, way.name() + ": coverage " + way.coverage() + ", not 1");
            }
            expect(
                    !topics || way.lastHop() <= flood + 1,
                    way.name() + ": last hop " + way.lastHop() + ", more than one beyond the flood's " + flood);
        }
        return ways;
    }

    private List<Crash> crashes(BroadcastStudy study, Progress progress) {
        List<Crash> rows = new ArrayList<>();
        for (double share : crash) {
            int percent = (int) Math.round(share * 100);
            Crash row = study.crash(percent);
            rows.add(row);
            progress.step();
            double due = percent <= 90 ? 0.99 : 0.9; // our goal, and the published share for 95 %
            expect(row.cycles() >= due, percent + " % crash: " + row.cycles() + " of the survivors within two cycles");
            expect(row.topics() == 1, percent + " % crash: a topic reached " + row.topics() + " of the survivors");
        }
        return rows;
    }

    private double partition(BroadcastStudy study, Progress progress) {
        double seconds = study.partition(Math.min(nodes, PARTITION_NODES));
        progress.step();
        expect(seconds < 10, "partition: whole after " + seconds + " s");
        return seconds;
    }

    private Storm storm(BroadcastStudy study) {
        Storm storm = study.storm(50, 10, 10_000, 1);
        expect(
                storm.broken() == 0 && storm.deliveries() == storm.expected(),
                "storm: " + storm.deliveries() + " of " + storm.expected() + " deliveries, " + storm.broken()
                        + " broken guarantees");
        expect(storm.received() <= 1.01, "storm: " + storm.received() + " payloads received per delivery");
        return storm;
    }

    private double[] views(BroadcastStudy study) {
        double[] shares = study.views(90);
        expect(shares[3] >= 0.99, "views: " + shares[3] + " of the survivors within two cycles");
        return shares;
    }

    private Page page(Result result) {
        Page page = new Page("Ways to broadcast among " + Numbers.format(nodes) + " nodes, seed " + result.seed());
        if (result.ways() != null) page.records("Ways, beside what was published for 10,000 nodes", result.ways());
        if (result.crashes() != null) {
            page.records("Share of the survivors that receive a message after a crash", result.crashes());
            page.text("percent: nodes that stop. before: a flood over HyParView's old links. expected: the same"
                            + " by theory.")
                    .text("reacted: broken links are replaced. cycles: two cycles later. tree: Plumtree's first"
                            + " message.")
                    .text("topics at once: a topic before the crash is detected. topics: afterwards.")
                    .plain("");
        }
        if (result.partitionHealSeconds() != null)
            page.text(
                    "Halves of " + Math.min(nodes, PARTITION_NODES) + " nodes published while apart for 30 s: all have"
                            + " everything " + Numbers.format(result.partitionHealSeconds()) + " s after the heal.");
        if (result.storm() != null) page.records("A storm of messages, in order", List.of(result.storm()));
        if (result.views() != null)
            page.text("HyParView, 90 % stop at once. A flood reaches these shares of the survivors, at once, after the"
                    + " reaction, and after one and two cycles: "
                    + String.join(
                            ", ",
                            Arrays.stream(result.views())
                                    .mapToObj(Numbers::format)
                                    .toList()));
        for (String one : missed) page.outcome(false, "MISSED " + one);
        return missed.isEmpty() ? page.outcome(true, "Every figure is as expected.") : page;
    }
}
