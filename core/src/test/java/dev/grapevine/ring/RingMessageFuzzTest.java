package dev.grapevine.ring;

import com.code_intelligence.jazzer.junit.FuzzTest;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.junit.jupiter.api.Tag;

/** Fuzzes the ring codec: an input is either rejected as malformed or re-encodes to the same bytes. */
@Tag("slow")
class RingMessageFuzzTest {
    @FuzzTest(maxDuration = "1m")
    void decodeRejectsOrRoundTrips(byte[] input) {
        ByteBuffer in = ByteBuffer.wrap(input);
        RingMessage message;
        try {
            message = RingMessage.decode(in);
        } catch (MalformedPacketException expected) {
            return;
        }
        ByteBuffer out = ByteBuffer.allocate(message.sizeBytes());
        message.encode(out);
        if (out.hasRemaining()) throw new AssertionError("wrong sizeBytes(): " + message);
        if (!Arrays.equals(out.array(), Arrays.copyOf(input, in.position())))
            throw new AssertionError("re-encoded differently: " + message);
    }
}
