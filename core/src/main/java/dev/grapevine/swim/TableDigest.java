package dev.grapevine.swim;

/**
 * Bucket hashes for finding the differences between two member tables. Members that left are excluded, because nodes
 * need not agree on them.
 */
public final class TableDigest {
    /** Binary logarithm of the smallest number of buckets. */
    public static final int MIN_BITS = 4;

    /** Binary logarithm of the largest number of buckets, whose hashes still fit one packet. */
    public static final int MAX_BITS = 8;

    private TableDigest() {}

    /** Returns log2 of the bucket count, chosen so that few members share a bucket. */
    static int bits(int members) {
        return Math.max(MIN_BITS, Math.min(MAX_BITS, 29 - Integer.numberOfLeadingZeros(Math.max(1, members))));
    }

    /** Returns the bucket among {@code 2^bits} of a name with that {@link dev.grapevine.protocol.MemberHashes#hash}. */
    static int bucket(long nameHash, int bits) {
        return (int) (nameHash >>> 64 - bits);
    }

    /** Returns the low 32 bits of a name's hash, which summaries use in place of the name. */
    static int nameTag(long nameHash) {
        return (int) nameHash;
    }

    /** Returns one hash per bucket; 0 for an empty one. */
    static int[] buckets(MemberTable table, int bits) {
        int[] hashes = new int[1 << bits];
        for (int i = 0; i < 1 << MAX_BITS; i++) hashes[i >> (MAX_BITS - bits)] ^= table.digest(i);
        return hashes;
    }
}
