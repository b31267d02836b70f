package dev.grapevine.rumor;

import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import java.util.Arrays;

/** The input is a rumor message. The codec must refuse it as malformed, or encode it again to the same bytes. */
public final class RumorMessageFuzz {
    private RumorMessageFuzz() {}

    /** Runs one input. */
    public static void fuzzerTestOneInput(byte[] input) {
        ByteBuffer read = ByteBuffer.wrap(input);
        RumorMessage message;
        try {
            message = RumorMessage.decode(read);
        } catch (MalformedPacketException refused) {
            return;
        }
        ByteBuffer written = ByteBuffer.allocate(message.sizeBytes());
        message.encode(written);
        if (written.hasRemaining()) throw new AssertionError("its size is not exact: " + message);
        if (!Arrays.equals(written.array(), Arrays.copyOf(input, read.position())))
            throw new AssertionError("written in another way: " + message);
    }
}
