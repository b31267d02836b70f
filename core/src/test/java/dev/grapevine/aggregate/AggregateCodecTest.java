package dev.grapevine.aggregate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.withinPercentage;

import dev.grapevine.core.AggregateResult;
import dev.grapevine.core.TestRuns;
import dev.grapevine.protocol.Protocol.Input;
import dev.grapevine.protocol.ProtocolNet;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class AggregateCodecTest {
    private static AggregateMessage offer(SplittableRandom random) {
        Mass mass = Mass.NO_VALUE;
        for (int i = 0; i < 200; i++) mass = mass.plus(Mass.of(random.nextDouble(-50, 50)), 0.25);
        return new AggregateMessage("load", 7, false, 300, 99, mass, -50, 50);
    }

    private static byte[] bytes(AggregateMessage message) {
        ByteBuffer buffer = ByteBuffer.allocate(message.sizeBytes());
        message.encode(buffer);
        assertThat(buffer.hasRemaining()).isFalse();
        return buffer.array();
    }

    @Test
    void messagesAreReadAsWrittenAndNoPrefixIsValid() {
        AggregateMessage offer = offer(new SplittableRandom(1));
        byte[] bytes = bytes(offer);
        assertThat(bytes.length).isLessThan(800); // 200 values fit a datagram
        AggregateMessage read = AggregateMessage.decode(ByteBuffer.wrap(bytes));
        assertThat(bytes(read)).isEqualTo(bytes);
        assertThat(read.mass().sum()).isEqualTo(offer.mass().sum());
        assertThat(read.mass().histogram().keys())
                .isEqualTo(offer.mass().histogram().keys());
        assertThat(read.sequence()).isEqualTo(300);
        for (int length = 0; length < bytes.length; length++) {
            byte[] prefix = Arrays.copyOf(bytes, length);
            assertThatThrownBy(() -> AggregateMessage.decode(ByteBuffer.wrap(prefix)))
                    .isInstanceOf(MalformedPacketException.class);
        }
    }

    /** The queues of a thousand nodes hold from one item to a hundred million. */
    @Test
    void everyQuantileOfValuesOverEightPowersOfTenIsWithinTwoPercent() {
        AggregateResult.Distribution values = sent(8);
        for (int rank = 1; rank <= 1_000; rank++)
            assertThat(values.quantile(rank / 1e3)).isCloseTo(Math.pow(10, 8 * rank / 1e3), withinPercentage(2.001));
    }

    @Test
    void aWiderSpanCostsOnlyTheLowestQuantiles() {
        AggregateResult.Distribution values = sent(12);
        assertThat(values.quantile(0.1)).isGreaterThan(2 * Math.pow(10, 1.2));
        assertThat(values.quantile(0.5)).isCloseTo(1e6, withinPercentage(2.001));
    }

    /** Returns a thousand values that are spread evenly over so many powers of ten, as another node reads them. */
    private static AggregateResult.Distribution sent(int powersOfTen) {
        Mass mass = Mass.NO_VALUE;
        for (int rank = 1; rank <= 1_000; rank++) mass = mass.plus(Mass.of(Math.pow(10, powersOfTen * rank / 1e3)), 1);
        byte[] bytes = bytes(new AggregateMessage("queue", 1, false, 1, 1, mass, 1, 1e12));
        return AggregateMessage.decode(ByteBuffer.wrap(bytes))
                .mass()
                .histogram()
                .toDistribution(1, 1e12);
    }

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @ValueSource(longs = {1, 2, 3})
    void corruptBytesAreRejectedOrHarmless(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        AggregateMessage offer = offer(random);
        byte[][] messages = {
            bytes(offer),
            bytes(new AggregateMessage("load", 7, true, 3, 5, offer.mass(), 1, 2)),
            bytes(new AggregateMessage("load", 9, false, 1, 2, Mass.of(1), 1, 1))
        };
        ProtocolNet<AggregateMessage, AggregateCommand, Aggregator> net =
                new AggregateCluster(Aggregator.CYCLES_PER_EPOCH, 0, 1, seed).net;
        net.add(5);
        int decoded = 0;
        for (int i = 0; i < TestRuns.size(5_000, 20_000); i++) {
            byte[] bytes = messages[random.nextInt(3)].clone();
            for (int flips = 1 + random.nextInt(3); flips > 0; flips--)
                bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
            try {
                AggregateMessage message = AggregateMessage.decode(ByteBuffer.wrap(bytes));
                decoded++;
                net.inject(0, new Input.Received<>(net.address(random.nextInt(5)), message));
            } catch (MalformedPacketException e) {
                assertThat(e.reason()).isNotNull();
            }
        }
        assertThat(decoded).isGreaterThan(500);
        assertThat(net.node(0).aggregates.keySet()).hasSizeLessThanOrEqualTo(Aggregator.MAX_NAMES);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({"1", "-1", "0", "1e-12", "1e-8", "123456", "-7e9", "1e300", "-1e300"})
    void aBucketIsWithinTwoPercentOfItsValues(double value) {
        double middle = Histogram.value(Histogram.key(value));
        if (Math.abs(value) < 1e-9) assertThat(middle).isZero();
        else assertThat(middle / value).isBetween(1 - Histogram.ACCURACY, 1 + Histogram.ACCURACY);
    }
}
