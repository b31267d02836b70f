package dev.grapevine.recording;

import java.nio.ByteBuffer;

/**
 * A 64-bit hash of bytes. Two datagrams with the same hash are equal with a chance of error of 2⁻⁶⁴. It multiplies and
 * shifts eight bytes at a time, as in SplitMix64 (Steele, Lea, Flood 2014), and does not resist deliberate collisions.
 */
public final class ContentHash {
    private static final long START = 0x6772_6170_6576_696EL;

    private ContentHash() {}

    /** Returns the hash of the bytes between position and limit. Does not move them. */
    public static long of(ByteBuffer bytes) {
        return of(START, bytes);
    }

    /** Hashes the bytes, continuing from an earlier hash. */
    static long of(long start, ByteBuffer bytes) {
        long state = mix(start, bytes.remaining());
        int at = bytes.position();
        int end = bytes.limit();
        for (; at + 8 <= end; at += 8) state = mix(state, bytes.getLong(at));
        long rest = 0;
        for (; at < end; at++) rest = rest << 8 | bytes.get(at) & 0xFF;
        return mix(state, rest);
    }

    static long mix(long state, long value) {
        long mixed = (state ^ value) * 0xBF58_476D_1CE4_E5B9L;
        mixed = (mixed ^ mixed >>> 29) * 0x94D0_49BB_1331_11EBL;
        return mixed ^ mixed >>> 32;
    }
}
