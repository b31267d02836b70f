package dev.grapevine.sim.epidemic;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Checks the epidemic engine against the reference values in {@link Theory}. */
public final class Verification {
    /** The maximum deviation from a reference value, in standard errors. */
    public static final double LIMIT = 4;

    /**
     * One comparison.
     *
     * @param reference the reference value
     * @param runs the number of simulated runs
     * @param measured the simulated mean and standard deviation
     * @param deviation the difference in combined standard errors, after allowing for the reference's rounding and, for
     *     Monte Carlo round counts, another 0.02
     */
    public record Check(Theory.Reference reference, int runs, Summary.Statistic measured, double deviation) {
        /** Returns whether the deviation is within {@link #LIMIT}. */
        public boolean passed() {
            return deviation <= LIMIT;
        }
    }

    /** Receives each check when it is done. */
    public interface Listener {
        /** Returns a check is done. */
        void checked(Check check, int done, int total);
    }

    /** How many checks to run. */
    public enum Extent {
        /** Small clusters and fewer runs: some seconds. */
        QUICK,
        /** All reference values: a few minutes. */
        FULL
    }

    private record Subject(Epidemic epidemic, Dissemination spread) {}

    private Verification() {}

    /**
     * Runs the checks.
     *
     * @throws CancelledException if this thread is interrupted
     */
    public static List<Check> run(Extent extent, long seed, int threads, Listener listener) {
        Map<Subject, List<Theory.Reference>> subjects = new LinkedHashMap<>();
        int total = 0;
        for (Theory.Reference reference : Theory.references()) {
            if (runs(reference.epidemic(), reference.spread(), extent) == 0) continue;
            total++;
            subjects.computeIfAbsent(
                            new Subject(reference.epidemic(), reference.spread()), subject -> new ArrayList<>())
                    .add(reference);
        }
        List<Check> checks = new ArrayList<>();
        for (Map.Entry<Subject, List<Theory.Reference>> entry : subjects.entrySet()) {
            Subject subject = entry.getKey();
            int runs = runs(subject.epidemic(), subject.spread(), extent);
            Summary summary = new Experiment(subject.epidemic(), subject.spread(), runs, seed, threads)
                    .run(Experiment.Progress.NONE);
            for (Theory.Reference reference : entry.getValue()) {
                Check check = check(reference, summary);
                checks.add(check);
                listener.checked(check, checks.size(), total);
            }
        }
        return checks;
    }

    /** Returns the number of runs, or 0 to skip the check. */
    private static int runs(Epidemic epidemic, Dissemination spread, Extent extent) {
        int nodes = epidemic.nodes();
        boolean slow = nodes >= 10_000_000 && (epidemic.fanout() > 1 || epidemic.clock() != Clock.SYNCHRONOUS);
        return switch (extent) {
            case QUICK -> nodes > 1000 ? 0 : spread instanceof Dissemination.AntiEntropy ? 400 : 300;
            case FULL -> {
                if (nodes <= 1000) yield 2000;
                if (nodes <= 10_000) yield 1000;
                if (nodes <= 100_000) yield spread instanceof Dissemination.Flooding ? 20 : 100;
                if (nodes <= 1_000_000) yield spread instanceof Dissemination.Flooding ? 5 : 50;
                yield slow ? 0 : 5;
            }
        };
    }

    static Check check(Theory.Reference reference, Summary summary) {
        Summary.Statistic measured = reference.metric().of(summary);
        double sd = Double.isNaN(reference.sd()) ? measured.sd() : Math.max(measured.sd(), reference.sd());
        if (reference.metric() == Theory.Metric.COMPLETE) {
            sd = Math.max(sd, Math.sqrt(reference.expected() * (1 - reference.expected())));
        }
        double variance = sd * sd / summary.runs();
        if (reference.runs() > 0) variance += sd * sd / reference.runs();
        double tolerance = reference.rounding();
        boolean rounds =
                reference.metric() == Theory.Metric.ROUNDS || reference.metric() == Theory.Metric.ROUNDS_TO_QUIET;
        if (reference.runs() > 0 && rounds) tolerance += 0.02;
        double excess = Math.abs(measured.mean() - reference.expected()) - tolerance;
        double deviation = excess <= 0 ? 0 : variance == 0 ? Double.POSITIVE_INFINITY : excess / Math.sqrt(variance);
        return new Check(reference, summary.runs(), measured, deviation);
    }
}
