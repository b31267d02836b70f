package dev.grapevine.stack;

import com.code_intelligence.jazzer.junit.FuzzTest;
import dev.grapevine.swim.Message;
import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.Wire;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Tag;

/**
 * Fuzzes the membership codec with a message type and body: an input is either rejected as malformed or survives a
 * round trip.
 */
@Tag("slow")
class MembershipMessageFuzzTest {
    @FuzzTest(maxDuration = "1m")
    void decodeRejectsOrRoundTrips(byte[] input) {
        if (input.length == 0) return;
        Message first = decode(ByteBuffer.wrap(input, 1, input.length - 1).slice(), input[0] & 0xFF);
        if (first == null) return;
        ByteBuffer encoded = encode(first);
        ByteBuffer body = encoded.duplicate();
        int type = body.get() & 0xFF;
        Wire.varint(body);
        Message second = decode(body.slice(), type);
        if (second == null) throw new AssertionError("cannot be decoded: " + first);
        if (!encode(second).equals(encoded)) throw new AssertionError(first + " was decoded as " + second);
    }

    private static Message decode(ByteBuffer body, int type) {
        try {
            return Message.decode(type, body, member -> member);
        } catch (MalformedPacketException expected) {
            return null;
        }
    }

    private static ByteBuffer encode(Message message) {
        ByteBuffer bytes = ByteBuffer.allocate(TestPackets.typed(message).sizeBytes());
        TestPackets.typed(message).encode(bytes);
        if (bytes.hasRemaining()) throw new AssertionError("wrong sizeBytes(): " + message);
        return bytes.flip();
    }
}
