package dev.grapevine.transport.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FrameDecoderTest {
    private static ByteBuffer stream(int... lengths) {
        ByteBuffer stream = ByteBuffer.allocate(10_000);
        for (int length : lengths) {
            stream.putInt(length);
            for (int i = 0; i < length; i++) stream.put((byte) (length + i));
        }
        return stream.flip();
    }

    @ParameterizedTest(name = "in pieces of {0}")
    @ValueSource(ints = {1, 2, 3, 7, 64, 10_000})
    void packetsAreReassembledFromChunksOfAnySize(int chunkBytes) {
        int[] lengths = {1, 300, 2, 1000, 5, 5, 700};
        ByteBuffer stream = stream(lengths);
        FrameDecoder frames = new FrameDecoder(1000);
        List<Integer> seen = new ArrayList<>();
        while (stream.hasRemaining()) {
            int size = Math.min(chunkBytes, stream.remaining());
            ByteBuffer chunk = stream.slice(stream.position(), size);
            stream.position(stream.position() + size);
            for (ByteBuffer packet; (packet = frames.next(chunk)) != null; ) {
                for (int i = 0; i < packet.remaining(); i++)
                    assertThat(packet.get(i)).isEqualTo((byte) (packet.remaining() + i));
                seen.add(packet.remaining());
            }
        }
        assertThat(seen).containsExactly(1, 300, 2, 1000, 5, 5, 700);
        frames.trim();
        assertThat(frames.bufferedBytes()).as("an idle stream costs nothing").isZero();
    }

    @Test
    void aLengthOutOfRangeIsMalformed() {
        for (int length : new int[] {0, -1, 11, Integer.MAX_VALUE, Integer.MIN_VALUE}) {
            FrameDecoder frames = new FrameDecoder(10);
            ByteBuffer header = ByteBuffer.allocate(4).putInt(length).flip();
            assertThatThrownBy(() -> frames.next(header)).isInstanceOf(MalformedPacketException.class);
        }
    }

    @Test
    void memoryGrowsWithReceivedBytesNotWithAnnouncedLengths() {
        FrameDecoder frames = new FrameDecoder(1 << 30);
        frames.next(ByteBuffer.allocate(4).putInt(1 << 30).flip());
        for (int i = 0; i < 100; i++)
            assertThat(frames.next(ByteBuffer.allocate(10))).isNull();
        assertThat(frames.bufferedBytes()).isLessThan(2_100);
    }
}
