package dev.grapevine.state;

/**
 * SipHash-1-3 (Aumasson and Bernstein, "SipHash: a fast short-input PRF", 2012), with the rounds that the hash tables
 * of Rust and Python use. Whoever does not know the secret cannot choose names that collide.
 */
final class SipHash {
    private static final int FINAL_ROUNDS = 3;

    private SipHash() {}

    /** Hashes the UTF-16LE encoding of a text. The secret is both halves of SipHash's key. */
    static long of(long secret, String text) {
        long v0 = secret ^ 0x736F_6D65_7073_6575L;
        long v1 = secret ^ 0x646F_7261_6E64_6F6DL;
        long v2 = secret ^ 0x6C79_6765_6E65_7261L;
        long v3 = secret ^ 0x7465_6462_7974_6573L;
        int words = text.length() / 4 + 1;
        for (int round = 0; round < words + FINAL_ROUNDS; round++) {
            long word = round < words ? word(text, 4 * round) : 0;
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

    /** Returns four characters. The last word has fewer, and the length in bytes at its top. */
    private static long word(String text, int from) {
        if (from + 4 <= text.length())
            return text.charAt(from)
                    | (long) text.charAt(from + 1) << 16
                    | (long) text.charAt(from + 2) << 32
                    | (long) text.charAt(from + 3) << 48;
        long word = 0;
        for (int i = text.length() - 1; i >= from; i--) word = word << 16 | text.charAt(i);
        return word | 2L * text.length() << 56;
    }
}
