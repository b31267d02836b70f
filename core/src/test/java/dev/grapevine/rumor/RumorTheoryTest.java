package dev.grapevine.rumor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.grapevine.core.GossipMode;
import dev.grapevine.core.TestRuns;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Compares the number of gossip rounds and payloads with epidemic theory. The mean of R runs must lie within four
 * standard errors, 4 sd/√R. For synchronous rounds, the expected values come from exact dynamic programming over the
 * number of informed nodes. For periodic clocks with a random phase, they come from an independent Monte Carlo
 * simulation, so the bound is wider by 0.02. K is the fanout.
 */
class RumorTheoryTest {
    private static final long PERIOD = RumorNet.INTERVAL;
    private static final int SEED = 20_260_101;

    private static int runs(int nightlyRuns) {
        return TestRuns.size(nightlyRuns / 2, nightlyRuns);
    }

    /** Returns a net without delays in which no node stops offering a rumor. */
    private static RumorNet net(int n, GossipMode mode, int fanout, boolean synchronous, long seed) {
        RumorSettings settings = RumorNet.settings(mode, fanout, true);
        RumorNet net = new RumorNet(
                n,
                random -> new RumorProtocol(
                        settings,
                        RumorNet.DAY,
                        64 << 20,
                        random,
                        synchronous ? PERIOD - 1 : random.nextLong(PERIOD),
                        1000),
                seed);
        net.net.network().delay(0, 0);
        net.net.probeInterval(0);
        return net;
    }

    /** Returns the number of periods until all nodes know a rumor. */
    private static double periodsUntilAllInformed(RumorNet net, int n) {
        long start = net.net.nowNanos();
        net.publish(0, 20);
        assertThat(net.net.runUntil(() -> net.deliveries == n - 1, 1000 * PERIOD))
                .isTrue();
        return (net.net.nowNanos() - start) / (double) PERIOD;
    }

    @ParameterizedTest(name = "synchronous rounds: n={0} {1} K={2}: {3}±{4}, up to {5} runs")
    @CsvSource({
        "10, PUSH, 1, 6.0471, 1.2694, 400",
        "10, PULL, 1, 5.0634, 1.3213, 400",
        "10, PUSH_PULL, 2, 2.3836, 0.4875, 400",
        "100, PUSH, 1, 12.3045, 1.3323, 80",
        "100, PUSH, 2, 7.3500, 0.6956, 80",
        "100, PUSH, 3, 5.6366, 0.5720, 80",
        "100, PULL, 1, 9.7932, 1.3661, 80",
        "100, PULL, 2, 6.2668, 0.7303, 80",
        "100, PULL, 3, 5.0428, 0.5114, 80",
        "100, PUSH_PULL, 1, 6.5286, 0.5699, 80",
        "100, PUSH_PULL, 2, 4.4982, 0.5008, 80",
        "100, PUSH_PULL, 3, 3.9181, 0.2759, 80",
        "1000, PUSH, 1, 18.0383, 1.3185, 8",
        "1000, PUSH, 3, 8.1732, 0.4513, 8",
        "1000, PULL, 1, 13.7671, 1.3387, 30",
        "1000, PULL, 3, 7.0467, 0.4910, 8",
        "1000, PUSH_PULL, 1, 9.1511, 0.5012, 8",
        "1000, PUSH_PULL, 3, 5.0615, 0.2402, 8",
    })
    @Tag("slow")
    void synchronousRoundsMatchTheory(int n, GossipMode mode, int fanout, double mean, double sd, int nightlyRuns) {
        int runs = runs(nightlyRuns);
        double measured = LongStream.range(0, runs)
                .mapToDouble(run -> periodsUntilAllInformed(net(n, mode, fanout, true, SEED + 7919L * run), n))
                .average()
                .orElseThrow();
        assertThat(measured).isCloseTo(mean, within(4 * sd / Math.sqrt(runs)));
    }

    @ParameterizedTest(name = "periodic clocks, random phase: n={0} {1} K={2}: {3}±{4}, up to {5} runs")
    @CsvSource({
        "100, PUSH, 1, 9.75, 1.34, 100",
        "100, PUSH, 3, 3.37, 0.56, 100",
        "100, PULL, 1, 7.03, 1.31, 100",
        "100, PUSH_PULL, 1, 4.36, 0.48, 100",
        "1000, PUSH, 1, 14.47, 1.37, 10",
        "1000, PUSH, 3, 4.96, 0.55, 10",
        "1000, PULL, 1, 9.91, 1.28, 10",
        "1000, PUSH_PULL, 1, 6.25, 0.43, 10",
    })
    @Tag("nightly")
    void periodsWithRandomPhaseMatchSimulation(
            int n, GossipMode mode, int fanout, double mean, double sd, int nightlyRuns) {
        int runs = runs(nightlyRuns);
        double measured = LongStream.range(0, runs)
                .mapToDouble(run -> periodsUntilAllInformed(net(n, mode, fanout, false, SEED + 7919L * run), n))
                .average()
                .orElseThrow();
        assertThat(measured).isCloseTo(mean, within(4 * sd / Math.sqrt(runs) + 0.02));
    }

    /**
     * In published simulations of push-pull with K > 1, a node contacts its peers sequentially within a tick, so it
     * passes a rumor from the first contact on to the second. On a network it contacts all K at once. This test
     * compares with a message-free model of that epidemic.
     */
    @ParameterizedTest(name = "periodic clocks, {1} contacts at once: n={0}")
    @CsvSource({"100, 3, 100", "1000, 3, 10"})
    @Tag("slow")
    void pushPullWithConcurrentContactsMatchesTheModel(int n, int fanout, int nightlyRuns) {
        int runs = runs(nightlyRuns);
        double sum = 0;
        double squares = 0;
        double measured = 0;
        for (int run = 0; run < 400; run++) {
            double periods = modelPeriods(
                    n, fanout, RandomGeneratorFactory.of("Xoshiro256PlusPlus").create(SEED + 7919L * run));
            sum += periods;
            squares += periods * periods;
        }
        double mean = sum / 400;
        double variance = squares / 400 - mean * mean;
        for (int run = 0; run < runs; run++)
            measured +=
                    periodsUntilAllInformed(net(n, GossipMode.PUSH_PULL, fanout, false, SEED + 7919L * run), n) / runs;
        assertThat(measured).isCloseTo(mean, within(4 * Math.sqrt(variance * (1.0 / runs + 1.0 / 400))));
    }

    private static double modelPeriods(int n, int fanout, RandomGenerator random) {
        double[] phase = random.doubles(n).sorted().toArray();
        int[] nodes = IntStream.range(0, n).toArray();
        boolean[] informed = new boolean[n];
        informed[random.nextInt(n)] = true;
        int count = 1;
        for (int period = 0; ; period++)
            for (int node = 0; node < n; node++) {
                boolean sends = informed[node];
                boolean receives = false;
                for (int k = 0; k < fanout; ) {
                    int other = k + random.nextInt(n - k);
                    int peer = nodes[other];
                    nodes[other] = nodes[k];
                    nodes[k] = peer;
                    if (peer == node) continue; // skip self and draw again
                    k++;
                    receives |= informed[peer];
                    if (!sends || informed[peer]) continue;
                    informed[peer] = true;
                    count++;
                }
                if (receives && !informed[node]) {
                    informed[node] = true;
                    count++;
                }
                if (count == n) return period + phase[node];
            }
    }

    @ParameterizedTest(name = "{0}, K={1}: one payload per delivery")
    @CsvSource({"PUSH, 1", "PUSH, 3", "PULL, 1", "PULL, 3", "PUSH_PULL, 1", "PUSH_PULL, 3"})
    @Tag("slow")
    void aPayloadIsSentOncePerDeliveryInSynchronousRounds(GossipMode mode, int fanout) {
        RumorNet net = net(1000, mode, fanout, true, SEED);
        periodsUntilAllInformed(net, 1000);
        assertThat(net.payloadsSent).isEqualTo(999);
    }
}
