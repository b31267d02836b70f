package dev.grapevine.bench.sweep;

import dev.grapevine.bench.harness.BenchCommand;
import dev.grapevine.bench.harness.ChildJvm;
import dev.grapevine.bench.harness.Numbers;
import dev.grapevine.bench.harness.Setup;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The command {@code bench/sweep}. */
@Command(
        description =
                "Doubles one parameter of a workload at a time, and plots operations per second. Exits with 1 if a doubling cuts them by more than "
                        + Curve.MAX_DROP + " times, or if a case fails.")
public final class SweepBench extends BenchCommand {
    private static final int JIT_WARM_UP_MILLIS = 3000;
    private static final int JVM_START_SECONDS = 30;

    /** The page faults of a growing heap would look like cliffs, and so would a JIT compiler that lags behind. */
    private static final List<String> JVM_OPTIONS = List.of("-Xms4g", "-Xmx4g", "-XX:+AlwaysPreTouch", "-Xbatch");

    /** What is stored in JSON. */
    record Results(Setup setup, double maxDrop, List<String> problems, List<Curve> curves) {}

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

    @Option(
            names = "--timeout",
            paramLabel = "SECONDS",
            description = "How much longer a case may take before it fails.")
    private int timeoutSeconds = 20;

    private @Nullable ChildJvm worker;
    /** The labels of the series whose code the worker has compiled. */
    private final Set<String> warm = new HashSet<>();

    private SweepBench(String[] args) {
        super("sweep", args);
    }

    public static void main(String[] args) {
        System.exit(new SweepBench(args).execute());
    }

    @Override
    public Integer call() throws IOException {
        List<Series> chosen = Series.all().stream()
                .filter(series -> parameters.contains(series.parameter())
                        && operations.contains(series.operation())
                        && dataDirectories.contains(series.hasDataDirectory()))
                .toList();
        require(
                !chosen.isEmpty(),
                "this choice of parameters, operations and data directory leaves nothing to measure");
        require(!publishes || chosen.equals(Series.all()), "--publish needs the whole sweep");
        require(measureMillis >= 1, "--measure-ms must be at least 1");
        require(timeoutSeconds >= 1, "--timeout must be at least 1");
        List<Curve> curves = new ArrayList<>();
        for (Series series : chosen) {
            System.err.printf("%d of %d: %s%n", curves.size() + 1, chosen.size(), series);
            curves.add(Curve.measure(series, value -> sample(series, value)));
        }
        stopWorker();
        List<String> problems =
                curves.stream().flatMap(curve -> curve.problems().stream()).toList();
        String text = problems.isEmpty()
                ? "No doubling cuts operations a second by more than " + Curve.MAX_DROP + " times."
                : String.join("\n", problems);
        report(new Results(setup(), Curve.MAX_DROP, problems, curves), text + "\n");
        for (Parameter parameter : parameters) {
            List<Curve> own = curves.stream()
                    .filter(curve -> curve.series().parameter() == parameter)
                    .toList();
            if (!own.isEmpty()) Plot.write(parameter, own, directory().resolve("sweep-" + parameter + ".png"));
        }
        return problems.isEmpty() ? 0 : 1;
    }

    private double sample(Series series, int value) throws IOException {
        long start = System.nanoTime();
        try {
            if (warm.add(series.label())) run(new Trial(series, series.parameter().usual, JIT_WARM_UP_MILLIS, 1));
            double perSecond = run(new Trial(series, value, measureMillis / 3, measureMillis));
            System.err.printf(
                    "  %8d %11s/s  took %.1f s%n", value, Numbers.format(perSecond), (System.nanoTime() - start) / 1e9);
            return Numbers.round(perSecond, 4);
        } catch (IOException e) {
            System.err.printf("  %8d failed: %s%n", value, e.getMessage());
            stopWorker();
            throw e;
        }
    }

    private double run(Trial trial) throws IOException {
        long seconds = (long) timeoutSeconds + Worker.MAX_JIT_SECONDS + (worker == null ? JVM_START_SECONDS : 0);
        if (worker == null)
            worker = startJvm("worker", JVM_OPTIONS, Worker.class, System.getProperty("java.io.tmpdir"));
        worker.send(Worker.JSON.writeValueAsString(trial));
        return worker.answer(
                Duration.ofSeconds(seconds).plusMillis(trial.warmUpMillis()).plusMillis(trial.measureMillis()));
    }

    private void stopWorker() {
        if (worker != null) worker.close();
        worker = null;
        warm.clear();
    }
}
