package dev.grapevine.cli.epidemic;

import dev.grapevine.cli.epidemic.DetectionTables.Lifeguard;
import dev.grapevine.cli.epidemic.DetectionTables.Swim;
import dev.grapevine.cli.output.InterruptHandler;
import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.Page;
import dev.grapevine.cli.output.Progress;
import dev.grapevine.sim.epidemic.Epidemic;
import dev.grapevine.sim.epidemic.Spread;
import dev.grapevine.sim.epidemic.Theory;
import dev.grapevine.sim.epidemic.Verification;
import dev.grapevine.sim.epidemic.Verification.Check;
import dev.grapevine.sim.scenario.LifeguardSweep;
import dev.grapevine.sim.scenario.SwimStudy;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code grapevine sim verify}: compares the simulator with every published figure that it knows. */
@Command(
        name = "verify",
        description = "Compare epidemics and failure detection with published figures; fail beyond 4 standard errors.",
        mixinStandardHelpOptions = true,
        footer = {
            "  # Clusters up to 1000 nodes, in less than a minute",
            "  grapevine sim verify --quick",
            "  # All figures, up to 1e8 nodes, in some minutes",
            "  grapevine sim verify",
            "  # Lifeguard's whole sweep, in hours",
            "  grapevine sim verify --only lifeguard --cells 432 --runs 10"
        })
public final class VerifyCommand implements Callable<Integer> {
    private static final List<String> PARTS = List.of("epidemics", "swim", "lifeguard");

    @Option(names = "--quick", description = "Only clusters up to 1000 nodes, with fewer runs.")
    private boolean quick;

    @Option(names = "--only", paramLabel = "PART", description = "epidemics, swim or lifeguard (default: all).")
    private @Nullable String only;

    @Option(names = "--cells", paramLabel = "N", description = "Combinations of the sweep, 1 to 432 (default: 12).")
    private int cells = 12;

    @Option(names = "--runs", paramLabel = "N", description = "Runs of each, 1 to 100 (default: ${DEFAULT-VALUE}).")
    private int runs = 1;

    @Option(names = "--threads", paramLabel = "N", description = "Threads; they change no result (default: all).")
    private int threads = Runtime.getRuntime().availableProcessors();

    @Mixin
    private Output.Seeded output = new Output.Seeded();

    /** The JSON document. */
    record Result(
            long checks,
            long failed,
            long seed,
            boolean whole,
            List<Line> table,
            List<Swim> swim,
            List<Lifeguard> lifeguard) {}

    /**
     * A figure of an epidemic.
     *
     * @param comparedWith the value that our figure must match, if not the reference itself; the note says why
     */
    record Line(
            String section,
            String spread,
            String exchange,
            int fanout,
            String clock,
            double loss,
            double crash,
            int nodes,
            String figure,
            double reference,
            @Nullable Double comparedWith,
            @Nullable String note,
            double ours,
            double sd,
            int runs,
            double standardErrors,
            boolean passed) {
        static Line of(Check check) {
            Theory.Reference reference = check.reference();
            Epidemic epidemic = reference.epidemic();
            return new Line(
                    reference.section(),
                    name(reference.spread()),
                    epidemic.exchange().word(),
                    epidemic.fanout(),
                    epidemic.clock().word(),
                    Math.round((1 - epidemic.link().push()) * 1e6) / 1e6,
                    Math.round((1 - (double) epidemic.live() / epidemic.nodes()) * 1e6) / 1e6,
                    epidemic.nodes(),
                    reference.measure().word(),
                    reference.value(),
                    reference.labelled() ? reference.expected() : null,
                    reference.labelled() ? reference.note() : null,
                    check.ours().mean(),
                    check.ours().sd(),
                    check.runs(),
                    check.deviation(),
                    check.passed());
        }
    }

    @Override
    public Integer call() throws InterruptedException, IOException {
        if (threads < 1 || threads > 1024)
            throw output.usageError("--threads must be within 1 to 1024, not " + threads);
        if (only != null && !PARTS.contains(only))
            throw output.usageError("--only must be " + String.join(", ", PARTS) + ", not '" + only + "'");
        if (cells < 1 || cells > LifeguardSweep.CELLS || runs < 1 || runs > 100)
            throw output.usageError(
                    "--cells must be within 1 to " + LifeguardSweep.CELLS + " and --runs within 1 to 100");
        long seed = output.seed(1);
        try (InterruptHandler interruption = new InterruptHandler()) {
            List<Line> epidemics = does("epidemics") ? epidemics(seed, interruption) : List.of();
            List<Swim> swim = does("swim") ? swim(seed, interruption) : List.of();
            boolean sweeps = "lifeguard".equals(only) || only == null && !quick;
            List<Lifeguard> lifeguard = sweeps ? lifeguard(seed, interruption) : List.of();
            List<Boolean> passed = Stream.of(
                            epidemics.stream().map(Line::passed),
                            swim.stream().map(Swim::passed),
                            lifeguard.stream().map(Lifeguard::passed).filter(judged -> judged != null))
                    .flatMap(each -> each)
                    .toList();
            long missed = passed.stream().filter(good -> !good).count();
            boolean whole = !interruption.cancelled().get();
            Result result = new Result(passed.size(), missed, seed, whole, epidemics, swim, lifeguard);
            return output.show(result, page(result), whole && missed == 0);
        }
    }

    private boolean does(String part) {
        return only == null || only.equals(part);
    }

    private List<Line> epidemics(long seed, InterruptHandler interruption) throws InterruptedException {
        List<Check> checks = Collections.synchronizedList(new ArrayList<>());
        Verification.Extent extent = quick ? Verification.Extent.QUICK : Verification.Extent.FULL;
        try (Progress progress =
                output.progress("epidemics", Theory.references().size())) {
            interruption.run(() -> Verification.run(extent, seed, threads, (check, done, total) -> {
                checks.add(check);
                progress.stepTo((long) Theory.references().size() * done / total);
            }));
        }
        return List.copyOf(checks).stream().map(Line::of).toList();
    }

    private List<Swim> swim(long seed, InterruptHandler interruption) {
        List<Swim> lines = new ArrayList<>();
        try (Progress progress = output.progress("swim", quick ? 1 : 3)) {
            for (int[] size : DetectionTables.swimSizes(quick)) {
                SwimStudy.run(size[0], size[1], seed, interruption.cancelled()::get)
                        .forEach(figure -> lines.add(Swim.of(figure)));
                progress.step();
            }
        }
        return lines;
    }

    private List<Lifeguard> lifeguard(long seed, InterruptHandler interruption) {
        List<LifeguardSweep.Row> rows = new ArrayList<>(LifeguardSweep.published());
        for (LifeguardSweep.Variant variant : LifeguardSweep.Variant.values()) {
            if (interruption.cancelled().get()) break;
            try (Progress progress = output.progress("lifeguard", (long) cells * runs)) {
                rows.add(LifeguardSweep.run(
                        variant, cells, runs, seed, threads, progress::stepTo, interruption.cancelled()::get));
            }
        }
        return rows.stream().filter(row -> row.runs() > 0).map(Lifeguard::of).toList();
    }

    private static Page page(Result result) {
        Page page = new Page("The simulator beside published figures, seed " + result.seed());
        // One table for all would be wider than a screen.
        result.table().stream()
                .collect(Collectors.groupingBy(
                        line -> "Epidemics: " + line.spread() + ", " + line.clock() + " clock",
                        LinkedHashMap::new,
                        Collectors.toList()))
                .forEach((heading, lines) ->
                        page.records(heading, lines, "spread", "clock", "comparedWith", "note", "sd"));
        page.records("SWIM's failure detection", result.swim(), "sd");
        page.records("Lifeguard's sweep", result.lifeguard());
        // Each reason appears once.
        result.table().stream()
                .filter(line -> line.note() != null)
                .map(line -> "§" + line.section() + " " + line.figure() + " is compared with " + line.comparedWith()
                        + ", not with " + line.reference() + ": " + line.note())
                .distinct()
                .forEach(page::text);
        return page.text("Sections are those of docs/simulation/theory.md.")
                .outcome(
                        result.whole() && result.failed() == 0,
                        result.checks() - result.failed() + " of " + result.checks() + " figures within "
                                + Math.round(Verification.LIMIT) + " standard errors"
                                + (result.whole() ? "" : "; stopped early"));
    }

    private static String name(Spread spread) {
        return switch (spread) {
            case Spread.AntiEntropy() -> "anti-entropy";
            case Spread.Mongering(var rumor) -> rumor.word();
            case Spread.InfectAndDie() -> "infect-and-die";
            case Spread.Retransmit(int multiplier) -> "memberlist:" + multiplier;
            case Spread.Flooding(int degree) -> "regular:" + degree;
        };
    }
}
