package dev.grapevine.state.reconcile;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import dev.grapevine.core.TestRuns;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RatelessTest {
    private static int symbolsNeeded(IdSets sets, int firstBatch, int batchSize) {
        RatelessEncoder remote = new RatelessEncoder(sets.remote());
        RatelessEncoder local = new RatelessEncoder(sets.local());
        RatelessDecoder decoder = new RatelessDecoder();
        decoder.add(remote.next(firstBatch), local.next(firstBatch));
        while (!decoder.isComplete()) decoder.add(remote.next(batchSize), local.next(batchSize));
        assertThat(decoder.remoteOnly()).containsExactlyInAnyOrder(sets.remoteOnly());
        assertThat(decoder.localOnly()).containsExactlyInAnyOrder(sets.localOnly());
        return decoder.received();
    }

    /**
     * The expected mean and the standard deviation of one run come from an independent simulation of the rateless IBLT
     * (Yang, Gilad, Alizadeh, SIGCOMM 2024).
     */
    @ParameterizedTest(name = "{0} differences: {1} symbols each")
    @CsvSource({
        "1, 1.000, 0, 200",
        "2, 1.63, 1.0, 2000",
        "4, 1.76, .79, 2000",
        "8, 1.74, .57, 1500",
        "16, 1.67, .34, 1000",
        "32, 1.57, .22, 600",
        "64, 1.49, .13, 300",
        "128, 1.44, .10, 150",
        "256, 1.40, .06, 80",
        "1024, 1.38, .03, 20",
        "4096, 1.362, .014, 8",
        "16384, 1.353, .006, 3"
    })
    @Tag("slow")
    void symbolsPerDifferenceAreThePublishedOnes(int differences, double expected, double deviation, int nightlyRuns) {
        int runs = TestRuns.size(Math.ceilDiv(nightlyRuns, 6), nightlyRuns);
        SplittableRandom random = new SplittableRandom(differences);
        long symbols = 0;
        int firstBatch = differences < 1000 ? 1 : differences * 6 / 5;
        int batchSize = Math.max(1, differences / 512);
        for (int run = 0; run < runs; run++) {
            IdSets sets = IdSets.differing(3, differences / 2, differences - differences / 2, random);
            symbols += symbolsNeeded(sets, firstBatch, batchSize);
        }
        double mean = (double) symbols / runs / differences;
        double rounding = expected == Math.rint(expected * 100) / 100 ? 0.005 : 0.0005;
        double stepBias = batchSize > 1 ? 1.0 * batchSize / differences : 0;
        assertThat(mean).isCloseTo(expected, within(4 * deviation / Math.sqrt(runs) + rounding + stepBias));
    }

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @ValueSource(longs = {1, 2, 3, 4, 5, 6})
    void oneSidedAndLopsidedDifferencesOfAnySizeAreDecoded(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        symbolsNeeded(IdSets.differing(2000, 0, 1 + random.nextInt(60), random), 16, 16);
        symbolsNeeded(IdSets.differing(2000, 1 + random.nextInt(60), 0, random), 16, 16);
        symbolsNeeded(IdSets.differing(0, 300, 1, random), 16, 16);
        symbolsNeeded(IdSets.differing(5, 0, 0, random), 16, 16);
        symbolsNeeded(IdSets.differing(0, 0, 0, random), 1, 1);
    }

    @Test
    void symbolsAreReadAsWrittenAndEveryPrefixIsMalformed() {
        SplittableRandom random = new SplittableRandom(11);
        IdSets sets = IdSets.differing(0, 5000, 0, random);
        RatelessEncoder encoder = new RatelessEncoder(sets.local());
        encoder.next(3);
        CodedSymbols symbols = encoder.next(20);
        Fields out = Fields.growingWriter();
        symbols.visitFields(out, 3, 20, 5000);
        ByteBuffer bytes = ByteBuffer.wrap(out.toByteArray());
        assertThat(bytes.remaining())
                .isLessThan(20 * 15); // counts are sent as small deviations from their expected values
        CodedSymbols decoded = symbols.visitFields(Fields.reader(bytes.duplicate()), 3, 20, 5000);
        assertThat(decoded.sums).isEqualTo(symbols.sums);
        assertThat(decoded.checksums).isEqualTo(symbols.checksums);
        assertThat(decoded.counts).isEqualTo(symbols.counts);
        for (int length = 0; length < bytes.limit(); length++) {
            ByteBuffer prefix = bytes.duplicate().position(0).limit(length);
            assertThatThrownBy(() -> symbols.visitFields(Fields.reader(prefix), 3, 20, 5000))
                    .isInstanceOf(MalformedPacketException.class);
        }
    }

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @ValueSource(longs = {1, 2, 3})
    void forgedSymbolsDecodeToAtMostOneIdEach(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        IdSets sets = IdSets.differing(0, 200, 0, random);
        RatelessEncoder local = new RatelessEncoder(sets.local());
        RatelessDecoder decoder = new RatelessDecoder();
        for (int batch = 0; batch < 50 && !decoder.isCorrupt(); batch++) {
            CodedSymbols symbols = new CodedSymbols(decoder.received(), 20);
            for (int i = 0; i < 20; i++) {
                symbols.sums[i] = random.nextLong() >>> 16;
                symbols.checksums[i] = random.nextBoolean()
                        ? RatelessEncoder.checksum(RatelessEncoder.hash(symbols.sums[i]))
                        : random.nextInt();
                symbols.counts[i] = random.nextInt(3);
            }
            decoder.add(symbols, local.next(20));
            assertThat(decoder.remoteOnly().length + decoder.localOnly().length)
                    .isLessThanOrEqualTo(decoder.received());
        }
        assertThat(decoder.isComplete()).isFalse();
    }
}
