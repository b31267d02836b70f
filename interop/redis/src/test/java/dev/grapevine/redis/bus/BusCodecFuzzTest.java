package dev.grapevine.redis.bus;

import com.code_intelligence.jazzer.junit.FuzzTest;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Fuzzes the framer and the codec of the cluster bus: an input is decoded or rejected as a bad message. */
@Tag("slow")
class BusCodecFuzzTest {
    private static final int MAX_BYTES = 1 << 20;

    static List<Arguments> seeds() throws Exception {
        List<Arguments> seeds = new ArrayList<>();
        for (String name : BusCodecTest.captured().toList()) seeds.add(Arguments.of(Vectors.bytes(name)));
        return seeds;
    }

    @MethodSource("seeds")
    @FuzzTest
    @Tag("slow")
    void streamIsDecodedOrRejected(byte[] input) {
        Framer framer = new Framer();
        framer.feed(ByteBuffer.wrap(input));
        try {
            for (ByteBuffer frame; (frame = framer.next(MAX_BYTES, MAX_BYTES)) != null; )
                BusCodec.encode(BusCodec.decode(frame));
        } catch (BadMessageException expected) {
            // any other exception is a finding
        }
    }
}
