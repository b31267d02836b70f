package dev.grapevine.cli.sim;

import dev.grapevine.cli.output.InterruptHandler;
import dev.grapevine.cli.output.Logging;
import dev.grapevine.cli.output.Page;
import dev.grapevine.cli.output.Progress;
import dev.grapevine.cli.output.ReportingCommand;
import dev.grapevine.testkit.check.Checker;
import dev.grapevine.testkit.check.Report;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code grapevine sim check}: runs the {@link Checker}. */
@Command(
        name = "check",
        description = "Search simulated clusters under random faults for a broken guarantee, and shrink what is found.",
        footer = {
            "  # A hundred histories; then ten minutes of other ones",
            "  grapevine sim check",
            "  grapevine sim check --seed 500000 --duration 10m --report check.html",
            "  # Locks and jobs, in partitions only",
            "  grapevine sim check --only locks,jobs,partition",
            "  # A year of rollouts, crashes and zone outages on Kubernetes",
            "  grapevine sim check --only pod-life --nodes 3 --faults 200 --seeds 1",
            "  # What a failure looks like, in an application that has a bug",
            "  grapevine sim check --only tickets",
            "  # One history again, with all its events",
            "  grapevine sim check --replay 'seed=7 members=2 locks arbiter crash(20,30,1)' --list"
        })
public final class CheckCommand extends ReportingCommand {
    private static final int DEFAULT_SEEDS = 100;

    @Option(names = "--seed", paramLabel = "N", description = "The first seed (default: ${DEFAULT-VALUE}).")
    private long firstSeed = 1;

    @Option(
            names = "--seeds",
            paramLabel = "N",
            description = "Number of histories (default: 100, or all that fit into --duration).")
    private @Nullable Long seeds;

    @Option(names = "--duration", paramLabel = "DURATION", description = "Stop searching after so much real time.")
    private @Nullable Duration duration;

    @Option(
            names = "--nodes",
            paramLabel = "N",
            description = "Initial number of nodes, 1 to 30 (default: by the seed).")
    private @Nullable Integer nodes;

    @Option(
            names = "--faults",
            paramLabel = "N",
            description = "Faults in each history (default: 1 to 9, by the seed).")
    private @Nullable Integer faults;

    @Option(
            names = "--only",
            paramLabel = "PART",
            split = ",",
            description = "Use these workloads, options or faults, and no others of their sort; see --parts.")
    private List<String> only = new ArrayList<>();

    @Option(
            names = "--without",
            paramLabel = "PART",
            split = ",",
            description = "Never use these workloads, options or faults.")
    private List<String> without = new ArrayList<>();

    @Option(names = "--parts", description = "Print the names of all workloads, options and faults.")
    private boolean listsParts;

    @Option(names = "--find", paramLabel = "NAME", description = "Search for this known fault, and show it.")
    private @Nullable String knownFault;

    @Option(names = "--keep-going", description = "Go on after a failure, and report the first of each invariant.")
    private boolean keepsGoing;

    @Option(names = "--no-shrink", description = "Report failures as they were found.")
    private boolean skipsShrinking;

    @Option(names = "--replay", paramLabel = "PLAN", description = "Run the one history that a report has printed.")
    private @Nullable String plan;

    @Option(names = "--list", description = "With --replay, print every event, one line each.")
    private boolean listsEvents;

    @Option(names = "--threads", paramLabel = "N", description = "Threads; results are unaffected (default: all CPUs).")
    private int threads = Runtime.getRuntime().availableProcessors();

    /** The {@code --json} document. */
    record Result(boolean passed, boolean finished, Report report) {}

    @Override
    public Integer call() throws IOException {
        CheckCommand.class.getClassLoader().setPackageAssertionStatus("dev.grapevine", true); // the costly ones too
        Checker checker = new Checker().workload(CacheWorkload.NAME, CacheWorkload::new);
        if (only.contains(TicketWorkload.NAME)
                || plan != null && List.of(plan.split("\\s+")).contains(TicketWorkload.NAME))
            checker.workload(TicketWorkload.NAME, TicketWorkload::new).invariant(TicketWorkload.SOLD_ONCE);
        if (listsParts) {
            Page page = new Page("The parts of a history");
            checker.parts().forEach((sort, names) -> page.text(sort + ": " + String.join(", ", names)));
            page.text("docs/reference/checker-parts.md says what each of them is.");
            return output.show(checker.parts(), page, true);
        }
        if (listsEvents && plan == null)
            throw output.usageError("--list needs --replay, since a search has too many events");
        boolean shapesSearch =
                Stream.of(seeds, duration, nodes, faults, knownFault).anyMatch(Objects::nonNull)
                        || !only.isEmpty()
                        || !without.isEmpty();
        if (plan != null && shapesSearch)
            throw output.usageError("--replay takes no options of a search: edit the plan instead");
        Runnable restoreLog = Logging.silence();
        try (InterruptHandler interrupts = new InterruptHandler()) {
            checker.cancelWhen(interrupts.cancelled()::get);
            String replayed = plan;
            Report report = replayed == null ? search(checker) : replay(checker, replayed);
            boolean isFinished = !interrupts.cancelled().get();
            Page page =
                    replayed == null ? CheckPage.ofSearch(report, isFinished) : CheckPage.ofReplay(report, isFinished);
            if (knownFault != null && report.failures().isEmpty())
                page.text(knownFault + " has not shown yet: search for longer, or narrow the search with --only.");
            boolean passed = report.passed() && isFinished;
            return output.show(new Result(passed, isFinished, report), page, passed);
        } finally {
            restoreLog.run();
        }
    }

    private Report replay(Checker checker, String text) {
        checker.invariant(CacheWorkload.FRESH);
        return output.validated(() ->
                listsEvents ? checker.replay(text, line -> output.printLine(line.toString())) : checker.replay(text));
    }

    private Report search(Checker checker) {
        output.checkRange("--seed", firstSeed, 1, 1e17);
        output.checkRange("--threads", threads, 1, 1_024);
        if (seeds != null) output.checkRange("--seeds", seeds, 1, 1e12);
        if (nodes != null) output.checkRange("--nodes", nodes, 1, 30);
        if (faults != null) output.checkRange("--faults", faults, 1, 100_000);
        output.validated(() -> configure(checker));
        long startNanos = System.nanoTime();
        Duration limit = duration;
        long total = limit == null ? Objects.requireNonNullElse(seeds, (long) DEFAULT_SEEDS) : limit.toSeconds();
        try (Progress progress = output.progress(limit == null ? "histories" : "seconds", total)) {
            checker.listener(new Checker.Listener() {
                @Override
                public void onHistory(long histories) {
                    progress.stepTo(
                            limit == null
                                    ? histories
                                    : Math.min(total, (System.nanoTime() - startNanos) / 1_000_000_000));
                    if (limit != null) progress.note(histories + " histories");
                }

                @Override
                public void onFailure(String invariant, String found) {
                    if (keepsGoing) output.printError(invariant + " is violated by " + found);
                }

                @Override
                public void onShrinking(String invariant, String found) {
                    progress.note("shrinking");
                    output.printError(invariant + " is violated; shrinking " + found);
                }
            });
            return output.validated(checker::run);
        }
    }

    private Checker configure(Checker checker) {
        checker.firstSeed(firstSeed)
                .threads(threads)
                .only(only.toArray(String[]::new))
                .without(without.toArray(String[]::new));
        if (only.contains(CacheWorkload.NAME) || only.contains("pod-life")) checker.invariant(CacheWorkload.FRESH);
        else checker.without(CacheWorkload.NAME);
        if (seeds != null) checker.histories(seeds);
        if (duration != null) checker.time(duration);
        if (nodes != null) checker.members(nodes);
        if (faults != null) checker.faults(faults);
        if (knownFault != null) checker.find(knownFault);
        if (keepsGoing) checker.keepGoing();
        return skipsShrinking ? checker.withoutShrinking() : checker;
    }
}
