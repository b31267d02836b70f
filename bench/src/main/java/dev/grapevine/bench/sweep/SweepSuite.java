package dev.grapevine.bench.sweep;

import dev.grapevine.bench.harness.Suite;
import dev.grapevine.bench.library.Library;
import dev.grapevine.bench.results.Numbers;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code bench/run sweep}. One warm JVM runs all trials, until one fails. */
@Command(
        name = "sweep",
        description = {
            "Double one parameter of a workload at a time, and plot operations per second.",
            "Fails if a doubling cuts them by more than " + Curve.MAX_DROP + " times, or if a case fails."
        },
        footer = {"  bench/run sweep", "  bench/run sweep size keys --operations put --data-directory false"})
public final class SweepSuite extends Suite {
    private static final int JIT_WARM_UP_MILLIS = 3000;
    private static final int TIMEOUT_SECONDS = 20; // beyond the time that a case should take
    private static final int JVM_START_SECONDS = 30;

    /** The page faults of a growing heap would look like cliffs, and so would a JIT compiler that lags behind. */
    private static final List<String> JVM_OPTIONS = List.of("-Xms4g", "-Xmx4g", "-XX:+AlwaysPreTouch", "-Xbatch");

    @Parameters(paramLabel = "PARAMETER", description = "What to double.")
    private List<Parameter> parameters = List.of(Parameter.values());

    @Option(names = "--operations", split = ",", paramLabel = "NAME", description = "What to measure.")
    private List<Operation> operations = List.of(Operation.values());

    @Option(
            names = "--data-directory",
            split = ",",
            arity = "1",
            paramLabel = "true|false",
            description = "Whether members have one. It is in TMPDIR.")
    private List<Boolean> dataDirectories = List.of(false, true);

    @Option(
            names = "--measure-ms",
            paramLabel = "MILLIS",
            description = "How long to measure each case, after a warm-up of a third of that.")
    private int measureMillis = 300;

    /** The labels of the series whose code the JVM has compiled. */
    private final Set<String> warm = new HashSet<>();

    private List<Series> chosen() {
        return Series.all().stream()
                .filter(series -> parameters.contains(series.parameter())
                        && operations.contains(series.operation())
                        && dataDirectories.contains(series.hasDataDirectory()))
                .toList();
    }

    @Override
    protected void validate() {
        require(
                !chosen().isEmpty(),
                "this choice of parameters, operations and data directory leaves nothing to measure");
        require(!publishes() || chosen().equals(Series.all()), "--publish needs the whole sweep");
        requireAtLeast("--measure-ms", measureMillis, 1);
    }

    @Override
    protected boolean run() throws IOException {
        List<Curve> curves = new ArrayList<>();
        for (Series series : chosen()) {
            System.err.printf("%d of %d: %s%n", curves.size() + 1, chosen().size(), series);
            curves.add(Curve.measure(series, value -> sample(series, value)));
        }
        stopSharedJvm();
        List<String> problems =
                curves.stream().flatMap(curve -> curve.problems().stream()).toList();
        SweepResults results = new SweepResults(setup(), Curve.MAX_DROP, problems, curves);
        file().write(results);
        results.writeCharts(charts());
        print(results.text());
        return problems.isEmpty();
    }

    private double sample(Series series, int value) throws IOException {
        long start = System.nanoTime();
        try {
            if (!warm.contains(series.label())) run(new Trial(series, series.parameter().usual, JIT_WARM_UP_MILLIS, 1));
            warm.add(series.label());
            double perSecond = run(new Trial(series, value, measureMillis / 3, measureMillis));
            System.err.printf(
                    "  %8d %11s/s  took %.1f s%n", value, Numbers.format(perSecond), (System.nanoTime() - start) / 1e9);
            return Numbers.round(perSecond, 4);
        } catch (IOException e) {
            System.err.printf("  %8d failed: %s%n", value, e.getMessage());
            stopSharedJvm();
            warm.clear();
            throw e;
        }
    }

    private double run(Trial trial) throws IOException {
        int seconds = TIMEOUT_SECONDS + Trial.MAX_JIT_SECONDS + (warm.isEmpty() ? JVM_START_SECONDS : 0);
        Duration timeout =
                Duration.ofSeconds(seconds).plusMillis(trial.warmUpMillis()).plusMillis(trial.measureMillis());
        return sharedJvm(List.of(Library.GRAPEVINE), JVM_OPTIONS).ask(trial, timeout);
    }
}
