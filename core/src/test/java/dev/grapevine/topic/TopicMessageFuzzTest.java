package dev.grapevine.topic;

import com.code_intelligence.jazzer.junit.FuzzTest;
import dev.grapevine.wire.Headers;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Fuzzes the topic codec: an input is either rejected as malformed or is a message that can be forwarded and delivered. */
@Tag("slow")
class TopicMessageFuzzTest {
    static Stream<Arguments> seeds() {
        return Stream.concat(TopicMessageTest.SAMPLES.stream(), Stream.of(MessageHeadersTest.SAMPLE))
                .map(sample -> Arguments.of(encode(sample)));
    }

    @MethodSource("seeds")
    @FuzzTest(maxDuration = "1m")
    void decodeRejectsOrRoundTrips(byte[] input) {
        TopicMessage message;
        try {
            message = TopicMessage.decode(ByteBuffer.wrap(input));
        } catch (MalformedPacketException expected) {
            return;
        }
        // Not compared with the input, because some messages have more than one encoding.
        byte[] encoded = encode(message);
        if (!Arrays.equals(encoded, encode(TopicMessage.decode(ByteBuffer.wrap(encoded)))))
            throw new AssertionError("re-encoded differently: " + message);
        if (message instanceof TopicMessage.Payload payload) split(payload.batch());
    }

    private static void split(Batch batch) {
        Position start = batch.start();
        if (start.number() < 0 || start.sequence() < start.number()) throw new AssertionError("starts at " + start);
        for (Runs.Cursor run = batch.runs().cursor(); run.next(); ) {
            if (!run.isPresent()) continue;
            Messages messages = run.messages();
            Messages.Cursor cursor = messages.cursor();
            for (int i = 0; i < messages.count(); i++) {
                cursor.next();
                Headers.decode(messages.headers(i));
            }
            if (cursor.end() != messages.bytes().length)
                throw new AssertionError("bytes outside the messages: " + batch);
        }
    }

    static byte[] encode(TopicMessage message) {
        ByteBuffer out = ByteBuffer.allocate(message.sizeBytes());
        message.encode(out);
        if (out.hasRemaining()) throw new AssertionError("wrong sizeBytes(): " + message);
        return out.array();
    }
}
