package dev.grapevine.bitcoin;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.code_intelligence.jazzer.junit.FuzzTest;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Fuzzes the envelope and the payloads: an input is decoded or rejected as malformed. */
@Tag("slow")
class CodecFuzzTest {
    private static final int HEADER_BYTES = 24;

    static Stream<Arguments> seeds() {
        return Stream.of(
                        "addr",
                        "block-full",
                        "blocktxn",
                        "cmpctblock",
                        "getblocktxn",
                        "headers3",
                        "reject-block",
                        "version")
                .map(name -> Arguments.of(VectorsTest.bytes(name + "-from-bcoin")));
    }

    @MethodSource("seeds")
    @FuzzTest
    void inputIsDecodedOrRejected(byte[] input) {
        read(input);
        if (input.length < HEADER_BYTES) return;
        // Again with a valid length and checksum, to get at the payload.
        String command = new String(input, 4, 12, US_ASCII).trim();
        byte[] payload = Arrays.copyOfRange(input, HEADER_BYTES, input.length);
        read(Envelope.encode(Network.REGTEST, new Message.Raw(command, payload)));
    }

    private static void read(byte[] bytes) {
        try {
            new Envelope(Network.REGTEST).next(ByteBuffer.wrap(bytes));
        } catch (MalformedMessageException expected) {
            // any other exception is a finding
        }
    }
}
