package dev.grapevine.recording;

import java.nio.ByteBuffer;

/**
 * A 64-bit hash of bytes. Two different datagrams collide with a probability of 2⁻⁶⁴. It multiplies and shifts eight
 * bytes at a time, as in SplitMix64 (Steele, Lea, Flood 2014), and does not resist deliberate collisions.
 */
public final class ContentHash {
    private static final long SEED = 0x6772_6170_6576_696EL;

    private ContentHash() {}

    /** Returns the hash of the bytes between position and limit, without changing the buffer's position. */
    public static long of(ByteBuffer bytes) {
        return of(SEED, bytes);
    }

    /** Hashes the bytes, continuing from an earlier hash. */
    static long of(long start, ByteBuffer bytes) {
        long state = mix(start, bytes.remaining());
        int offset = bytes.position();
        int end = bytes.limit();
        for (; offset + 8 <= end; offset += 8) state = mix(state, bytes.getLong(offset));
        long rest = 0;
        for (; offset < end; offset++) rest = rest << 8 | bytes.get(offset) & 0xFF;
        return mix(state, rest);
    }

    static long mix(long state, long value) {
        long mixed = (state ^ value) * 0xBF58_476D_1CE4_E5B9L;
        mixed = (mixed ^ mixed >>> 29) * 0x94D0_49BB_1331_11EBL;
        return mixed ^ mixed >>> 32;
    }
}
