package dev.grapevine.cassandra.wire;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Measures the heap that idle connections hold, which no budget counts. */
class FrameReaderMemoryIT {
    private static final int MESSAGE_BYTES = 1 << 20;
    private static final int READERS = 50;

    @Test
    void keepsNoBufferOfALargeMessageThatIsComplete() {
        ByteBuffer frames =
                Message.of(1, 0, 1_000, Verb.ECHO_REQ, new byte[MESSAGE_BYTES]).encode();
        List<FrameReader> readers = new ArrayList<>();
        List<Integer> sizes = new ArrayList<>();
        long emptyBytes = usedBytes();
        for (int i = 0; i < READERS; i++) {
            readers.add(new FrameReader(Framing.CRC, 2 * MESSAGE_BYTES));
            readers.getLast()
                    .read(
                            frames.duplicate(),
                            message -> sizes.add(message.payload().remaining()));
        }
        assertThat((usedBytes() - emptyBytes) / READERS).isLessThan(MESSAGE_BYTES / 4);
        assertThat(sizes).hasSize(READERS).containsOnly(MESSAGE_BYTES);
        assertThat(readers).allMatch(reader -> reader.bufferedBytes() == 0);
    }

    private static long usedBytes() {
        long least = Long.MAX_VALUE;
        for (int i = 0; i < 4; i++) { // the serial collector compacts fully only every fourth time
            System.gc();
            least = Math.min(
                    least,
                    Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory());
        }
        return least;
    }
}
