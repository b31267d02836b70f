package dev.grapevine.sim.epidemic;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * A Monte Carlo experiment that runs one epidemic many times. Large clusters are parallelized within a run, small ones
 * across runs; the thread count never changes a result.
 */
public final class Experiment {
    /** The maximum number of runs. */
    public static final int MAX_RUNS = 10_000_000;

    /** Receives the progress, possibly from several threads at once. */
    public interface Progress {
        /** Ignores the progress. */
        Progress NONE = (run, round, informed) -> {};

        /**
         * Called when a large run finishes a round, and when any run ends.
         *
         * @param run the zero-based index of the run
         * @param round the round just finished, or -1 when the run has ended
         * @param informed the number of informed nodes
         */
        void update(int run, int round, long informed);
    }

    private final Epidemic epidemic;
    private final Dissemination dissemination;
    private final long seed;
    private final int threads;
    private final AtomicReferenceArray<@Nullable RunResult> results;
    private volatile long startedNanos = System.nanoTime();

    /**
     * Creates an experiment; {@link #run} executes it.
     *
     * @param runs 1 to 10⁷
     * @param seed determines the results
     * @param threads 1 to 1024
     * @throws IllegalArgumentException if an argument is out of range or the combination is not supported
     */
    public Experiment(Epidemic epidemic, Dissemination dissemination, int runs, long seed, int threads) {
        if (runs < 1 || runs > MAX_RUNS)
            throw new IllegalArgumentException("runs must be within 1 to 1e7, not " + runs);
        if (threads < 1 || threads > 1024)
            throw new IllegalArgumentException("threads must be within 1 to 1024, not " + threads);
        check(epidemic, dissemination);
        this.epidemic = epidemic;
        this.dissemination = dissemination;
        this.seed = seed;
        this.threads = threads;
        this.results = new AtomicReferenceArray<>(runs);
    }

    private static void check(Epidemic epidemic, Dissemination dissemination) {
        if (dissemination instanceof Dissemination.AntiEntropy) return;
        if (epidemic.clock() != Clock.SYNCHRONOUS)
            throw new IllegalArgumentException(
                    "only anti-entropy supports a " + epidemic.clock().label() + " clock");
        if (epidemic.nodes() > 100_000_000)
            throw new IllegalArgumentException("only anti-entropy supports more than 1e8 nodes: " + epidemic.nodes());
        boolean pushOnly = !(dissemination instanceof Dissemination.RumorMongering);
        if (pushOnly && epidemic.exchange() != Exchange.PUSH)
            throw new IllegalArgumentException("bounded forwarding and flooding support only push, not "
                    + epidemic.exchange().label());
        if (dissemination instanceof Dissemination.Flooding(int degree)) {
            if (degree >= epidemic.nodes() || ((long) degree * epidemic.nodes() & 1) != 0)
                throw new IllegalArgumentException(
                        "no regular graph has " + epidemic.nodes() + " nodes of degree " + degree);
            if (degree > 3 * (epidemic.nodes() - 1) / 4)
                throw new IllegalArgumentException(
                        "a degree of " + degree + " is too close to a full mesh of " + epidemic.nodes() + " nodes");
            if ((long) degree * epidemic.nodes() > 1_000_000_000)
                throw new IllegalArgumentException("nodes times degree must be at most 1e9");
            if (!epidemic.link().equals(LinkReliability.PERFECT))
                throw new IllegalArgumentException("flooding does not support loss");
        }
    }

    /** Returns the epidemic that is simulated. */
    public Epidemic epidemic() {
        return epidemic;
    }

    /** Returns the number of runs requested. */
    public int runs() {
        return results.length();
    }

    /** Returns the rule by which the update spreads. */
    public Dissemination dissemination() {
        return dissemination;
    }

    /**
     * Executes all runs.
     *
     * @throws CancelledException if this thread is interrupted
     */
    public Summary run(Progress progress) {
        startedNanos = System.nanoTime();
        boolean blocks = dissemination instanceof Dissemination.AntiEntropy
                && epidemic.clock() == Clock.SYNCHRONOUS
                && BlockRounds.supports(epidemic);
        try (WorkerPool workers = new WorkerPool(threads)) {
            if (blocks) {
                for (int run = 0; run < results.length(); run++) {
                    recordResult(run, BlockRounds.run(epidemic, seed, run, workers, progress), progress);
                }
            } else {
                workers.runAll(results.length(), (worker, run) -> recordResult(run, runOne(run), progress));
            }
        }
        return summary();
    }

    private void recordResult(int run, RunResult result, Progress progress) {
        results.set(run, result);
        progress.update(run, -1, result.informed()[result.informed().length - 1]);
    }

    private RunResult runOne(long run) {
        return switch (dissemination) {
            case Dissemination.AntiEntropy() ->
                switch (epidemic.clock()) {
                    case SYNCHRONOUS -> DirectRounds.run(epidemic, seed, run, null);
                    case POISSON -> PoissonRun.run(epidemic, seed, run, null);
                    case PERIODIC -> PeriodicRun.run(epidemic, ContactOrder.SEQUENTIAL, seed, run, null);
                };
            case Dissemination.RumorMongering(StopRule rumor) -> new RumorRun(epidemic, rumor, seed, run).run();
            case Dissemination.InfectAndDie() -> ForwardRun.run(epidemic, epidemic.fanout(), seed, run);
            case Dissemination.Retransmit rule -> ForwardRun.run(epidemic, rule.sends(epidemic.nodes()), seed, run);
            case Dissemination.Flooding(int degree) -> new FloodRun(epidemic, degree, seed, run).run();
        };
    }

    /** Summarizes the runs completed so far. Other threads may call this during {@link #run}. */
    public Summary summary() {
        List<RunResult> finished = new ArrayList<>();
        for (int run = 0; run < results.length(); run++) {
            RunResult result = results.get(run);
            if (result != null) finished.add(result);
        }
        return Summary.of(finished, epidemic.live(), (System.nanoTime() - startedNanos) / 1e9);
    }
}
