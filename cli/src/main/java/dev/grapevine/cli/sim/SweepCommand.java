package dev.grapevine.cli.sim;

import dev.grapevine.cli.output.InterruptHandler;
import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Progress;
import dev.grapevine.cli.output.ReportingCommand;
import dev.grapevine.cli.sweep.Engine;
import dev.grapevine.cli.sweep.Point;
import dev.grapevine.cli.sweep.ResultTable;
import dev.grapevine.cli.sweep.Sweep;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.DoubleAdder;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code grapevine sim sweep}: runs a parameter sweep and recommends settings. */
@Command(
        name = "sweep",
        description = {
            "Run a scenario with every combination of some settings, and find the best ones.",
            "Stop it with Ctrl-C; run the same command to resume."
        },
        footer = {
            "  # Trade-offs of the lan profile's probe interval and suspicion timeout",
            "  grapevine sim sweep lan --report lan.html",
            "  # Your own sweep; see docs/how-to/sweeps.md",
            "  grapevine sim sweep my.conf"
        })
public final class SweepCommand extends ReportingCommand {
    private static final String SUFFIX = ".csv";

    @Parameters(
            paramLabel = "FILE",
            description = "A sweep file (HOCON), or a built-in sweep: lan, local, wan, profiles.")
    private String source = "";

    @Option(
            names = "--table",
            paramLabel = "CSV",
            description = "The result file, one row per run (default: FILE with the extension .csv).")
    private @Nullable Path table;

    @Option(
            names = "--max-runs",
            paramLabel = "N",
            description = "Reject a sweep with more runs (default: ${DEFAULT-VALUE}).")
    private int maxRuns = 10_000;

    @Mixin
    private EngineOptions engineOptions = new EngineOptions();

    /** The {@code --json} document. */
    record Result(
            String table,
            long runs,
            long completedRuns,
            boolean finished,
            double seconds,
            List<String> advice,
            List<PointResult> points) {}

    /** One point of the document. A metric is null if its event never occurred, and absent if it was not measured. */
    record PointResult(
            Map<String, String> settings,
            int runs,
            Map<String, Range> values,
            boolean paretoOptimal,
            Map<Long, String> failures) {
        record Range(
                @Nullable Double min,
                @Nullable Double mean,
                @Nullable Double max) {}

        static PointResult of(Point point, boolean paretoOptimal) {
            Map<String, Range> values = new TreeMap<>();
            point.values().forEach((name, stats) -> {
                if (stats.isMeasured())
                    values.put(name, new Range(finite(stats.min()), finite(stats.mean()), finite(stats.max())));
            });
            return new PointResult(point.settings(), point.runs(), values, paretoOptimal, point.failures());
        }

        private static @Nullable Double finite(double value) {
            return Double.isFinite(value) ? value : null;
        }
    }

    @Override
    public Integer call() throws IOException {
        Sweep sweep = output.validated(() -> Sweep.read(source));
        Path file = table != null ? table : Path.of(source.replaceFirst("\\.conf$", "") + SUFFIX);
        double estimatedSeconds = output.validated(sweep::estimatedSeconds);
        if (sweep.size() > maxRuns)
            throw output.usageError(
                    "%s has %s, which would take about %s: vary fewer values, or allow it with --max-runs %d"
                            .formatted(
                                    source,
                                    Numbers.count(sweep.size(), "run"),
                                    engineOptions.describeDuration(estimatedSeconds),
                                    sweep.size()));
        output.validated(() -> {
            sweep.validate();
            return true;
        });
        output.checkFile("--table", file);
        ResultTable results = output.validated(() -> new ResultTable(sweep, file));
        List<Long> missing = results.missing();
        long startNanos = System.nanoTime();
        try (InterruptHandler interrupts = new InterruptHandler()) {
            double remainingSeconds = missing.stream()
                    .mapToDouble(run -> sweep.run(run).estimatedSeconds())
                    .sum();
            if (!missing.isEmpty())
                output.printError("%s of %s remaining, about %s"
                        .formatted(
                                Numbers.format(missing.size()),
                                Numbers.count(sweep.size(), "run"),
                                engineOptions.describeDuration(remainingSeconds)));
            try (Engine engine = engineOptions.open(output);
                    Progress progress = output.progress("sweep", Math.round(remainingSeconds * 1000))) {
                AtomicInteger finishedRuns = new AtomicInteger();
                DoubleAdder finishedSeconds = new DoubleAdder();
                results.fill(engine, interrupts.cancelled()::get, seconds -> {
                    progress.note(finishedRuns.incrementAndGet() + " of " + missing.size() + " runs");
                    finishedSeconds.add(seconds);
                    progress.stepTo(Math.round(finishedSeconds.sum() * 1000));
                });
            }
            List<Point> points = results.points();
            SweepPage page = new SweepPage(sweep, points);
            int remaining = results.missing().size();
            Result result = new Result(
                    file.toString(),
                    sweep.size(),
                    sweep.size() - remaining,
                    remaining == 0,
                    (System.nanoTime() - startNanos) / 1e9,
                    page.advice(),
                    points.stream()
                            .map(point -> PointResult.of(point, page.frontier().contains(point)))
                            .toList());
            return output.show(result, page.page(result), remaining == 0);
        }
    }
}
