package dev.grapevine.wire;

import com.code_intelligence.jazzer.junit.FuzzTest;
import dev.grapevine.wire.Envelope.Binding;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Tag;

/**
 * Fuzzes {@link Envelope} with and without a key. An accepted plaintext packet must equal what {@link
 * Envelope#finishPacket} produces for the same body.
 */
@Tag("slow")
class EnvelopeFuzzTest {
    @FuzzTest(maxDuration = "1m")
    void packetIsRejectedOrCanonical(byte[] packet) {
        Envelope plaintext = new Envelope("fuzz", null, ProcessSecret.simulated(1));
        ByteBuffer body = decode(plaintext, packet);
        if (body != null) {
            ByteBuffer encoded = ByteBuffer.allocate(packet.length);
            plaintext.beginPacket(encoded);
            encoded.put(body);
            Binding binding = plaintext.binding(ByteBuffer.wrap(packet));
            plaintext.finishPacket(encoded, 0, binding, plaintext.hasHandshake(ByteBuffer.wrap(packet)), 0, -1);
            if (!encoded.flip().equals(ByteBuffer.wrap(packet))) throw new AssertionError("two packets with one body");
        }
        if (decode(
                                new Envelope(
                                        "fuzz",
                                        EncryptionKeys.of(new byte[EncryptionKeys.KEY_BYTES]),
                                        ProcessSecret.simulated(1)),
                                packet)
                        != null
                && packet.length < 34) throw new AssertionError("accepted a packet too short to be encrypted");
    }

    private static ByteBuffer decode(Envelope envelope, byte[] packet) {
        try {
            return envelope.body(ByteBuffer.wrap(packet));
        } catch (MalformedPacketException expected) {
            return null;
        }
    }
}
