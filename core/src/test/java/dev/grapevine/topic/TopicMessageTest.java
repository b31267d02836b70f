package dev.grapevine.topic;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.core.Guarantee;
import dev.grapevine.core.TestRuns;
import dev.grapevine.topic.TopicMessage.Acked;
import dev.grapevine.topic.TopicMessage.Available;
import dev.grapevine.topic.TopicMessage.Urgency;
import dev.grapevine.topic.TopicMessage.Watermark;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

public class TopicMessageTest {
    private static final PublisherId PUBLISHER = new PublisherId("näme", 1_700_000_000_000L, Guarantee.FIFO, 60_000);

    private static final Runs FILTERED = Runs.of(
                    List.of(new Run("a", 7, Messages.of(new byte[9])), new Run("b", 1, Messages.of(new byte[4]))))
            .filter(bucket -> bucket == TopicFilter.bucket("b"));

    public static final List<TopicMessage> SAMPLES = List.of(
            new TopicMessage.Payload(PUBLISHER.key(), PUBLISHER, 0, 0, false, Batches.single(1, new byte[0])),
            new TopicMessage.Payload(
                    PUBLISHER.key(),
                    PUBLISHER,
                    255,
                    Integer.MAX_VALUE,
                    3_000,
                    true,
                    Batches.single(TopicMessage.MAX_NUMBER, new byte[] {1, 2, 3})),
            new TopicMessage.Payload(PUBLISHER.key(), PUBLISHER, 1, 7, false, Batch.after(Batches.end(2), FILTERED)),
            new TopicMessage.Payload(7, null, 1, 7, false, Batches.after(Batches.end(2), new Messages(3, new byte[] {
                1, 7, 0, 2, 8, 9
            }))),
            new TopicMessage.WindowProbe(5),
            new TopicMessage.InTransit(5, 9, 2),
            new TopicMessage.Announce(Urgency.ACK_NEEDED, List.of()),
            new TopicMessage.Announce(
                    Urgency.ACK_NEEDED, List.of(new Available(-1, 7, 3), new Available(5, 1L << 40, 0, 4000))),
            new TopicMessage.Want(Long.MIN_VALUE, 5, 5, true),
            new TopicMessage.Want(3, 1, 1_000_000, false),
            new TopicMessage.Prune(42),
            new TopicMessage.Ack(List.of(
                    new Acked(1, 0, List.of(2L, 3L, 900L), 0, List.of(-5L)),
                    new Acked(2, 77, List.of(), Position.MAX_OFFSET, List.of()))),
            new TopicMessage.Compare(0, List.of(Integer.MIN_VALUE)),
            new TopicMessage.Compare(Integer.MAX_VALUE, List.of(1, 2, 3, 4)),
            new TopicMessage.Watermarks(List.of(new Watermark(9, 0), new Watermark(8, TopicMessage.MAX_NUMBER))),
            Batches.gone(PUBLISHER, Batches.end(9), 60_000, 0),
            new TopicMessage.Interest(3, TopicFilter.ALL),
            new TopicMessage.Interest(3, new TopicFilter(new byte[] {5, 0, -128})),
            new TopicMessage.Inquire(11, 1),
            new TopicMessage.Report(11, "b", 7, 2, 3));

    private static byte[] bytes(TopicMessage message) {
        ByteBuffer buffer = ByteBuffer.allocate(message.sizeBytes());
        message.encode(buffer);
        assertThat(buffer.hasRemaining()).as("the size of %s", message).isFalse();
        return buffer.array();
    }

    @Test
    void everyMessageIsReadAsWritten() {
        for (TopicMessage sample : SAMPLES) {
            ByteBuffer buffer = ByteBuffer.wrap(bytes(sample));
            TopicMessage decoded = TopicMessage.decode(buffer);
            assertThat(decoded).usingRecursiveComparison().isEqualTo(sample);
            assertThat(buffer.hasRemaining()).isFalse();
        }
    }

    @Test
    void everyTruncatedMessageIsMalformed() {
        for (TopicMessage sample : SAMPLES) {
            byte[] encoded = bytes(sample);
            for (int length = 0; length < encoded.length; length++) {
                ByteBuffer truncated = ByteBuffer.wrap(encoded, 0, length);
                assertThatThrownBy(() -> TopicMessage.decode(truncated)).isInstanceOf(MalformedPacketException.class);
            }
        }
    }

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @ValueSource(longs = {1, 2, 3})
    void hostileBytesAreRejectedOrFormAValidMessage(long seed) {
        RandomGenerator random =
                RandomGeneratorFactory.of("L64X128MixRandom").create(Long.getLong("grapevine.seed", seed));
        List<byte[]> samples = new ArrayList<>();
        for (TopicMessage sample : SAMPLES) samples.add(bytes(sample));
        int runs = TestRuns.size(20_000, 100_000);
        int valid = 0;
        for (int i = 0; i < runs; i++) {
            byte[] bytes = samples.get(random.nextInt(samples.size())).clone();
            if (bytes.length == 0 || random.nextInt(4) == 0) random.nextBytes(bytes = new byte[random.nextInt(64)]);
            else
                for (int flips = 1 + random.nextInt(3); flips > 0; flips--)
                    bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
            ByteBuffer buffer = ByteBuffer.wrap(bytes);
            try {
                TopicMessage message = TopicMessage.decode(buffer);
                int consumedBytes = buffer.position();
                assertThat(bytes(message)).hasSizeLessThanOrEqualTo(consumedBytes);
                valid++;
            } catch (MalformedPacketException malformed) {
                assertThat(malformed.getStackTrace()).isEmpty();
            }
        }
        assertThat(valid).isBetween(100, runs * 99 / 100);
    }

    @Test
    void aFewBytesCannotAnnounceTooManyMessages() {
        Available largeRange = new Available(1, 5000, 0, 4000);
        byte[] bytes = bytes(new TopicMessage.Announce(Urgency.LAZY, List.of(largeRange, largeRange)));
        assertThatThrownBy(() -> TopicMessage.decode(ByteBuffer.wrap(bytes)))
                .isInstanceOf(MalformedPacketException.class);
    }

    @Test
    void forgedLengthsAllocateNothing() {
        ByteBuffer announce = ByteBuffer.wrap(new byte[] {2, 0, (byte) 0xFF, 0x1F, 1, 2, 3});
        assertThatThrownBy(() -> TopicMessage.decode(announce)).isInstanceOf(MalformedPacketException.class);
        ByteBuffer ack = ByteBuffer.wrap(new byte[] {5, 1, 0, 0, 0, 0, 0, 0, 0, 1, 0, (byte) 0x80, 2});
        assertThatThrownBy(() -> TopicMessage.decode(ack)).isInstanceOf(MalformedPacketException.class);
    }
}
