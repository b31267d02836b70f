package dev.grapevine.sim.epidemic;

import dev.grapevine.sim.internal.Quantile;
import java.util.List;
import java.util.function.ToDoubleFunction;

/**
 * The aggregated results of an experiment.
 *
 * @param runs number of completed runs
 * @param rounds rounds, periods or hops until the last delivery
 * @param meanReception t_ave: mean delivery time over the nodes reached, with the source as zero; in rounds or periods
 * @param payloadsPerNode m: payloads sent per live node, without digests
 * @param payloadsPerDelivery payloads sent per node reached if digests are exchanged first, so that only uninformed
 *     nodes receive any
 * @param residue fraction of live nodes never reached
 * @param complete fraction of runs that reached every live node
 * @param curve mean informed fraction of live nodes, at the start and after each round or period
 * @param minCurve the minimum of that fraction across runs
 * @param maxCurve the maximum of that fraction across runs
 * @param roundsPerRun the rounds of each run, ascending
 * @param contacts total contacts in all runs
 * @param wallSeconds elapsed real time
 * @param hash of all results; equal for equal settings and seed
 */
public record Summary(
        int runs,
        Statistic rounds,
        Statistic meanReception,
        Statistic payloadsPerNode,
        Statistic payloadsPerDelivery,
        Statistic residue,
        Statistic complete,
        double[] curve,
        double[] minCurve,
        double[] maxCurve,
        double[] roundsPerRun,
        double contacts,
        double wallSeconds,
        long hash) {
    /** Mean and standard deviation of one metric across runs. */
    public record Statistic(double mean, double sd) {}

    /** Returns the {@code q}-quantile of the rounds per run, {@code 0 < q <= 1}. */
    public double quantile(double q) {
        if (runs == 0) return Double.NaN;
        return roundsPerRun[Quantile.index(runs, q)];
    }

    static Summary of(List<RunResult> results, int live, double wallSeconds) {
        int length = 1;
        double contacts = 0;
        long hash = 0;
        for (RunResult result : results) {
            length = Math.max(length, result.informed().length);
            contacts += result.contacts();
            hash = RandomStream.mix(hash + 0x9e3779b97f4a7c15L) ^ result.hash();
        }
        double[] curve = new double[length];
        double[] minCurve = new double[length];
        double[] maxCurve = new double[length];
        for (int i = 0; i < length; i++) {
            double sum = 0; // sums integers, so that full coverage is exactly 1
            double minInformed = live;
            for (RunResult result : results) {
                long[] informed = result.informed();
                double count = informed[Math.min(i, informed.length - 1)];
                sum += count;
                minInformed = Math.min(minInformed, count);
                maxCurve[i] = Math.max(maxCurve[i], count / live);
            }
            curve[i] = sum / ((double) live * results.size());
            minCurve[i] = minInformed / live;
        }
        return new Summary(
                results.size(),
                statistic(results, RunResult::rounds),
                statistic(results, RunResult::meanReception),
                statistic(results, result -> result.payloads() / (double) live),
                statistic(
                        results,
                        result -> result.checkedPayloads() / Math.max(1.0, (double) live - result.residue() - 1)),
                statistic(results, result -> result.residue() / (double) live),
                statistic(results, result -> result.residue() == 0 ? 1 : 0),
                curve,
                minCurve,
                maxCurve,
                results.stream().mapToDouble(RunResult::rounds).sorted().toArray(),
                contacts,
                wallSeconds,
                hash);
    }

    private static Statistic statistic(List<RunResult> results, ToDoubleFunction<RunResult> metric) {
        double[] values = results.stream().mapToDouble(metric).toArray();
        double sum = 0;
        for (double value : values) sum += value;
        double mean = sum / values.length;
        double squares = 0;
        for (double value : values) squares += (value - mean) * (value - mean);
        return new Statistic(mean, values.length < 2 ? 0 : Math.sqrt(squares / (values.length - 1)));
    }
}
