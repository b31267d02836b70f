package dev.grapevine.sim.epidemic;

import dev.grapevine.sim.Quantile;
import java.util.List;

/**
 * The combined results of an experiment's runs.
 *
 * @param runs               runs done
 * @param rounds             rounds, periods or hops until the last delivery
 * @param meanReception      t_ave: over the nodes reached, the source counting as zero; rounds or whole periods
 * @param payloadsPerNode    m: payloads sent per live node, without digests
 * @param payloadsPerDelivery payloads sent per node reached, with digests first, so that only nodes that lack them
 *     receive any
 * @param residue            share of live nodes never reached
 * @param complete           share of the runs that reached every live node
 * @param curve              mean share of informed live nodes, first at the start, then after each round or period
 * @param minCurve              the smallest such share among the runs, likewise at the start and after each round
 * @param maxCurve               the largest
 * @param roundsPerRun       of each run, ascending
 * @param contacts           calls made, in all runs
 * @param wallSeconds        time taken
 * @param hash               of every run's figures; equal for equal settings and seed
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
    /** Mean and spread of one figure over the runs. */
    public record Statistic(double mean, double sd) {}

    /** Value that a share {@code q} of the runs does not exceed, {@code 0 < q <= 1}. */
    public double quantile(double q) {
        if (runs == 0) return Double.NaN;
        return roundsPerRun[Quantile.index(runs, q)];
    }

    static Summary of(List<RunResult> outcomes, int live, double wallSeconds) {
        int length = 1;
        double contacts = 0;
        long hash = 0;
        for (RunResult outcome : outcomes) {
            length = Math.max(length, outcome.informed().length);
            contacts += outcome.contacts();
            hash = RandomStream.mix(hash + 0x9e3779b97f4a7c15L) ^ outcome.hash();
        }
        double[] curve = new double[length];
        double[] minCurve = new double[length];
        double[] maxCurve = new double[length];
        for (int i = 0; i < length; i++) {
            double sum = 0; // of whole numbers, so that a full share is exactly 1
            double fewest = live;
            for (RunResult outcome : outcomes) {
                long[] informed = outcome.informed();
                double now = informed[Math.min(i, informed.length - 1)];
                sum += now;
                fewest = Math.min(fewest, now);
                maxCurve[i] = Math.max(maxCurve[i], now / live);
            }
            curve[i] = sum / ((double) live * outcomes.size());
            minCurve[i] = fewest / live;
        }
        return new Summary(
                outcomes.size(),
                statistic(outcomes.stream().mapToDouble(RunResult::rounds).toArray()),
                statistic(
                        outcomes.stream().mapToDouble(RunResult::meanReception).toArray()),
                statistic(outcomes.stream()
                        .mapToDouble(o -> o.payloads() / (double) live)
                        .toArray()),
                statistic(outcomes.stream()
                        .mapToDouble(o -> o.checkedPayloads() / Math.max(1.0, (double) live - o.residue() - 1))
                        .toArray()),
                statistic(outcomes.stream()
                        .mapToDouble(o -> o.residue() / (double) live)
                        .toArray()),
                statistic(outcomes.stream()
                        .mapToDouble(o -> o.residue() == 0 ? 1 : 0)
                        .toArray()),
                curve,
                minCurve,
                maxCurve,
                outcomes.stream().mapToDouble(RunResult::rounds).sorted().toArray(),
                contacts,
                wallSeconds,
                hash);
    }

    private static Statistic statistic(double[] values) {
        double sum = 0;
        for (double value : values) sum += value;
        double mean = sum / values.length;
        double squares = 0;
        for (double value : values) squares += (value - mean) * (value - mean);
        return new Statistic(mean, values.length < 2 ? 0 : Math.sqrt(squares / (values.length - 1)));
    }
}
