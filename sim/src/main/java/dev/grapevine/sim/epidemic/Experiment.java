package dev.grapevine.sim.epidemic;

import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Runs one epidemic many times. Large clusters use all threads for each run, small ones one thread per run. The results
 * are the same either way.
 */
public final class Experiment {
    /** The most runs of one experiment. */
    public static final int MAX_RUNS = 10_000_000;

    /** Receives the progress, possibly from several threads at once. */
    public interface Progress {
        /** Ignores the progress. */
        Progress NONE = (run, round, informed) -> {};

        /**
         * A large run finished a round, or any run ended.
         *
         * @param run      which, from zero
         * @param round    the round just finished, or -1 when the run ended
         * @param informed how many nodes know
         */
        void at(int run, int round, long informed);
    }

    private final Epidemic epidemic;
    private final Dissemination spread;
    private final long seed;
    private final int threads;
    private final AtomicReferenceArray<@Nullable RunResult> outcomes;
    private volatile long startedNanos = System.nanoTime();

    /**
     * Sets up the runs; {@link #run} does them.
     *
     * @param runs    1 to 10⁷
     * @param seed    same seed, same results
     * @param threads 1 to 1024; never changes a result
     * @throws IllegalArgumentException if a number is out of range or the parts do not fit together
     */
    public Experiment(Epidemic epidemic, Dissemination spread, int runs, long seed, int threads) {
        if (runs < 1 || runs > MAX_RUNS)
            throw new IllegalArgumentException("runs must be within 1 to 1e7, not " + runs);
        if (threads < 1 || threads > 1024)
            throw new IllegalArgumentException("threads must be within 1 to 1024, not " + threads);
        check(epidemic, spread);
        this.epidemic = epidemic;
        this.spread = spread;
        this.seed = seed;
        this.threads = threads;
        this.outcomes = new AtomicReferenceArray<>(runs);
    }

    private static void check(Epidemic epidemic, Dissemination spread) {
        if (spread instanceof Dissemination.AntiEntropy) return;
        if (epidemic.clock() != Clock.SYNCHRONOUS)
            throw new IllegalArgumentException(
                    "only plain epidemics run on a " + epidemic.clock().label() + " clock");
        if (epidemic.nodes() > 100_000_000)
            throw new IllegalArgumentException("only plain epidemics go beyond 1e8 nodes, not " + epidemic.nodes());
        boolean pushOnly = !(spread instanceof Dissemination.RumorMongering);
        if (pushOnly && epidemic.exchange() != Exchange.PUSH)
            throw new IllegalArgumentException("bounded forwarding and flooding push, they do not "
                    + epidemic.exchange().label());
        if (spread instanceof Dissemination.Flooding(int degree)) {
            if (degree >= epidemic.nodes() || ((long) degree * epidemic.nodes() & 1) != 0)
                throw new IllegalArgumentException("no graph has " + epidemic.nodes() + " nodes of degree " + degree);
            if (degree > 3 * (epidemic.nodes() - 1) / 4)
                throw new IllegalArgumentException(
                        "a degree of " + degree + " is too near to a full mesh of " + epidemic.nodes() + " nodes");
            if ((long) degree * epidemic.nodes() > 1_000_000_000)
                throw new IllegalArgumentException("nodes times degree must be at most 1e9");
            if (!epidemic.link().equals(LinkReliability.PERFECT))
                throw new IllegalArgumentException("flooding over an overlay is without loss");
        }
    }

    /** The epidemic that is simulated. */
    public Epidemic epidemic() {
        return epidemic;
    }

    /** The number of runs requested. */
    public int runs() {
        return outcomes.length();
    }

    /** The rule by which the update spreads. */
    public Dissemination spread() {
        return spread;
    }

    /**
     * Does all runs.
     *
     * @throws CancelledException if this thread is interrupted
     */
    public Summary run(Progress progress) {
        startedNanos = System.nanoTime();
        boolean blocks = spread instanceof Dissemination.AntiEntropy
                && epidemic.clock() == Clock.SYNCHRONOUS
                && BlockRounds.suits(epidemic);
        try (WorkerPool workers = new WorkerPool(threads)) {
            if (blocks) {
                for (int run = 0; run < outcomes.length(); run++) {
                    done(run, BlockRounds.run(epidemic, seed, run, workers, progress), progress);
                }
            } else {
                workers.runAll(outcomes.length(), (worker, run) -> done(run, one(run), progress));
            }
        }
        return summary();
    }

    private void done(int run, RunResult outcome, Progress progress) {
        outcomes.set(run, outcome);
        progress.at(run, -1, outcome.informed()[outcome.informed().length - 1]);
    }

    private RunResult one(long run) {
        return switch (spread) {
            case Dissemination.AntiEntropy() ->
                switch (epidemic.clock()) {
                    case SYNCHRONOUS -> DirectRounds.run(epidemic, seed, run);
                    case POISSON -> PoissonRun.run(epidemic, seed, run, null);
                    case PERIODIC -> PeriodicRun.run(epidemic, ContactOrder.SEQUENTIAL, seed, run, null);
                };
            case Dissemination.RumorMongering(StopRule rumor) -> RumorRun.run(epidemic, rumor, seed, run);
            case Dissemination.InfectAndDie() -> ForwardRun.run(epidemic, epidemic.fanout(), seed, run);
            case Dissemination.Retransmit rule -> ForwardRun.run(epidemic, rule.sends(epidemic.nodes()), seed, run);
            case Dissemination.Flooding(int degree) -> FloodRun.run(epidemic, degree, seed, run);
        };
    }

    /** The figures of the runs done so far. Other threads may call this during {@link #run}. */
    public Summary summary() {
        RunResult[] done = new RunResult[outcomes.length()];
        int count = 0;
        for (int run = 0; run < done.length; run++) {
            RunResult outcome = outcomes.get(run);
            if (outcome != null) done[count++] = outcome;
        }
        List<RunResult> finished = List.of(Objects.requireNonNull(Arrays.copyOf(done, count)));
        return Summary.of(finished, epidemic.live(), (System.nanoTime() - startedNanos) / 1e9);
    }
}
