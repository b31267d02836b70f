package dev.grapevine.coordinates.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.coordinates.Coordinate;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.ProtocolNet;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.ToDoubleBiFunction;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The coordinate tests of Serf (hashicorp/serf, coordinate/performance_test.go) with their bounds, and a simulated
 * internet.
 */
class VivaldiTest {
    private static final int CYCLES = 1000;
    private static final double MS = 1e-3;

    private static RandomGenerator random(long seed) {
        return RandomGeneratorFactory.of("L64X128MixRandom").create(seed);
    }

    /** In each cycle, each node measures another random one. */
    private static List<Vivaldi> simulate(
            int size, int cycles, long seed, ToDoubleBiFunction<Integer, Integer> trueRtt) {
        RandomGenerator random = random(seed);
        List<Vivaldi> nodes = new ArrayList<>();
        for (int i = 0; i < size; i++) nodes.add(new Vivaldi(random(random.nextLong())));
        for (int cycle = 0; cycle < cycles; cycle++)
            for (int i = 0; i < size; i++) {
                int j = random.nextInt(size);
                if (j == i) continue;
                long rtt = (long) (trueRtt.applyAsDouble(i, j) * 1e9);
                nodes.get(i).update("n" + j, nodes.get(j).coordinate(), rtt);
            }
        return nodes;
    }

    private static double[] errors(List<Vivaldi> nodes, ToDoubleBiFunction<Integer, Integer> trueRtt) {
        double[] errors = new double[nodes.size() * (nodes.size() - 1) / 2];
        int count = 0;
        for (int i = 0; i < nodes.size(); i++)
            for (int j = i + 1; j < nodes.size(); j++) {
                double estimate =
                        nodes.get(i).coordinate().distanceNanos(nodes.get(j).coordinate()) / 1e9;
                double actual = trueRtt.applyAsDouble(i, j);
                errors[count++] = Math.abs(estimate - actual) / actual;
            }
        Arrays.sort(errors);
        return errors;
    }

    /**
     * Asserts bounds on the mean and maximum relative error. Uses the median of seven runs, because Serf's bounds are
     * tuned to its single seed.
     */
    private static void assertErrorBelow(
            int size, double mean, double max, ToDoubleBiFunction<Integer, Integer> trueRtt) {
        double[] means = new double[7];
        double[] maxima = new double[7];
        for (int run = 0; run < 7; run++) {
            double[] errors = errors(simulate(size, CYCLES, run + 1, trueRtt), trueRtt);
            means[run] = Arrays.stream(errors).average().orElseThrow();
            maxima[run] = errors[errors.length - 1];
        }
        Arrays.sort(means);
        Arrays.sort(maxima);
        assertThat(means[3]).isLessThan(mean);
        assertThat(maxima[3]).isLessThan(max);
    }

    @Test
    void convergesOnALineTopology() {
        assertErrorBelow(10, 0.0031, 0.0130, (i, j) -> 10 * MS * Math.abs(i - j));
    }

    @Test
    void convergesOnAGridTopology() {
        assertErrorBelow(25, 0.0016, 0.0230, (i, j) -> 10 * MS * Math.hypot(i % 5 - j % 5, i / 5 - j / 5));
    }

    @Test
    void convergesOnTwoDistantSites() {
        assertErrorBelow(25, 0.00006, 0.00048, (i, j) -> (i <= 12) == (j <= 12) ? MS : 11 * MS);
    }

    @Test
    void convergesOnACircleAroundAHub() {
        assertErrorBelow(25, 0.0028, 0.064, (i, j) -> {
            if (i == 0 || j == 0) return 2 * 100 * MS; // the hub is one diameter away from every other node
            double angle = 2 * Math.PI * (i - j) / 25;
            return 2 * 100 * MS * Math.abs(Math.sin(angle / 2)) + 1e-9;
        });
    }

    @Test
    void convergesOnRandomDistances() {
        double[][] rtt = new double[25][25];
        RandomGenerator random = random(1);
        for (int i = 0; i < 25; i++)
            for (int j = 0; j < i; j++) rtt[i][j] = rtt[j][i] = (100 + random.nextGaussian() * 10) * MS;
        assertErrorBelow(25, 0.075, 0.33, (i, j) -> rtt[i][j]);
    }

    /**
     * Places 1740 hosts at sites on an 8 by 4 grid with 20 ms spacing. Each host has an access link of a few ms, and
     * each path is up to 15% longer or shorter than the direct one.
     */
    @Test
    @Tag("slow")
    void aSyntheticInternetOf1740HostsIsEstimatedWithinElevenPercent() {
        int size = 1740;
        RandomGenerator random = random(4);
        double[] x = new double[size];
        double[] y = new double[size];
        double[] access = new double[size];
        for (int i = 0; i < size; i++) {
            x[i] = random.nextInt(8) * 20 * MS + random.nextGaussian() * 4 * MS;
            y[i] = random.nextInt(4) * 20 * MS + random.nextGaussian() * 4 * MS;
            access[i] = (1 - Math.log(1 - random.nextDouble()) * 4) * MS;
        }
        ToDoubleBiFunction<Integer, Integer> trueRtt = (i, j) -> {
            long pair = Math.min(i, j) * 4099L + Math.max(i, j);
            double detour = 1 + (random(pair).nextDouble() - 0.5) * 0.3;
            return (Math.hypot(x[i] - x[j], y[i] - y[j]) + access[i] + access[j]) * detour;
        };
        List<Vivaldi> nodes = simulate(size, 200, 1, trueRtt);
        double[] errors = errors(nodes, trueRtt);
        assertThat(errors[errors.length / 2]).isLessThan(0.11);
    }

    @Test
    void aJoinerConvergesWithinTwentyProbes() {
        ToDoubleBiFunction<Integer, Integer> trueRtt = (i, j) -> 10 * MS * Math.hypot(i % 5 - j % 5, i / 5 - j / 5);
        List<Vivaldi> nodes = simulate(24, CYCLES, 1, trueRtt);
        Vivaldi joiner = new Vivaldi(random(9));
        for (int probe = 0; probe < 20; probe++) {
            int j = probe * 7 % 24;
            joiner.update("n" + j, nodes.get(j).coordinate(), (long) (trueRtt.applyAsDouble(24, j) * 1e9));
        }
        double[] errors = new double[24];
        for (int j = 0; j < 24; j++)
            errors[j] = Math.abs(
                    joiner.coordinate().distanceNanos(nodes.get(j).coordinate()) / 1e9 / trueRtt.applyAsDouble(24, j)
                            - 1);
        Arrays.sort(errors);
        assertThat(errors[12]).isLessThan(0.25);
    }

    @Test
    void aNodeEstimatesTheRttBetweenAnyTwoResponsiveMembers() {
        ProtocolNet<CoordinateMessage, CoordinateCommand, CoordinateProtocol> net =
                new ProtocolNet<>(CoordinateMessage::decode, (self, random) -> new CoordinateProtocol(random), 1);
        net.network().delay(20_000_000, 20_000_000);
        net.add(8);
        net.run(60_000_000_000L);
        ProtocolNet.Reply reply = net.submit(0, new CoordinateCommand.RoundTrip("n5", "n6"));
        net.run(100_000_000);
        assertThat((long) reply.result()).isBetween(20_000_000L, 60_000_000L);
        ProtocolNet.Reply located = net.submit(0, new CoordinateCommand.Locate("n5"));
        net.run(100_000_000);
        assertThat(located.result()).isInstanceOf(Coordinate.class).isNotEqualTo(Vivaldi.ORIGIN);
        Member relay = Objects.requireNonNull(net.context(0).member("n5"));
        Member target = Objects.requireNonNull(net.context(0).member("n6"));
        assertThat(net.node(0).detourNanos(relay, target)).isBetween(40_000_000L, 120_000_000L);
        assertThat(net.submit(0, new CoordinateCommand.RoundTrip("n5", "n9")).rejection())
                .isEqualTo("unknown or failed member: n9");
        net.pause(net.add(), 60_000_000_000L);
        net.run(1);
        reply = net.submit(0, new CoordinateCommand.RoundTrip("n5", "n8"));
        net.run(4_000_000_000L);
        assertThat(reply.rejection()).isEqualTo("no coordinate received from n8");
    }

    @Test
    void aCoordinateIsReadAsWrittenAndNanIsMalformed() {
        double[] vec = {0.5, -0.25, 0, 0, 0, 0, 0, 1};
        CoordinateMessage message = new CoordinateMessage(new Coordinate(vec, 0.125, -0.5, 0.25));
        ByteBuffer bytes = ByteBuffer.allocate(message.sizeBytes());
        message.encode(bytes);
        assertThat(bytes.hasRemaining()).isFalse();
        assertThat(CoordinateMessage.decode(bytes.flip())).isEqualTo(message);
        assertThat(CoordinateMessage.decode(ByteBuffer.allocate(0))).isEqualTo(new CoordinateMessage(null));
        for (int i = 1; i < bytes.capacity(); i++) {
            ByteBuffer truncated = bytes.duplicate().position(0).limit(i);
            assertThatThrownBy(() -> CoordinateMessage.decode(truncated)).isInstanceOf(MalformedPacketException.class);
        }
        bytes.putShort(6, Float.floatToFloat16(Float.NaN));
        assertThatThrownBy(() -> CoordinateMessage.decode(bytes.position(0)))
                .isInstanceOf(MalformedPacketException.class);
    }
}
