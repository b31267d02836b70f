package dev.grapevine.cli.sim;

import dev.grapevine.cli.output.InterruptHandler;
import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.Progress;
import dev.grapevine.cli.sweep.Engine;
import dev.grapevine.cli.sweep.Point;
import dev.grapevine.cli.sweep.Sweep;
import dev.grapevine.cli.sweep.Table;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code grapevine sim sweep}: runs a scenario with many settings, and says which are best. */
@Command(
        name = "sweep",
        description = {
            "Run a scenario with every combination of some settings, and find the best ones.",
            "Stop it with Ctrl-C; the same command goes on from there."
        },
        mixinStandardHelpOptions = true,
        footer = {
            "  # What the probe interval and the suspicion time of the lan profile buy and cost",
            "  grapevine sim sweep lan --report lan.html",
            "  # Your own, as docs/sweeps.md explains",
            "  grapevine sim sweep my.conf"
        })
public final class SweepCommand implements Callable<Integer> {
    private static final String SUFFIX = ".csv";

    @Parameters(
            paramLabel = "FILE",
            description = "What to vary (HOCON), or a sweep of the library: lan, local, wan, profiles.")
    private String source = "";

    @Option(
            names = "--table",
            paramLabel = "CSV",
            description = "Where the results go, a line for each run (default: FILE with the ending .csv).")
    private @Nullable Path table;

    @Option(
            names = "--at-most",
            paramLabel = "N",
            description = "Refuse a sweep with more runs (default: ${DEFAULT-VALUE}).")
    private int most = 10_000;

    @Mixin
    private EngineOptions engines = new EngineOptions();

    @Mixin
    private Output output = new Output();

    /** The JSON document. */
    record Result(
            String table,
            long runs,
            long done,
            boolean whole,
            double seconds,
            List<String> advice,
            List<Shown> points) {}

    /** A point in it. Values that were not reached are null. */
    record Shown(
            Map<String, String> settings, int runs, Map<String, Range> values, boolean best, Map<Long, String> broken) {
        record Range(
                @Nullable Double least,
                @Nullable Double mean,
                @Nullable Double most) {}

        static Shown of(Point point, boolean best) {
            Map<String, Range> values = new TreeMap<>();
            point.values()
                    .forEach((name, all) ->
                            values.put(name, new Range(finite(all.least()), finite(all.mean()), finite(all.most()))));
            return new Shown(point.settings(), point.runs(), values, best, point.broken());
        }

        private static @Nullable Double finite(double value) {
            return Double.isFinite(value) ? value : null;
        }
    }

    @Override
    public Integer call() throws IOException {
        Sweep sweep = output.validated(() -> Sweep.read(source));
        Path file = table != null ? table : Path.of(source.replaceFirst("\\.conf$", "") + SUFFIX);
        double expected = output.validated(sweep::seconds);
        if (sweep.size() > most)
            throw output.usageError("%s has %s, which would take about %s: vary less, or allow it with --at-most %d"
                    .formatted(source, Numbers.count(sweep.size(), "run"), engines.time(expected), sweep.size()));
        output.validated(() -> {
            sweep.check();
            return true;
        });
        Table results = open(sweep, file);
        List<Long> missing = results.missing();
        long began = System.nanoTime();
        try (InterruptHandler interruption = new InterruptHandler()) {
            double left = missing.stream()
                    .mapToDouble(run -> sweep.run(run).seconds())
                    .sum();
            if (!missing.isEmpty())
                output.printError("%s of %s to do, about %s"
                        .formatted(
                                Numbers.format(missing.size()),
                                Numbers.count(sweep.size(), "run"),
                                engines.time(left)));
            try (Engine engine = engines.open(output);
                    Progress progress = output.progress("sweep", Math.round(left * 1000))) {
                double[] done = {0, 0};
                results.fill(engine, interruption.cancelled()::get, seconds -> {
                    progress.note(Math.round(++done[0]) + " of " + missing.size() + " runs");
                    progress.stepTo(Math.round((done[1] += seconds) * 1000));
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
                    (System.nanoTime() - began) / 1e9,
                    page.advice(),
                    points.stream()
                            .map(point -> Shown.of(point, page.frontier().contains(point)))
                            .toList());
            return output.show(result, page.page(result), remaining == 0);
        }
    }

    private Table open(Sweep sweep, Path file) throws IOException {
        output.checkFile("--table", file);
        try {
            return new Table(sweep, file);
        } catch (IllegalArgumentException other) {
            throw output.usageError(other.getMessage());
        }
    }
}
