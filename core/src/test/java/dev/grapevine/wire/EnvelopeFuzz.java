package dev.grapevine.wire;

import dev.grapevine.wire.Envelope.Binding;
import java.nio.ByteBuffer;

/**
 * The input is a packet, in clear and sealed. The envelope must refuse it or, in clear, equal the result of {@link
 * Envelope#finishPacket} for the same body.
 */
public final class EnvelopeFuzz {
    private EnvelopeFuzz() {}

    /** Runs one input. */
    public static void fuzzerTestOneInput(byte[] packet) {
        Envelope clear = new Envelope("fuzz", null, 1);
        ByteBuffer body = open(clear, packet);
        if (body != null) {
            ByteBuffer again = ByteBuffer.allocate(packet.length);
            clear.beginPacket(again);
            again.put(body);
            Binding purpose = clear.binding(ByteBuffer.wrap(packet));
            clear.finishPacket(again, 0, purpose, clear.hasHandshake(ByteBuffer.wrap(packet)), 0, -1);
            if (!again.flip().equals(ByteBuffer.wrap(packet))) throw new AssertionError("two packets with one body");
        }
        if (open(new Envelope("fuzz", KeyRing.of(new byte[KeyRing.KEY_BYTES]), 1), packet) != null
                && packet.length < 34) throw new AssertionError("opened without a seal");
    }

    private static ByteBuffer open(Envelope envelope, byte[] packet) {
        try {
            return envelope.body(ByteBuffer.wrap(packet));
        } catch (MalformedPacketException refused) {
            return null;
        }
    }
}
