package dev.grapevine.bitcoin;

import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/**
 * A 256-bit transaction or block hash. It is little-endian on the wire and displayed big-endian.
 *
 * @param w0 the lowest 64 bits, which are the first eight bytes on the wire
 */
public record Hash(long w0, long w1, long w2, long w3) implements Comparable<Hash> {
    private static final MessageDigest SHA = newSha256(); // prototype for cloning

    /** The all-zero hash, which means "none". */
    public static final Hash ZERO = new Hash(0, 0, 0, 0);

    /**
     * Parses the display form.
     *
     * @throws IllegalArgumentException unless {@code text} has 64 hexadecimal digits
     */
    public static Hash of(String text) {
        if (text.length() != 64)
            throw new IllegalArgumentException("a hash must have 64 hexadecimal digits: " + text.length());
        long[] words = new long[4];
        for (int i = 0; i < 4; i++) words[i] = HexFormat.fromHexDigitsToLong(text, 48 - 16 * i, 64 - 16 * i);
        return new Hash(words[0], words[1], words[2], words[3]);
    }

    static Hash read(byte[] bytes, int from) {
        return new Hash(word(bytes, from), word(bytes, from + 8), word(bytes, from + 16), word(bytes, from + 24));
    }

    static Hash of(byte[] bytes) {
        MessageDigest sha = sha();
        return read(sha.digest(sha.digest(bytes)), 0);
    }

    static MessageDigest sha() {
        try {
            return (MessageDigest) SHA.clone(); // much faster than a provider lookup
        } catch (CloneNotSupportedException e) {
            throw new IllegalStateException("every JDK can copy its SHA-256", e);
        }
    }

    private static MessageDigest newSha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JDK has SHA-256", e);
        }
    }

    static long word(byte[] bytes, int from) {
        long word = 0;
        for (int i = 7; i >= 0; i--) word = word << 8 | bytes[from + i] & 0xFF;
        return word;
    }

    /** Returns the hash as an unsigned integer. */
    public BigInteger toBigInteger() {
        return new BigInteger(
                1,
                ByteBuffer.allocate(32)
                        .putLong(w3)
                        .putLong(w2)
                        .putLong(w1)
                        .putLong(w0)
                        .array());
    }

    @Override
    public int compareTo(Hash other) {
        int order = Long.compareUnsigned(w3, other.w3);
        if (order == 0) order = Long.compareUnsigned(w2, other.w2);
        if (order == 0) order = Long.compareUnsigned(w1, other.w1);
        return order == 0 ? Long.compareUnsigned(w0, other.w0) : order;
    }

    @Override
    public int hashCode() {
        return Long.hashCode(w0 ^ w1 * 31);
    }

    /** Returns the display form. */
    @Override
    public String toString() {
        HexFormat hex = HexFormat.of();
        return hex.toHexDigits(w3) + hex.toHexDigits(w2) + hex.toHexDigits(w1) + hex.toHexDigits(w0);
    }
}
