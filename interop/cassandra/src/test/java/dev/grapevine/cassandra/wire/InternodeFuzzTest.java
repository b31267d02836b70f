package dev.grapevine.cassandra.wire;

import com.code_intelligence.jazzer.junit.FuzzTest;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;

/** Fuzzes the decoders, of which the first byte selects one: an input is decoded or rejected as malformed. */
@Tag("slow")
class InternodeFuzzTest {
    private static final int MAX_BYTES = 1 << 20;
    private static final List<Consumer<ByteBuffer>> DECODERS = List.of(
            Initiate::decode,
            Accept::decode,
            Gossip::syn,
            Gossip::ack,
            Gossip::ack2,
            Gossip::state,
            in -> read(Framing.LZ4, in),
            in -> read(Framing.UNPROTECTED, in),
            in -> read(Framing.CRC, FrameWriter.of(in))); // with valid checksums, to get at the messages

    @FuzzTest
    void inputIsDecodedOrRejected(byte[] input) {
        if (input.length < 2) return;
        try {
            DECODERS.get(Math.floorMod(input[0], DECODERS.size()))
                    .accept(ByteBuffer.wrap(input, 1, input.length - 1).slice());
        } catch (MalformedPacketException expected) {
            // any other exception is a finding
        }
    }

    private static void read(Framing framing, ByteBuffer in) {
        new FrameReader(framing, MAX_BYTES).read(in, message -> {});
    }
}
