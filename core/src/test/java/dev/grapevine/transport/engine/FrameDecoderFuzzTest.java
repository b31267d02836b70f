package dev.grapevine.transport.engine;

import com.code_intelligence.jazzer.junit.FuzzTest;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;

/**
 * Fuzzes {@link FrameDecoder}: the frames must not depend on how the stream is chunked, and the buffer must stay
 * bounded. The first byte of an input is the chunk size, and the rest is the stream.
 */
@Tag("slow")
class FrameDecoderFuzzTest {
    private static final int MAX_FRAME_BYTES = 4_096;

    @FuzzTest(maxDuration = "1m")
    void chunkingDoesNotChangeTheFrames(byte[] input) {
        if (input.length < 2) return;
        int chunkBytes = 1 + (input[0] & 0xFF);
        List<ByteBuffer> unchunked = decode(input, input.length);
        List<ByteBuffer> chunked = decode(input, chunkBytes);
        if (!unchunked.equals(chunked))
            throw new AssertionError("chunks of " + chunkBytes + ": " + chunked + ", expected " + unchunked);
    }

    private static List<ByteBuffer> decode(byte[] input, int chunkBytes) {
        FrameDecoder decoder = new FrameDecoder(MAX_FRAME_BYTES);
        List<ByteBuffer> packets = new ArrayList<>();
        try {
            for (int offset = 1; offset < input.length; offset += chunkBytes) {
                ByteBuffer chunk = ByteBuffer.wrap(input, offset, Math.min(chunkBytes, input.length - offset));
                if (decoder.bufferedBytes()
                        > Math.max(2 * input.length, FrameDecoder.HEADER_BYTES + MAX_FRAME_BYTES + chunkBytes))
                    throw new AssertionError("buffered " + decoder.bufferedBytes() + " of " + input.length + " bytes");
                for (ByteBuffer packet; (packet = decoder.next(chunk)) != null; ) {
                    byte[] copy = new byte[packet.remaining()];
                    packet.get(copy);
                    packets.add(ByteBuffer.wrap(copy));
                }
            }
        } catch (MalformedPacketException expected) {
            packets.add(ByteBuffer.allocate(0)); // marks the end, since no real packet is empty
        }
        return packets;
    }
}
