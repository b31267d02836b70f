package dev.grapevine.cli.sim;

import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.Page;
import dev.grapevine.cli.output.Progress;
import dev.grapevine.testkit.podlife.PodLife;
import dev.grapevine.testkit.podlife.Report;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntConsumer;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code grapevine sim pod-life}: runs {@link PodLife} with one seed or many. */
@Command(
        name = PodLifeCommand.NAME,
        description = "Run a year of a service on Kubernetes, and check that it never needs an operator.",
        footer = {
            "  grapevine sim pod-life --seed 7 --report year.html",
            "  grapevine sim pod-life --replicas 3 --no-arbiter",
            "  grapevine sim pod-life --seeds 200 --json"
        })
public final class PodLifeCommand implements Callable<Integer> {
    static final String NAME = "pod-life";

    @Option(
            names = "--replicas",
            paramLabel = "N",
            description = "The usual number of pods (default: 1 to 30, by the seed).")
    private @Nullable Integer replicas;

    @Option(names = "--days", paramLabel = "N", description = "The length (default: ${DEFAULT-VALUE}).")
    private int days = 365;

    @Option(
            names = "--volumes",
            arity = "1",
            paramLabel = "true|false",
            description = "Whether pods have data directories (default: by the seed).")
    private @Nullable Boolean hasVolumes;

    @Option(names = "--no-arbiter", description = "See what stops a ring that has no arbiter.")
    private boolean hasNoArbiter;

    @Option(names = "--seeds", paramLabel = "N", description = "Run this many seeds on all cores, from --seed on.")
    private int seeds = 1;

    @Mixin
    private Output.Seeded output = new Output.Seeded();

    /** The {@code --json} document. */
    record Result(boolean passed, List<Report> runs) {}

    @Override
    public Integer call() throws IOException {
        output.checkRange("--seeds", seeds, 1, 100_000);
        output.checkRange("--days", days, 1, 36_500);
        if (replicas != null) output.checkRange("--replicas", replicas, 1, 200);
        long first = output.seed(1);
        List<Report> runs = runAll(first);
        Report shown = runs.stream().filter(run -> !run.passed()).findFirst().orElse(runs.getFirst());
        Page page = seeds == 1 ? PodLifePage.of(shown) : PodLifePage.of(runs);
        return output.show(
                new Result(shown.passed(), runs), page.reproduceWith(commandLine(shown.seed())), shown.passed());
    }

    private List<Report> runAll(long first) {
        Logger nodes = Logger.getLogger("dev.grapevine");
        Level before = nodes.getLevel();
        nodes.setLevel(Level.OFF); // the warnings of thousands of simulated pods
        AtomicLong daysDone = new AtomicLong();
        try (Progress progress = output.progress("days", (long) seeds * days);
                ExecutorService cores =
                        Executors.newFixedThreadPool(Runtime.getRuntime().availableProcessors())) {
            List<CompletableFuture<Report>> runs = LongStream.range(0, seeds)
                    .mapToObj(i -> CompletableFuture.supplyAsync(
                            () -> run(first + i, more -> progress.stepTo(daysDone.addAndGet(more))), cores))
                    .toList();
            return runs.stream().map(CompletableFuture::join).toList();
        } finally {
            nodes.setLevel(before);
        }
    }

    private Report run(long seed, IntConsumer onDays) {
        PodLife life = PodLife.of(seed)
                .days(days)
                .arbiter(!hasNoArbiter)
                .deploy(new PriceCache())
                .deploy(new CoordinationCheck());
        if (replicas != null) life.replicas(replicas);
        if (hasVolumes != null) life.volumes(hasVolumes);
        AtomicInteger last = new AtomicInteger();
        Report report = life.run(day -> onDays.accept(day - last.getAndSet(day)));
        onDays.accept(days - last.get());
        if (seeds > 1 && !report.passed()) output.printError(report.outcome()); // many seeds take long

        return report;
    }

    private String commandLine(long seed) {
        return "grapevine sim " + NAME + " --seed " + seed + " --days " + days
                + (replicas == null ? "" : " --replicas " + replicas)
                + (hasVolumes == null ? "" : " --volumes " + hasVolumes) + (hasNoArbiter ? " --no-arbiter" : "");
    }
}
