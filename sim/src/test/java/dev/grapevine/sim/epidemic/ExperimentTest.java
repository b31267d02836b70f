package dev.grapevine.sim.epidemic;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import dev.grapevine.sim.TestRuns;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class ExperimentTest {
    private static Epidemic withLive(Epidemic all, int live) {
        return new Epidemic(all.nodes(), live, all.exchange(), all.fanout(), all.clock(), all.link());
    }

    private static Summary run(Epidemic epidemic, int runs, int threads) {
        return new Experiment(epidemic, new Dissemination.AntiEntropy(), runs, 7, threads)
                .run(Experiment.Progress.NONE);
    }

    @ParameterizedTest
    @EnumSource(Exchange.class)
    @Tag("slow")
    void anyNumberOfThreadsGivesTheSameHash(Exchange exchange) {
        for (Epidemic epidemic : new Epidemic[] {
            Epidemic.of(1 << 20, exchange, 1),
            Epidemic.of(1 << 20, exchange, 2).with(LinkReliability.withLoss(0.1)),
            Epidemic.of(3000, exchange, 1).with(Clock.POISSON)
        }) {
            int runs = epidemic.clock() == Clock.POISSON ? 3 : TestRuns.size(1, 3);
            long hash = run(epidemic, runs, 1).hash();
            assertThat(run(epidemic, runs, 2).hash()).isEqualTo(hash);
            assertThat(run(epidemic, runs, 5).hash()).isEqualTo(hash);
        }
    }

    /** With k of N nodes informed, the next push succeeds after (N - 1) / (k (N - k)), and N - k nodes wait for that. */
    @Test
    void theMeanTimeOfADeliveryIsNotRoundedUpToWholePeriods() {
        int nodes = 200;
        int runs = 1_000;
        double expected = 0;
        for (int k = 1; k < nodes; k++) expected += (nodes - 1.0) / nodes / k;
        var poisson = run(Epidemic.of(nodes, Exchange.PUSH, 1).with(Clock.POISSON), runs, 1)
                .meanReception();
        assertThat(poisson.mean()).isCloseTo(expected, within(4 * poisson.sd() / Math.sqrt(runs)));

        Summary periodic = run(Epidemic.of(100, Exchange.PUSH_PULL, 10).with(Clock.PERIODIC), 20, 1);
        assertThat(periodic.meanReception().mean()).isLessThan(periodic.rounds().mean());
    }

    /** Golden values. If a JVM computes different ones, runs are no longer reproducible from their seed. */
    @Test
    void theHashIsTheSameOnEveryJvm() {
        assertThat(run(Epidemic.of(1 << 20, Exchange.PUSH_PULL, 1).with(LinkReliability.withLoss(0.05)), 2, 2)
                        .hash())
                .isEqualTo(GOLDEN_BLOCKS);
        assertThat(run(Epidemic.of(1000, Exchange.PUSH_PULL, 3).with(Clock.POISSON), 20, 2)
                        .hash())
                .isEqualTo(GOLDEN_POISSON);
    }

    private static final long GOLDEN_BLOCKS = -7620698158578416808L;
    private static final long GOLDEN_POISSON = -3816209785013266977L;

    static Stream<Arguments> samplingCases() {
        return Stream.of(
                        Arguments.of("push-pull", 1, 0.0),
                        Arguments.of("push-pull", 2, 0.2),
                        Arguments.of("pull", 3, 0.1),
                        Arguments.of("push", 3, 0.3))
                .limit(TestRuns.size(2, 4));
    }

    @ParameterizedTest(name = "{0}, fanout {1}, loss {2}")
    @MethodSource("samplingCases")
    @Tag("nightly")
    void bulkBlockAndDirectSamplingAgree(String exchange, int fanout, double loss) {
        Epidemic epidemic = Epidemic.of(1 << 19, Exchange.of(exchange), fanout).with(LinkReliability.withLoss(loss));
        int runs = 6;
        double[][] means = new double[3][2];
        double[] squares = new double[3];
        try (WorkerPool workers = new WorkerPool(2)) {
            for (int run = 0; run < runs; run++) {
                RunResult[] results = {
                    BlockRounds.run(epidemic, 1, run, workers, 1.0 / 8, Experiment.Progress.NONE),
                    BlockRounds.run(epidemic, 2, run, workers, 0, Experiment.Progress.NONE),
                    DirectRounds.run(epidemic, 3, run, null)
                };
                for (int engine = 0; engine < results.length; engine++) {
                    RunResult outcome = results[engine];
                    means[engine][0] += outcome.meanReception() / runs;
                    means[engine][1] += outcome.checkedPayloads() / (double) epidemic.nodes() / runs;
                    squares[engine] += outcome.meanReception() * outcome.meanReception() / runs;
                }
            }
        }
        double sd = Math.sqrt(Math.max(1e-4, squares[2] - means[2][0] * means[2][0]));
        for (int engine = 0; engine < 2; engine++) {
            assertThat(means[engine][0]).isCloseTo(means[2][0], within(4 * sd * Math.sqrt(2.0 / runs)));
            assertThat(means[engine][1]).isCloseTo(means[2][1], within(0.05 * means[2][1]));
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 63, 64, 65, 127})
    void tinyClustersAreFullyInformedOnEveryClock(int nodes) {
        for (Clock clock : Clock.values()) {
            for (Exchange exchange : Exchange.values()) {
                Summary summary = run(Epidemic.of(nodes, exchange, 1).with(clock), 5, 1);
                assertThat(summary.residue().mean()).isZero();
                assertThat(summary.curve()[summary.curve().length - 1]).isEqualTo(1);
                if (nodes == 1) assertThat(summary.rounds().mean()).isZero();
                else assertThat(summary.rounds().mean()).isPositive();
            }
        }
    }

    @Test
    void callingAllPeersInformsAllNodesInOneRound() {
        Summary summary = run(Epidemic.of(200, Exchange.PUSH, 199), 3, 1);
        assertThat(summary.rounds().mean()).isEqualTo(1);
        assertThat(summary.rounds().sd()).isZero();
    }

    @Test
    void crashedNodesSlowTheSurvivorsDownAndAreNeverInformed() {
        Epidemic all = Epidemic.of(1 << 19, Exchange.PUSH_PULL, 1);
        Summary healthy = run(all, 4, 2);
        Summary halved = run(withLive(all, 1 << 18), 4, 2);
        assertThat(halved.residue().mean()).isZero();
        assertThat(halved.rounds().mean()).isGreaterThan(healthy.rounds().mean() + 3);
        assertThat(halved.roundsPerRun()).hasSize(4);
    }

    @ParameterizedTest(name = "degree {0}, {1} crashed")
    @CsvSource({"3, 0", "5, 0.5", "8, 0.9"})
    void aFloodReachesWithinItsComponentOnly(int degree, double crashed) {
        int live = (int) (2000 * (1 - crashed));
        Epidemic epidemic = withLive(Epidemic.of(2000, Exchange.PUSH, 1), live);
        Summary summary =
                new Experiment(epidemic, new Dissemination.Flooding(degree), 10, 1, 2).run(Experiment.Progress.NONE);
        if (crashed == 0) assertThat(summary.residue().mean()).isZero();
        if (crashed == 0.9) assertThat(summary.residue().mean()).isGreaterThan(0.8);
    }

    @Test
    void invalidOptionsAreRejected() {
        Epidemic push = Epidemic.of(1001, Exchange.PUSH, 1);
        assertThatThrownBy(() -> new Experiment(push, new Dissemination.Flooding(5), 1, 1, 1))
                .hasMessageContaining("graph");
        assertThatThrownBy(() -> new Experiment(push.with(Clock.POISSON), new Dissemination.InfectAndDie(), 1, 1, 1))
                .hasMessageContaining("clock");
        assertThatThrownBy(() -> Epidemic.of(0, Exchange.PUSH, 1)).hasMessageContaining("nodes");
        assertThatThrownBy(() -> Epidemic.of(10, Exchange.PUSH, 10)).hasMessageContaining("fanout");
        assertThatThrownBy(() -> LinkReliability.withLoss(1)).hasMessageContaining("loss");
        assertThatThrownBy(() -> StopRule.of("feedback-dice:2")).hasMessageContaining("feedback-dice");
        assertThatThrownBy(() -> StopRule.of("blind-coin")).hasMessageContaining("k");
    }
}
