package dev.grapevine.bench;

import dev.grapevine.core.Guarantee;
import dev.grapevine.topic.Batch;
import dev.grapevine.topic.Messages;
import dev.grapevine.topic.Position;
import dev.grapevine.topic.PublisherId;
import dev.grapevine.topic.Run;
import dev.grapevine.topic.Runs;
import dev.grapevine.topic.TopicMessage;
import java.nio.ByteBuffer;
import java.util.List;
import org.openjdk.jmh.annotations.Benchmark;

/** Measures encoding and decoding of messages on topics. */
public class TopicBenchmark extends Microbenchmark {
    private static final PublisherId SOURCE = new PublisherId("publisher", 1, Guarantee.RELIABLE, 60_000);

    private final TopicMessage payload = new TopicMessage.Payload(
            SOURCE.key(),
            SOURCE,
            3,
            2,
            0,
            false,
            new Batch(
                    new Position(1_000, 1_000, 384_000, -1),
                    Runs.of(List.of(new Run("topic", 1_000, Messages.of(new byte[128]))))));
    private final TopicMessage ack =
            new TopicMessage.Ack(List.of(new TopicMessage.Acked(SOURCE.key(), 1_000, List.of(), 1 << 24, List.of())));

    private final ByteBuffer outgoing = ByteBuffer.allocate(1_024);
    private final ByteBuffer payloadBytes = encoded(payload);

    private static ByteBuffer encoded(TopicMessage message) {
        ByteBuffer bytes = ByteBuffer.allocate(message.sizeBytes());
        message.encode(bytes);
        return bytes.flip();
    }

    private int encode(TopicMessage message) {
        message.encode(outgoing.clear());
        return outgoing.position();
    }

    @Benchmark
    public int encodePayload() {
        return encode(payload);
    }

    @Benchmark
    public TopicMessage decodePayload() {
        return TopicMessage.decode(payloadBytes.rewind());
    }

    @Benchmark
    public int encodeAck() {
        return encode(ack);
    }
}
