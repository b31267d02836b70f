package dev.grapevine.wire;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Non-cryptographic 64-bit hashes that are stable across nodes and JVMs: FNV-1a over UTF-16 units with the SplitMix64
 * finalizer. Members are trusted not to craft collisions.
 */
public final class Hash {
    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private Hash() {}

    /** Hashes a string. */
    public static long of(String text) {
        return mix(fnv(text) ^ text.length());
    }

    /** Returns the plain FNV-1a hash of a string, which is well distributed only after a {@link #mix}. */
    public static long fnv(String text) {
        long hash = 0xCBF2_9CE4_8422_2325L;
        for (int i = 0, n = text.length(); i < n; i++) hash = (hash ^ text.charAt(i)) * 0x0000_0100_0000_01B3L;
        return hash;
    }

    /** Hashes {@code length} bytes with a seed, by multiply-and-fold over 16-byte blocks. */
    static long of(long seed, byte[] bytes, int from, int length) {
        long hash = mix(seed + length);
        int at = from;
        for (int left = length; left > 0; left -= 16, at += 16) {
            long first = left >= 8 ? (long) LONGS.get(bytes, at) : tail(bytes, at, left);
            long second = left >= 16 ? (long) LONGS.get(bytes, at + 8) : tail(bytes, at + 8, left - 8);
            long a = first ^ hash;
            long b = second ^ seed;
            hash = Math.multiplyHigh(a, b) ^ a * b ^ second;
        }
        return mix(hash);
    }

    private static long tail(byte[] bytes, int at, int length) {
        long tail = 0;
        for (int i = 0; i < length; i++) tail = tail << 8 | bytes[at + i] & 0xFF;
        return tail;
    }

    /** Combines two hashes; their order matters. */
    public static long join(long first, long second) {
        return mix(first * 31 + mix(second));
    }

    /** Applies the SplitMix64 finalizer, which spreads each input bit over all 64. */
    public static long mix(long bits) {
        bits = (bits ^ bits >>> 30) * 0xBF58_476D_1CE4_E5B9L;
        bits = (bits ^ bits >>> 27) * 0x94D0_49BB_1331_11EBL;
        return bits ^ bits >>> 31;
    }

    /** Returns a new SHA-256 digest. */
    public static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("SHA-256 is not available", e);
        }
    }

    /** Derives 32 bytes from a key: HMAC-SHA-256 (RFC 2104) of the eight bytes of {@code label}. */
    public static byte[] hmac(byte[] key, long label) {
        return hmac(key, ByteBuffer.allocate(Long.BYTES).putLong(0, label));
    }

    /** Returns the HMAC-SHA-256 of the remaining bytes, and consumes them. */
    public static byte[] hmac(byte[] key, ByteBuffer bytes) {
        try {
            Mac mac = Mac.getInstance("HmacSHA256");
            mac.init(new SecretKeySpec(key, mac.getAlgorithm()));
            mac.update(bytes);
            return mac.doFinal();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every JDK has HMAC-SHA-256", e);
        }
    }
}
