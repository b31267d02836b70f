package dev.grapevine.stack;

import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** However a stream is cut into pieces, the same packets come out, and memory stays within the received bytes. */
public final class FramesFuzz {
    private static final int MAX = 4_096;

    private FramesFuzz() {}

    /** Runs one input: the length of the pieces, then the stream. */
    public static void fuzzerTestOneInput(byte[] input) {
        if (input.length < 2) return;
        int step = 1 + (input[0] & 0xFF);
        List<ByteBuffer> atOnce = cut(input, input.length);
        List<ByteBuffer> inPieces = cut(input, step);
        if (!atOnce.equals(inPieces))
            throw new AssertionError("pieces of " + step + ": " + inPieces + " not " + atOnce);
    }

    private static List<ByteBuffer> cut(byte[] input, int step) {
        FrameDecoder frames = new FrameDecoder(MAX);
        List<ByteBuffer> packets = new ArrayList<>();
        try {
            for (int at = 1; at < input.length; at += step) {
                frames.add(ByteBuffer.wrap(input, at, Math.min(step, input.length - at)));
                if (frames.bufferedBytes() > Math.max(2 * input.length, FrameDecoder.HEADER_BYTES + MAX + step))
                    throw new AssertionError("holds " + frames.bufferedBytes() + " of " + input.length + " bytes");
                for (ByteBuffer packet; (packet = frames.next()) != null; ) {
                    byte[] copy = new byte[packet.remaining()];
                    packet.get(copy);
                    packets.add(ByteBuffer.wrap(copy));
                }
            }
        } catch (MalformedPacketException useless) {
            packets.add(ByteBuffer.allocate(0)); // marks the end, since no real packet is empty
        }
        return packets;
    }
}
