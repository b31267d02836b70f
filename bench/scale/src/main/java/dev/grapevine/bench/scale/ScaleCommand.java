package dev.grapevine.bench.scale;

import dev.grapevine.bench.scale.Workload.Part;
import dev.grapevine.cli.Main;
import dev.grapevine.cli.output.InterruptHandler;
import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.Progress;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.Spec;

/** {@code bench/run scale}: measures one fleet workload at several cluster sizes. */
@Command(
        name = "bench/run scale",
        description = {
            "Run services, a ring, a topic and a map at several cluster sizes, and check that the load per member stays"
                    + " flat and that convergence grows with log N.",
            "The default sizes take about two hours, and 3,000 members need 8 GiB of heap. Ctrl-C prints the results so far."
        },
        mixinStandardHelpOptions = true,
        exitCodeList = {
            "0:no target was missed",
            "1:a target was missed, or the run is incomplete",
            "2:usage error",
            "130:interrupted"
        },
        footer = {
            "  # A first look",
            "  bench/run scale --members 100,300 --without partition",
            "  # All sizes, with tables and plots",
            "  bench/run scale --out tables --report scale.html",
            "  # The load of single features",
            "  bench/run scale --features quorum-ring,locks --members 100,400",
            "  # Your own fleet",
            "  bench/run scale --members 500 --health-changes 600 --without ring,map"
        })
public final class ScaleCommand implements Callable<Integer> {
    private static final int MIN_MEMBERS = 2 * Workload.PUBLISHERS;
    private static final int MAX_MEMBERS = 60_000;
    private static final int MAX_RATE = 60_000;
    private static final long MAX_SECONDS = 3_600;

    @Spec
    private @Nullable CommandSpec spec;

    @Option(
            names = "--members",
            paramLabel = "N",
            split = ",",
            defaultValue = "100,300,1000,3000,10000",
            description = "The cluster sizes, from 20 (default: ${DEFAULT-VALUE}).")
    private List<Integer> members = new ArrayList<>();

    @Option(
            names = "--partial-view-from",
            paramLabel = "N",
            description = "From this size on, run only membership and the topic, with a partial view"
                    + " (default: ${DEFAULT-VALUE}).")
    private int partialViewFrom = 10_000;

    @Option(
            names = "--without",
            paramLabel = "PART",
            split = ",",
            description = "Leave out features (services, ring, topic, map) or faults (restart, partition).")
    private List<Part> without = new ArrayList<>();

    @Option(
            names = "--features",
            paramLabel = "FEATURE",
            split = ",",
            arity = "0..1",
            description =
                    "Instead, measure the steady load of each feature by itself, with a full view and by default up to 3,000"
                            + " members. Without a value, all of: ${COMPLETION-CANDIDATES}.")
    private @Nullable Set<Feature> features;

    @Option(
            names = "--restarts",
            paramLabel = "N",
            description = "Restarts per minute in the whole cluster (default: ${DEFAULT-VALUE}).")
    private int restarts = 6;

    @Option(
            names = "--health-changes",
            paramLabel = "N",
            description = "Health changes per minute (default: ${DEFAULT-VALUE}).")
    private int healthChanges = 60;

    @Option(
            names = "--map-writes",
            paramLabel = "N",
            description = "Map writes per minute (default: ${DEFAULT-VALUE}).")
    private int mapWrites = 60;

    @Option(
            names = "--messages",
            paramLabel = "N",
            description = "Topic messages per minute (default: ${DEFAULT-VALUE}).")
    private int messages = 120;

    @Option(names = "--duration", paramLabel = "TIME", description = "Virtual time under steady load (default: 1m).")
    private Duration duration = Duration.ofMinutes(1);

    @Option(
            names = "--partition",
            paramLabel = "TIME",
            description = "Virtual time that the partition lasts (default: 10m).")
    private Duration partition = Duration.ofMinutes(10);

    @Option(
            names = "--out",
            paramLabel = "DIR",
            description = "Write the tables (README.md), plots (PNG) and results.json there, after each size.")
    private @Nullable Path out;

    @Option(names = "--results", paramLabel = "DIR", description = "Keep results.json there, and not in --out.")
    private @Nullable Path resultsDirectory;

    @Option(
            names = "--append",
            description = "Keep the other sizes that --out already has, so that sizes can be run one by one.")
    private boolean append;

    @Mixin
    private Output.Seeded output = new Output.Seeded();

    private final Map<Integer, Measurement> results = new ConcurrentSkipListMap<>();
    private final List<FeatureLoad> featureLoads = new CopyOnWriteArrayList<>();
    private final Map<Integer, String> problems = new ConcurrentSkipListMap<>();

    /** Runs the command line and exits the process with its exit code. */
    public static void main(String[] args) {
        Main.runAndExit(new ScaleCommand(), args);
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        Workload workload = workload();
        for (int size : members) output.checkRange("--members", size, MIN_MEMBERS, MAX_MEMBERS);
        output.checkRange("--partial-view-from", partialViewFrom, 0, Integer.MAX_VALUE);
        output.checkDirectory("--out", out);
        output.checkDirectory("--results", resultsDirectory);
        if (resultsDirectory != null && out == null) throw output.usageError("--results needs --out");
        if (out != null && ScaleReport.wouldOverwrite(out))
            throw output.usageError("--out: " + out + " has a README.md of its own: choose another directory");
        if (append && out == null) throw output.usageError("--append needs --out");
        try {
            report(workload);
        } catch (IllegalArgumentException e) {
            throw output.usageError("--append: " + e.getMessage());
        }
        System.setProperty("java.awt.headless", "true");
        try (InterruptHandler interrupts = new InterruptHandler()) {
            Set<Integer> sizes = new TreeSet<>(members);
            if (features != null && !parsed().hasMatchedOption("--members"))
                sizes.removeIf(size -> size >= partialViewFrom);
            try (Progress progress = output.progress("scale", sizes.size()).withLogLines()) {
                for (int size : sizes) {
                    if (!interrupts.run(() -> measure(size, workload, progress))) {
                        problems.put(size, "Interrupted at " + Numbers.count(size, "member") + ".");
                        break;
                    }
                    progress.step();
                    if (out != null) report(workload).write(out, stored(out));
                }
            }
            ScaleReport report = report(workload);
            if (out != null && interrupts.cancelled().get()) report.write(out, stored(out));
            return output.show(report, report.page(), report.succeeded());
        }
    }

    private Path stored(Path pages) {
        return Objects.requireNonNullElse(resultsDirectory, pages);
    }

    private Workload workload() {
        output.checkRange("--restarts", restarts, 0, MAX_RATE);
        output.checkRange("--health-changes", healthChanges, 0, MAX_RATE);
        output.checkRange("--map-writes", mapWrites, 0, MAX_RATE);
        output.checkRange("--messages", messages, 0, MAX_RATE);
        for (String option : List.of("--without", "--partition", "--partial-view-from"))
            if (features != null && parsed().hasMatchedOption(option))
                throw output.usageError(option + " does not apply to --features: leave one of them out");
        Set<Part> parts = EnumSet.allOf(Part.class);
        without.forEach(parts::remove);
        return new Workload(
                parts,
                false,
                restarts,
                healthChanges,
                mapWrites,
                messages,
                seconds("--duration", duration),
                seconds("--partition", partition));
    }

    private long seconds(String option, Duration time) {
        if (time.getNano() != 0 || time.isZero() || time.toSeconds() > MAX_SECONDS)
            throw output.usageError(option + " must be whole seconds, from 1s to 1h");
        return time.toSeconds();
    }

    /** Runs one size. If it fails, the other sizes and its own finished phases still count. */
    private void measure(int size, Workload workload, Progress progress) {
        String label = Numbers.count(size, "member");
        progress.note(label + ": starting");
        Consumer<String> phases = phase -> progress.note(label + ": " + phase);
        if (features == null) {
            attempt(size, () -> simulate(size, workload, phases));
            return;
        }
        Set<Feature> chosen = features.isEmpty() ? EnumSet.allOf(Feature.class) : EnumSet.copyOf(features);
        for (Feature.Base base : Feature.Base.values()) {
            List<Feature> turns =
                    chosen.stream().filter(feature -> feature.base == base).toList();
            if (!turns.isEmpty()) attempt(size, () -> simulate(size, base.at(workload), turns, phases));
        }
    }

    private void attempt(int size, Runnable simulation) {
        String label = Numbers.count(size, "member");
        try {
            simulation.run();
        } catch (RuntimeException | AssertionError | OutOfMemoryError e) {
            String problem = isOutOfMemory(e)
                    ? label + " need more than "
                            + Numbers.format(Runtime.getRuntime().maxMemory() >> 20)
                            + " MiB of heap: set BENCH_HEAP, or choose fewer --members."
                    : "The simulation of " + label + " failed: " + e;
            problems.merge(size, problem, (earlier, later) -> earlier + " " + later);
            output.printError(problem);
        }
    }

    private void simulate(int size, Workload workload, Consumer<String> progress) {
        boolean hasPartialView = size >= partialViewFrom;
        try (Fleet fleet = new Fleet(
                size, hasPartialView, hasPartialView ? workload.forPartialView() : workload, output.seed(1))) {
            new FleetRun(fleet, progress).run(measurement -> results.put(size, measurement));
        }
    }

    private void simulate(int size, Workload workload, List<Feature> turns, Consumer<String> progress) {
        try (Fleet fleet = new Fleet(size, false, workload, output.seed(1))) {
            new FleetRun(fleet, progress).run(turns, featureLoads::add);
        }
    }

    private ParseResult parsed() {
        return Objects.requireNonNull(spec).commandLine().getParseResult();
    }

    private static boolean isOutOfMemory(@Nullable Throwable failure) {
        return failure != null && (failure instanceof OutOfMemoryError || isOutOfMemory(failure.getCause()));
    }

    private ScaleReport report(Workload workload) {
        List<String> arguments = parsed().originalArgs();
        List<Measurement> sizes = List.copyOf(results.values());
        ScaleReport report = new ScaleReport(
                "bench/run scale " + String.join(" ", arguments),
                output.seed(1),
                workload,
                new TreeMap<>(problems),
                sizes,
                List.copyOf(featureLoads));
        return append && out != null ? report.withEarlier(stored(out)) : report;
    }
}
