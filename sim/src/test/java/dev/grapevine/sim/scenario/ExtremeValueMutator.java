package dev.grapevine.sim.scenario;

import dev.grapevine.wire.Envelope;
import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.ProcessSecret;
import java.nio.ByteBuffer;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;

/**
 * Replaces a number in a plaintext packet with a boundary value and re-encodes the packet, so that it still passes the
 * envelope's checks.
 */
final class ExtremeValueMutator implements UnaryOperator<byte[]> {
    private static final int[] BITS = {0, 1, 8, 16, 31, 32, 40, 48, 53, 62, 63, 64};

    private final Envelope envelope;
    private final RandomGenerator random;

    ExtremeValueMutator(String cluster, RandomGenerator random) {
        this.envelope = new Envelope(cluster, null, ProcessSecret.simulated(0));
        this.random = random;
    }

    @Override
    public byte[] apply(byte[] packet) {
        ByteBuffer buffer = ByteBuffer.wrap(packet);
        if (envelope.hasHandshake(buffer)) return packet;
        byte[] body;
        try {
            ByteBuffer read = envelope.uncheckedBody(buffer);
            body = new byte[read.remaining()];
            read.get(body);
        } catch (MalformedPacketException e) {
            return packet;
        }
        byte[] mutated = mutate(body);
        ByteBuffer reencoded = ByteBuffer.allocate(Envelope.PLAINTEXT_OVERHEAD_BYTES + mutated.length);
        envelope.beginPacket(reencoded);
        envelope.finishPacket(reencoded.put(mutated), 0);
        return reencoded.array();
    }

    /** Returns the body's first message (type, length, fields) with one varint changed. */
    private byte[] mutate(byte[] body) {
        if (body.length < 3 || body[1] < 0 || body.length < 2 + body[1]) return body; // longer than 127 bytes
        int length = body[1];
        int from = 2 + random.nextInt(Math.max(1, length));
        // Skip printable bytes, which are probably part of a string rather than a number.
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
        ByteBuffer mutated = ByteBuffer.allocate(2 + size);
        mutated.put(body[0]).put((byte) size).put(body, 2, from - 2).put(number);
        return mutated.put(body, to + 1, 2 + length - to - 1).array();
    }
}
