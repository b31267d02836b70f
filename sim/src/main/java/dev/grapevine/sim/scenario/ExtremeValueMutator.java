package dev.grapevine.sim.scenario;

import dev.grapevine.wire.Envelope;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;

/** Replaces a number in an unencrypted packet with an extreme value, and encodes the packet correctly again. */
final class ExtremeValueMutator implements UnaryOperator<byte[]> {
    private static final int[] BITS = {0, 1, 8, 16, 31, 32, 40, 48, 53, 62, 63, 64};

    private final Envelope envelope;
    private final RandomGenerator random;

    ExtremeValueMutator(String cluster, RandomGenerator random) {
        this.envelope = new Envelope(cluster, null, 0);
        this.random = random;
    }

    @Override
    public byte[] apply(byte[] packet) {
        ByteBuffer whole = ByteBuffer.wrap(packet);
        if (envelope.hasHandshake(whole)) return packet;
        byte[] body;
        try {
            ByteBuffer read = envelope.body(whole);
            body = new byte[read.remaining()];
            read.get(body);
        } catch (MalformedPacketException e) {
            return packet;
        }
        byte[] changed = change(body);
        ByteBuffer again = ByteBuffer.allocate(Envelope.PLAINTEXT_OVERHEAD_BYTES + changed.length);
        envelope.beginPacket(again);
        envelope.finishPacket(again.put(changed), 0);
        return again.array();
    }

    /** The body's first message with one number changed: type, length, fields. */
    private byte[] change(byte[] body) {
        if (body.length < 3 || body[1] < 0 || body.length < 2 + body[1]) return body; // longer than 127 bytes
        int length = body[1];
        int from = 2 + random.nextInt(Math.max(1, length));
        // Only numbers, not texts: a changed name is no extreme value.
        if (from >= 2 + length || body[from] >= ' ' && body[from] < 127 || body[from - 1] < 0) return body;
        int to = from;
        while (to < 2 + length - 1 && body[to] < 0) to++;
        ByteBuffer number = ByteBuffer.allocate(10);
        int bits = BITS[random.nextInt(BITS.length)];
        long value = bits == 64 ? -1 : (1L << bits) - 1;
        for (; (value & ~0x7FL) != 0; value >>>= 7) number.put((byte) (value | 0x80));
        number.put((byte) value).flip();
        int size = length - (to + 1 - from) + number.remaining();
        if (size > 127) return body;
        ByteBuffer changed = ByteBuffer.allocate(2 + size);
        changed.put(body[0]).put((byte) size).put(body, 2, from - 2).put(number);
        return changed.put(body, to + 1, 2 + length - to - 1).array();
    }
}
