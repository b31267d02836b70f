package dev.grapevine.rumor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.core.TestRuns;
import dev.grapevine.rumor.RumorMessage.Digest;
import dev.grapevine.rumor.RumorMessage.Payload;
import dev.grapevine.rumor.RumorMessage.Payloads;
import dev.grapevine.rumor.RumorMessage.Range;
import dev.grapevine.rumor.RumorMessage.Request;
import dev.grapevine.rumor.RumorMessage.SourceRanges;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RumorMessageTest {
    private static final long SEED = Long.getLong("grapevine.seed", 4711);

    private static byte[] encoded(RumorMessage message) {
        ByteBuffer bytes = ByteBuffer.allocate(message.sizeBytes());
        message.encode(bytes);
        assertThat(bytes.hasRemaining()).isFalse();
        return bytes.array();
    }

    private static String hex(RumorMessage message) {
        return HexFormat.of().formatHex(encoded(message));
    }

    @Test
    void theBytesMatchTheDocumentedFormat() {
        SourceRanges sourceRanges =
                new SourceRanges(0x0102030405060708L, List.of(new Range(3, 302), new Range(305, 305)));
        String bytes = "0102030405060708" + "02" + "03" + "ab02" + "03" + "00";
        assertThat(hex(new Digest(true, false, true, 1, 2, List.of(sourceRanges))))
                .isEqualTo("01" + "05" + "0000000000000001" + "0000000000000002" + "01" + bytes);
        assertThat(hex(new Digest(false, true, false, Long.MIN_VALUE, Long.MAX_VALUE, List.of())))
                .isEqualTo("01" + "0a" + "00");
        assertThat(hex(new Request(List.of(sourceRanges)))).isEqualTo("02" + "01" + bytes);
        assertThat(hex(new Payloads(List.of(new Payload(1, 300, 7, 2, "a", new byte[] {9})))))
                .isEqualTo("03" + "01" + "0000000000000001" + "ac02" + "07" + "02" + "0161" + "0109");
    }

    @Test
    void everyMessageIsReadAsWrittenAndEveryPrefixIsMalformed() {
        RandomGenerator random = RandomGeneratorFactory.of("L64X128MixRandom").create(SEED);
        for (int i = 0; i < TestRuns.size(500, 2_000); i++) {
            byte[] bytes = encoded(randomMessage(random));
            assertThat(encoded(RumorMessage.decode(ByteBuffer.wrap(bytes)))).isEqualTo(bytes);
            for (int length = 0; length < bytes.length; length++) {
                ByteBuffer prefix = ByteBuffer.wrap(bytes, 0, length);
                assertThatThrownBy(() -> RumorMessage.decode(prefix)).isInstanceOf(MalformedPacketException.class);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "00",
                "011800", // an unknown flag
                "0100" + "0000000000000002" + "0000000000000001" + "00", // digest bounds with low > high
                "02ffffffff07", // two billion sources
                "0201" + "0000000000000001" + "ffffffff07", // two billion ranges
                "0201" + "0000000000000001" + "01" + "0000", // sequence number 0
                "0201" + "0000000000000001" + "02" + "0100" + "0100", // adjacent ranges, which must be merged
                "0201" + "0000000000000001" + "01" + "01" + "80808080808080808001", // sequence number above 2^62
                "0301" + "0000000000000001" + "00" + "00" + "00" + "0161" + "0109", // payload with sequence number 0
            })
    void hostileBytesAreMalformed(String hostile) {
        assertThatThrownBy(
                        () -> RumorMessage.decode(ByteBuffer.wrap(HexFormat.of().parseHex(hostile))))
                .isInstanceOf(MalformedPacketException.class);
    }

    @Test
    void rangeSetBehavesLikeASetOfIntegers() {
        RandomGenerator random = RandomGeneratorFactory.of("L64X128MixRandom").create(SEED);
        for (int run = 0; run < 500; run++) {
            RangeSet ranges = new RangeSet();
            boolean[] expected = new boolean[102];
            for (int i = 0; i < 12; i++) {
                int first = 1 + random.nextInt(100);
                int last = Math.min(100, first + random.nextInt(9));
                ranges.add(new Range(first, last));
                for (int number = first; number <= last; number++) expected[number] = true;
            }
            int from = 1 + random.nextInt(100);
            boolean[] above = new boolean[102];
            for (Range range : ranges.from(from))
                for (long n = range.first(); n <= range.last(); n++) above[(int) n] = true;
            boolean[] missing = new boolean[102];
            for (Range range : ranges.missing(List.of(new Range(from, 100))))
                for (long n = range.first(); n <= range.last(); n++) missing[(int) n] = true;
            int count = 0;
            for (int number = 1; number <= 100; number++) {
                assertThat(ranges.contains(number)).isEqualTo(expected[number]);
                assertThat(above[number]).isEqualTo(number >= from && expected[number]);
                assertThat(missing[number]).isEqualTo(number >= from && !expected[number]);
                if (expected[number] && !expected[number - 1]) count++;
            }
            assertThat(ranges.from(0)).hasSize(count);
        }
    }

    private static RumorMessage randomMessage(RandomGenerator random) {
        return switch (random.nextInt(3)) {
            case 0 -> {
                long low = random.nextLong();
                yield new Digest(
                        random.nextBoolean(),
                        random.nextBoolean(),
                        random.nextBoolean(),
                        low,
                        Math.max(low, random.nextLong()),
                        randomSources(random));
            }
            case 1 -> new Request(randomSources(random));
            default -> {
                List<Payload> payloads = new ArrayList<>();
                for (int i = random.nextInt(4); i > 0; i--)
                    payloads.add(new Payload(
                            random.nextLong(),
                            1 + (random.nextLong() >>> 2 + random.nextInt(60)),
                            random.nextLong() >>> 1 + random.nextInt(60),
                            random.nextInt(RumorMessage.MAX_HOPS + 1),
                            "node" + random.nextInt(99),
                            new byte[random.nextInt(9)]));
                yield new Payloads(payloads);
            }
        };
    }

    private static List<SourceRanges> randomSources(RandomGenerator random) {
        List<SourceRanges> sources = new ArrayList<>();
        for (int i = random.nextInt(4); i > 0; i--) {
            RangeSet ranges = new RangeSet();
            for (int j = 1 + random.nextInt(4); j > 0; j--) {
                long first = 1 + (random.nextLong() >>> 3 + random.nextInt(59));
                ranges.add(new Range(first, first + random.nextInt(300)));
            }
            sources.add(new SourceRanges(random.nextLong(), ranges.from(1)));
        }
        return sources;
    }
}
