package dev.grapevine.stack;

import dev.grapevine.swim.Message;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;

/**
 * The input is the type and body of a membership message. The codec must refuse it as malformed, or encode it again to
 * the same bytes.
 */
public final class MembershipMessageFuzz {
    private MembershipMessageFuzz() {}

    /** Runs one input. */
    public static void fuzzerTestOneInput(byte[] input) {
        if (input.length == 0) return;
        Message first = decode(ByteBuffer.wrap(input, 1, input.length - 1).slice(), input[0] & 0xFF);
        if (first == null) return;
        ByteBuffer once = encode(first);
        ByteBuffer body = once.duplicate();
        int type = body.get() & 0xFF;
        dev.grapevine.wire.Wire.varint(body);
        Message second = decode(body.slice(), type);
        if (second == null) throw new AssertionError("not read back: " + first);
        if (!encode(second).equals(once)) throw new AssertionError(first + " came back as " + second);
    }

    private static Message decode(ByteBuffer body, int type) {
        try {
            return Message.decode(type, body, member -> member);
        } catch (MalformedPacketException refused) {
            return null;
        }
    }

    private static ByteBuffer encode(Message message) {
        ByteBuffer bytes = ByteBuffer.allocate(TypedMessage.of(message).sizeBytes());
        TypedMessage.of(message).put(bytes);
        if (bytes.hasRemaining()) throw new AssertionError("its size is not exact: " + message);
        return bytes.flip();
    }
}
