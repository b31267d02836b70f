package dev.grapevine.state;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * SipHash-1-3 (Aumasson and Bernstein, "SipHash: a fast short-input PRF", 2012), with the rounds that the hash tables
 * of Rust and Python use. Whoever does not know the secret cannot choose names that collide.
 */
final class SipHash {
    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final int FINAL_ROUNDS = 3;

    private SipHash() {}

    /** Hashes bytes. The secret is both halves of SipHash's key. */
    static long of(long secret, byte[] bytes) {
        long v0 = secret ^ 0x736F_6D65_7073_6575L;
        long v1 = secret ^ 0x646F_7261_6E64_6F6DL;
        long v2 = secret ^ 0x6C79_6765_6E65_7261L;
        long v3 = secret ^ 0x7465_6462_7974_6573L;
        int words = bytes.length / Long.BYTES + 1;
        for (int round = 0; round < words + FINAL_ROUNDS; round++) {
            long word = round < words ? word(bytes, Long.BYTES * round) : 0;
            if (round == words) v2 ^= 0xFF;
            v3 ^= word;
            v0 += v1;
            v2 += v3;
            v1 = Long.rotateLeft(v1, 13) ^ v0;
            v3 = Long.rotateLeft(v3, 16) ^ v2;
            v0 = Long.rotateLeft(v0, 32) + v3;
            v2 += v1;
            v1 = Long.rotateLeft(v1, 17) ^ v2;
            v3 = Long.rotateLeft(v3, 21) ^ v0;
            v2 = Long.rotateLeft(v2, 32);
            v0 ^= word;
        }
        return v0 ^ v1 ^ v2 ^ v3;
    }

    /** Returns eight bytes. The last word has fewer, and the length at its top. */
    private static long word(byte[] bytes, int from) {
        if (from + Long.BYTES <= bytes.length) return (long) LONGS.get(bytes, from);
        long word = 0;
        for (int i = bytes.length - 1; i >= from; i--) word = word << 8 | (bytes[i] & 0xFF);
        return word | (long) bytes.length << 56;
    }
}
