package dev.grapevine.aggregate;

import static dev.grapevine.aggregate.AggregateCluster.NAME;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.grapevine.core.AggregateResult;
import dev.grapevine.core.TestRuns;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.protocol.Protocol.Effect;
import dev.grapevine.protocol.Protocol.Input;
import dev.grapevine.protocol.ProtocolNet;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class AggregatorTest {
    private static final long SECOND = 1_000_000_000L;
    private static final long EPOCH = Aggregator.CYCLE_NANOS * Aggregator.CYCLES_PER_EPOCH;

    static LongStream seeds() {
        return TestRuns.seeds(1, 4);
    }

    private static double[] addNodesWithRandomValues(AggregateCluster cluster, int count) {
        double[] values = new double[count];
        for (int i = 0; i < count; i++) {
            values[i] = Math.exp(3 * cluster.net.random().nextDouble());
            cluster.add(values[i]);
        }
        return values;
    }

    private static void assertAccurate(AggregateCluster cluster, double[] values, double tolerance) {
        double sum = Arrays.stream(values).sum();
        double[] sorted = values.clone();
        Arrays.sort(sorted);
        int n = values.length;
        assertThat(cluster.results()).hasSize(n);
        for (AggregateResult result : cluster.results().values()) {
            assertThat(result.nodes()).isCloseTo(n, within(n * tolerance));
            assertThat(result.count()).isCloseTo(n, within(n * tolerance));
            assertThat(result.sum()).isCloseTo(sum, within(sum * tolerance));
            assertThat(result.mean()).isCloseTo(sum / n, within(sum / n * tolerance));
            assertThat(result.min()).isEqualTo(sorted[0]);
            assertThat(result.max()).isEqualTo(sorted[n - 1]);
            for (double q : new double[] {0.1, 0.5, 0.9, 0.99}) {
                double low = sorted[Math.max(0, (int) Math.ceil((q - 0.01) * n) - 1)];
                double high = sorted[Math.min(n - 1, (int) Math.ceil((q + 0.01) * n) - 1)];
                assertThat(result.distribution().quantile(q)).isBetween(low * 0.98, high * 1.021);
            }
        }
    }

    @ParameterizedTest(name = "{0} nodes, loss {1}")
    @CsvSource({"1, 0", "2, 0.3", "3, 0", "50, 0", "200, 0.1", "200, 0.2"})
    @Tag("slow")
    void everyNodeKnowsCountSumMeanExtremesAndQuantilesAtTheEndOfAnEpoch(int nodes, double loss) {
        AggregateCluster cluster = new AggregateCluster(Aggregator.CYCLES_PER_EPOCH, loss, SECOND / 500, nodes);
        double[] values = addNodesWithRandomValues(cluster, nodes);
        cluster.net.runUntil(EPOCH + 2 * SECOND);
        assertAccurate(cluster, values, 2e-3);
    }

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @ValueSource(longs = {1, 2, 3})
    @Tag("slow")
    void theNextEpochRestoresLostMass(long seed) {
        AggregateCluster cluster = new AggregateCluster(Aggregator.CYCLES_PER_EPOCH, 0.05, SECOND / 500, seed);
        double[] values = addNodesWithRandomValues(cluster, 100);
        cluster.net.runUntil(SECOND * 4);
        double[] liveValues = Arrays.copyOfRange(values, 30, 130);
        for (int i = 0; i < 30; i++) {
            cluster.net.crash(i);
            liveValues[70 + i] = Math.exp(cluster.net.random().nextDouble());
            cluster.add(liveValues[70 + i]);
        }
        cluster.net.runUntil(2 * EPOCH + 2 * SECOND);
        assertAccurate(cluster, liveValues, 2e-3);
    }

    @ParameterizedTest(name = "{0} nodes, {1} ms into the epoch")
    @CsvSource({"5, 400", "5, 800", "20, 400", "20, 800", "20, 1500"})
    void aNodeThatDepartsWithMuchOfTheWeightInflatesNeitherCountNorSum(int nodes, long millis) {
        AggregateCluster cluster = new AggregateCluster(Aggregator.CYCLES_PER_EPOCH, 0, SECOND / 1000, 14);
        for (int i = 0; i < nodes; i++) cluster.add(10);
        cluster.net.runUntil(EPOCH + millis * 1_000_000);
        Comparator<Aggregator.Aggregate> byWeight = Comparator.<Aggregator.Aggregate>comparingLong(a -> a.leader)
                .thenComparingDouble(a -> -a.mass.weight());
        cluster.net.crash(IntStream.range(0, nodes)
                .boxed()
                .min(Comparator.comparing(i -> cluster.net.node(i).aggregates.get(NAME), byWeight))
                .orElseThrow());
        cluster.net.runUntil(2 * EPOCH + 2 * SECOND);
        assertThat(cluster.results()).hasSize(nodes - 1);
        for (AggregateResult result : cluster.results().values()) {
            assertThat(result.epoch()).isEqualTo(2);
            assertThat(result.count()).isBetween(nodes - 1.01, nodes + 0.01);
            assertThat(result.sum()).isCloseTo(10 * result.count(), within(0.01));
        }
    }

    @Test
    void aNodeThatDepartsLateInAnEpochStillCountsInIt() {
        AggregateCluster cluster = new AggregateCluster(Aggregator.CYCLES_PER_EPOCH, 0, SECOND / 1000, 14);
        double sum = Arrays.stream(addNodesWithRandomValues(cluster, 5)).sum();
        cluster.net.runUntil(EPOCH + 10 * SECOND);
        cluster.net.crash(0);
        cluster.net.runUntil(2 * EPOCH + 2 * SECOND);
        for (AggregateResult result : cluster.results().values()) {
            assertThat(result.count()).isCloseTo(5, within(0.01));
            assertThat(result.sum()).isCloseTo(sum, within(0.01));
        }
    }

    @ParameterizedTest(name = "{0} ms into the epoch")
    @ValueSource(longs = {300, 600, 1_000})
    void offersThatWereGivenUpDuringAPauseMoveNoMass(long millis) {
        AggregateCluster cluster = new AggregateCluster(Aggregator.CYCLES_PER_EPOCH, 0, SECOND / 1000, 15);
        double[] values = addNodesWithRandomValues(cluster, 8);
        cluster.net.runUntil(EPOCH + millis * 1_000_000);
        pause(cluster, 3, 4 * SECOND);
        cluster.net.runUntil(2 * EPOCH + 2 * SECOND);
        assertAccurate(cluster, values, 1e-5);
    }

    @ParameterizedTest(name = "paused in cycle {0}")
    @ValueSource(ints = {20, Aggregator.CYCLES_PER_EPOCH})
    void aNodeThatResumesLateInTheNextEpochDistortsNothing(int cycle) {
        AggregateCluster cluster = new AggregateCluster(Aggregator.CYCLES_PER_EPOCH, 0, SECOND / 1000, 15);
        double[] values = addNodesWithRandomValues(cluster, 8);
        cluster.net.runUntil(EPOCH + 2 * SECOND);
        Aggregator.Aggregate paused =
                Objects.requireNonNull(cluster.net.node(3).aggregates.get(NAME));
        assertThat(cluster.net.runUntil(() -> paused.cycles == cycle, EPOCH)).isTrue();
        pause(cluster, 3, 3 * EPOCH - SECOND - cluster.net.nowNanos());
        cluster.net.runUntil(3 * EPOCH + 2 * SECOND);
        double others = Arrays.stream(values).sum() - values[3];
        assertThat(cluster.results().values())
                .filteredOn(result -> result.epoch() == 3)
                .hasSize(7)
                .allSatisfy(result -> assertThat(result.sum()).isCloseTo(others, within(others * 1e-4)));

        cluster.net.runUntil(4 * EPOCH + 2 * SECOND);
        assertAccurate(cluster, values, 1e-6);
    }

    /** Pauses a node. Like a driver, this reports the pause before the messages that have waited. */
    private static void pause(AggregateCluster cluster, int node, long nanos) {
        cluster.net.pause(node, nanos);
        cluster.net.run(nanos - 1);
        cluster.net.inject(node, new Input.MembershipChanged<>(new MembershipEvent.Paused(nanos, 0)));
    }

    @Test
    void aChangedValueCountsFromTheNextEpochOn() {
        AggregateCluster cluster = new AggregateCluster(Aggregator.CYCLES_PER_EPOCH, 0, SECOND / 1000, 9);
        double[] values = addNodesWithRandomValues(cluster, 20);
        cluster.net.runUntil(SECOND);
        for (int i = 0; i < 20; i++) cluster.contribute(i, values[i] += 100);
        cluster.net.submit(7, new AggregateCommand.Withdraw(NAME));
        cluster.net.runUntil(2 * EPOCH + 2 * SECOND);
        double sum = Arrays.stream(values).sum() - values[7];
        for (AggregateResult result : cluster.results().values()) {
            assertThat(result.count()).isCloseTo(19, within(0.01));
            assertThat(result.nodes()).isCloseTo(20, within(0.01));
            assertThat(result.sum()).isCloseTo(sum, within(0.01 * sum));
        }
    }

    @Test
    void aFirstValueCountsImmediatelyEarlyInAnEpoch() {
        AggregateCluster cluster = new AggregateCluster(Aggregator.CYCLES_PER_EPOCH, 0.2, SECOND / 1000, 11);
        double[] values = addNodesWithRandomValues(cluster, 20);
        int late = cluster.net.add();
        cluster.net.runUntil(4 * SECOND); // the node takes part without a value by now
        double[] all = Arrays.copyOf(values, 21);
        all[late] = 50;
        cluster.contribute(late, all[late]);
        cluster.net.runUntil(EPOCH + 2 * SECOND);
        assertAccurate(cluster, all, 2e-3);
    }

    @ParameterizedTest(name = "{1} ms before the end of epoch {0}")
    @CsvSource({"2, 700", "2, 1500", "2, 3000", "3, 300", "3, 700", "3, 1500", "3, 3000"})
    void aNodeThatStartsLateInAnEpochCountsFromTheNextAndDistortsNothing(int epoch, long millis) {
        AggregateCluster cluster = new AggregateCluster(Aggregator.CYCLES_PER_EPOCH, 0, SECOND / 1000, 13);
        double[] values = addNodesWithRandomValues(cluster, 5);
        double sum = Arrays.stream(values).sum();
        cluster.net.runUntil(epoch * EPOCH - millis * 1_000_000);
        cluster.add(10);
        cluster.net.runUntil(epoch * EPOCH + 2 * SECOND);
        for (AggregateResult result : cluster.results().values()) {
            assertThat(result.count()).isCloseTo(5, within(0.01));
            assertThat(result.sum()).isCloseTo(sum, within(0.01));
        }

        cluster.net.runUntil((epoch + 1) * EPOCH + 2 * SECOND);
        double[] all = Arrays.copyOf(values, 6);
        all[5] = 10;
        assertAccurate(cluster, all, 2e-3);
    }

    @ParameterizedTest(name = "{0} ms before its end")
    @ValueSource(longs = {300, 700, 1_500, 3_000})
    void aNodeThatStartsLateInTheFirstEpochDistortsNoResult(long millis) {
        AggregateCluster cluster = new AggregateCluster(Aggregator.CYCLES_PER_EPOCH, 0, SECOND / 1000, 13);
        for (int i = 0; i < 5; i++) cluster.add(10);
        cluster.net.runUntil(EPOCH - millis * 1_000_000);
        cluster.add(50);
        cluster.net.runUntil(EPOCH + 2 * SECOND);
        for (AggregateResult result : cluster.results().values()) {
            boolean hasNewcomer = result.max() == 50;
            assertThat(result.count()).isCloseTo(hasNewcomer ? 6 : 5, within(0.1));
            assertThat(result.sum()).isCloseTo(hasNewcomer ? 100 : 50, within(2.0));
        }

        cluster.net.runUntil(3 * EPOCH + 2 * SECOND);
        assertAccurate(cluster, new double[] {10, 10, 10, 10, 10, 50}, 2e-3);
    }

    @Test
    void everyNodeReportsTheSameMedianOfAFewValuesAndNoQuantileAboveTheLargest() {
        AggregateCluster cluster = new AggregateCluster(Aggregator.CYCLES_PER_EPOCH, 0.1, SECOND / 1000, 12);
        for (int i = 1; i <= 10; i++) cluster.add(10 * i);
        cluster.net.runUntil(EPOCH + 2 * SECOND);
        assertThat(cluster.results()).hasSize(10);
        for (AggregateResult result : cluster.results().values()) {
            assertThat(result.distribution().quantile(0.5)).isCloseTo(50, within(1.01));
            assertThat(result.distribution().quantile(0.9)).isCloseTo(90, within(1.81));
            assertThat(result.distribution().quantile(1)).isBetween(98.0, 100.0);
        }
    }

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @MethodSource("seeds")
    @Tag("slow")
    void anAggregateWithoutValuesEndsAndFreesItsName(long seed) {
        ProtocolNet<AggregateMessage, AggregateCommand, Aggregator> net =
                new AggregateCluster(Aggregator.CYCLES_PER_EPOCH, 0.1, SECOND / 1000, seed).net;
        net.add(10);
        for (int i = 0; i < 64; i++)
            net.submit(i % 10, new AggregateCommand.Contribute("job-" + i, 1)).result();
        net.run(2 * EPOCH);
        assertThat(net.submit(9, new AggregateCommand.Contribute("load", 1)).rejection())
                .contains("the limit is 64 aggregates");
        for (int i = 0; i < 64; i++)
            net.submit(i % 10, new AggregateCommand.Withdraw("job-" + i)).result();
        net.run(4 * EPOCH);
        long messages = net.messages();
        net.run(10 * EPOCH);
        assertThat(net.messages()).isEqualTo(messages);
        net.submit(9, new AggregateCommand.Contribute("load", 1)).result();
        net.run(3 * EPOCH);
        for (int i = 0; i < 10; i++) assertThat(net.node(i).aggregates.keySet()).containsExactly("load");
    }

    @Test
    void nodesWithoutAValueTakePart() {
        AggregateCluster cluster = new AggregateCluster(Aggregator.CYCLES_PER_EPOCH, 0, SECOND / 1000, 10);
        addNodesWithRandomValues(cluster, 40);
        int idle = cluster.net.add();
        cluster.net.runUntil(EPOCH + 2 * SECOND);
        AggregateResult result = cluster.net.node(idle).aggregates.get(NAME).completed;
        assertThat(result).isNotNull();
        assertThat(result.nodes()).isCloseTo(41, within(0.05));
        assertThat(result.count()).isCloseTo(40, within(0.05));
    }

    @Test
    void aRetriedOfferIsIdempotent() {
        ProtocolNet<AggregateMessage, AggregateCommand, Aggregator> net =
                new AggregateCluster(Aggregator.CYCLES_PER_EPOCH, 0, SECOND / 1000, 1).net;
        net.add(2);
        net.run(1);
        Aggregator a = net.node(0);
        Aggregator b = net.node(1);
        List<Effect<AggregateMessage>> effects = new ArrayList<>();
        a.handle(new Input.CommandReceived<>(1, new AggregateCommand.Contribute(NAME, 10)), net.context(0), effects);
        b.handle(new Input.CommandReceived<>(2, new AggregateCommand.Contribute(NAME, 20)), net.context(1), effects);
        net.runUntil(Aggregator.CYCLE_NANOS);
        effects.clear();
        a.handle(new Input.Tick<>(), net.context(0), effects);
        AggregateMessage offer = sent(effects.getFirst());
        effects.clear();
        for (int i = 0; i < 2; i++) b.handle(new Input.Received<>(net.address(0), offer), net.context(1), effects);
        assertThat(effects).hasSize(2);
        assertThat(effects.get(0)).isEqualTo(effects.get(1));
        assertThat(b.aggregates.get(NAME).mass.sum()).isEqualTo(15);
        AggregateMessage flow = sent(effects.getFirst());
        for (int i = 0; i < 2; i++) a.handle(new Input.Received<>(net.address(1), flow), net.context(0), effects);
        assertThat(a.aggregates.get(NAME).mass.sum()).isEqualTo(15);
        assertThat(a.aggregates.get(NAME).mass.weight()
                        + b.aggregates.get(NAME).mass.weight())
                .isEqualTo(1);
    }

    private static AggregateMessage sent(Effect<AggregateMessage> effect) {
        return ((Effect.Send<AggregateMessage>) effect).message();
    }

    @Test
    void badNamesAndValuesAreRejected() {
        ProtocolNet<AggregateMessage, AggregateCommand, Aggregator> net =
                new AggregateCluster(Aggregator.CYCLES_PER_EPOCH, 0, 1, 1).net;
        net.add();
        for (double bad : new double[] {Double.NaN, Double.POSITIVE_INFINITY})
            assertThat(net.submit(0, new AggregateCommand.Contribute(NAME, bad)).rejection())
                    .contains("finite");
        for (String bad : new String[] {"", "x".repeat(65)})
            assertThat(net.submit(0, new AggregateCommand.Contribute(bad, 1)).rejection())
                    .contains("64");
        assertThat(net.node(0).aggregates.keySet()).isEmpty();
    }
}
