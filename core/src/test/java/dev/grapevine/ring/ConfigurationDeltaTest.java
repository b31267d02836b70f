package dev.grapevine.ring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.ring.Configuration.Entry;
import dev.grapevine.ring.Configuration.Process;
import dev.grapevine.wire.Fields;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ConfigurationDeltaTest {
    private static Entry entry(int number, long id, int weight, long released) {
        return new Entry(new Process("n" + (10_000 + number), id), weight, FixedContext.ATTRIBUTES, 1, released);
    }

    private static Configuration configuration(long epoch, long votersEpoch, Stream<Entry> entries) {
        return new Configuration(
                epoch,
                1,
                votersEpoch,
                3,
                List.of(new Process("v", votersEpoch)),
                "",
                entries.toList(),
                Attributes.NO_ARBITER,
                0);
    }

    private static Configuration draw(long epoch, SplittableRandom random) {
        return configuration(
                epoch,
                random.nextInt(1, 3),
                IntStream.range(0, 20)
                        .filter(i -> random.nextInt(5) > 0)
                        .mapToObj(i -> entry(i, random.nextInt(2), random.nextInt(2), random.nextInt(4, 6))));
    }

    @Test
    void anyChangeSurvivesTheWireAndAppliesOnlyToItsBase() {
        SplittableRandom random = new SplittableRandom(1);
        for (int i = 0; i < 500; i++) {
            Configuration earlier = draw(5, random);
            Configuration next = draw(6, random);
            Configuration stranger = draw(5, random);
            Fields out = Fields.growingWriter();
            ConfigurationDelta.between(earlier, next).visitFields(out);
            ConfigurationDelta read =
                    ConfigurationDelta.NONE.visitFields(Fields.reader(ByteBuffer.wrap(out.toByteArray())));
            assertThat(read.applyTo(earlier)).isEqualTo(next);
            assertThat(read.applyTo(stranger)).isSameAs(stranger);
        }
    }

    @Test
    void aReleaseByThousandsTakesAFewBytes() {
        Configuration earlier = configuration(5, 1, IntStream.range(0, 3000).mapToObj(i -> entry(i, i, 1, 1)));
        Configuration next = configuration(6, 1, IntStream.range(0, 3000).mapToObj(i -> entry(i, i, 1, 5)));
        assertThat(ConfigurationDelta.between(earlier, next).sizeBytes()).isLessThan(32);
    }
}
