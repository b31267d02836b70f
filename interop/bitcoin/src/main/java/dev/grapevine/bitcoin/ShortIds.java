package dev.grapevine.bitcoin;

import java.security.MessageDigest;

/** The short transaction ids of one compact block: the low 48 bits of SipHash-2-4 with a per-block key (BIP 152). */
record ShortIds(long k0, long k1) {

    /** Derives the key of {@code block}. */
    public static ShortIds of(Message.CompactBlock block) {
        MessageDigest sha = Hash.sha();
        sha.update(block.header().bytes());
        byte[] key = sha.digest(new Writer().i64(block.nonce()).toBytes());
        return new ShortIds(Hash.word(key, 0), Hash.word(key, 8));
    }

    /** Returns a transaction's short id, which may collide with that of another. */
    public long id(Transaction transaction) {
        Hash hash = transaction.witnessId();
        return sipHash(k0, k1, hash.w0(), hash.w1(), hash.w2(), hash.w3()) & 0xFFFF_FFFF_FFFFL;
    }

    /** Returns the SipHash-2-4 of a sequence of 64-bit words. */
    public static long sipHash(long k0, long k1, long... words) {
        long[] v = {
            k0 ^ 0x736F_6D65_7073_6575L, k1 ^ 0x646F_7261_6E64_6F6DL,
            k0 ^ 0x6C79_6765_6E65_7261L, k1 ^ 0x7465_6462_7974_6573L
        };
        for (long word : words) mix(v, word);
        mix(v, (long) words.length << 59); // input length in the top byte
        v[2] ^= 0xFF;
        for (int i = 0; i < 4; i++) round(v);
        return v[0] ^ v[1] ^ v[2] ^ v[3];
    }

    private static void mix(long[] v, long word) {
        v[3] ^= word;
        round(v);
        round(v);
        v[0] ^= word;
    }

    private static void round(long[] v) {
        v[0] += v[1];
        v[2] += v[3];
        v[1] = Long.rotateLeft(v[1], 13) ^ v[0];
        v[3] = Long.rotateLeft(v[3], 16) ^ v[2];
        v[0] = Long.rotateLeft(v[0], 32);
        v[2] += v[1];
        v[0] += v[3];
        v[1] = Long.rotateLeft(v[1], 17) ^ v[2];
        v[3] = Long.rotateLeft(v[3], 21) ^ v[0];
        v[2] = Long.rotateLeft(v[2], 32);
    }
}
