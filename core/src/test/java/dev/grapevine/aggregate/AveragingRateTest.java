package dev.grapevine.aggregate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.grapevine.core.AggregateResult;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares the convergence rate of gossip averaging with published rates. */
class AveragingRateTest {
    private static final long CYCLE = Aggregator.CYCLE_NANOS;
    private static final double[] ACCURACIES = {1e-2, 1e-3, 1e-6};

    private record Rates(double varianceFactor, double[] cycles) {}

    private static Rates pushPull(int nodes, int seeds, double loss, long latencyNanos) {
        double logFactor = 0;
        double[] cycles = new double[ACCURACIES.length];
        for (int seed = 0; seed < seeds; seed++) {
            AggregateCluster cluster = new AggregateCluster(1000, loss, latencyNanos, seed);
            double sum = 0;
            double sumOfSquares = 0;
            for (int i = 0; i < nodes; i++) {
                double value = 100 + 10 * cluster.net.random().nextDouble();
                cluster.add(value);
                sum += value;
                sumOfSquares += value * value;
            }
            double mean = sum / nodes;
            double deviation = Math.sqrt(sumOfSquares / nodes - mean * mean);
            double earlyError = 0;
            double lateError = 0;
            for (int cycle = 1; cycle <= 25; cycle++) {
                cluster.net.runUntil(cycle * CYCLE);
                double error = cluster.error(mean, AggregateResult::mean) / deviation;
                for (int i = 0; i < ACCURACIES.length; i++) if (error > ACCURACIES[i]) cycles[i]++;
                if (cycle == 2) earlyError = error;
                if (cycle == 20) lateError = error;
            }
            logFactor += 2 * Math.log(lateError / earlyError) / 18;
        }
        for (int i = 0; i < cycles.length; i++) cycles[i] = cycles[i] / seeds + 1;
        return new Rates(Math.exp(logFactor / seeds), cycles);
    }

    /**
     * Checks the factor by which the variance shrinks per cycle. Theory gives 1/(2√e) = 0.3033. An independent
     * simulation gives 0.294, and 8, 12 and 23 cycles to reach the three {@link #ACCURACIES}.
     */
    @Test
    @Tag("slow")
    void pushPullDividesTheVarianceAsPublished() {
        Rates rates = pushPull(1000, 3, 0, 0);
        assertThat(rates.varianceFactor()).isBetween(0.294 * 0.98, 0.3033 * 1.02);
        assertThat(rates.cycles()[0]).isCloseTo(8, within(0.5));
        assertThat(rates.cycles()[1]).isCloseTo(12, within(0.5));
        assertThat(rates.cycles()[2]).isCloseTo(23, within(0.7));
    }

    /** The error must fall to a millionth of the initial standard deviation within 24 cycles. */
    @Test
    @Tag("slow")
    void tenPercentLossHardlySlowsTheExchange() {
        Rates rates = pushPull(1000, 2, 0.1, 2_000_000);
        assertThat(rates.cycles()[2]).isLessThanOrEqualTo(24);
    }

    @Test
    void pushSumHalvesTheVarianceInARound() {
        int nodes = 1000;
        int seeds = 20;
        double logFactor = 0;
        double[] rounds = new double[ACCURACIES.length];
        for (int seed = 0; seed < seeds; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            List<PushSum> cluster = new ArrayList<>();
            double sum = 0;
            double sumOfSquares = 0;
            for (int i = 0; i < nodes; i++) {
                double value = random.nextDouble();
                sum += value;
                sumOfSquares += value * value;
                cluster.add(new PushSum(value));
            }
            double mean = sum / nodes;
            double deviation = Math.sqrt(sumOfSquares / nodes - mean * mean);
            double earlyError = 0;
            double lateError = 0;
            for (int round = 1; round <= 50; round++) {
                List<PushSum.Half> halves = new ArrayList<>();
                for (PushSum node : cluster) halves.add(node.split());
                for (int i = 0; i < nodes; i++) {
                    int to = random.nextInt(nodes - 1);
                    cluster.get(to < i ? to : to + 1).add(halves.get(i));
                }
                double error = 0;
                for (PushSum node : cluster) error += (node.estimate() - mean) * (node.estimate() - mean);
                error = Math.sqrt(error / nodes) / deviation;
                for (int i = 0; i < ACCURACIES.length; i++) if (error > ACCURACIES[i]) rounds[i]++;
                if (round == 10) earlyError = error;
                if (round == 40) lateError = error;
            }
            logFactor += 2 * Math.log(lateError / earlyError) / 30;
        }
        double varianceFactor = Math.exp(logFactor / seeds);
        assertThat(varianceFactor).isCloseTo(0.5, within(0.01));
        assertThat(rounds[0] / seeds + 1).isCloseTo(15, within(0.7));
        assertThat(rounds[1] / seeds + 1).isCloseTo(22, within(0.7));
        assertThat(rounds[2] / seeds + 1).isCloseTo(42, within(0.7));
    }
}
