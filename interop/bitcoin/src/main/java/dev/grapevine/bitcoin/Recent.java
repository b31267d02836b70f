package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.wire.Hash;
import dev.grapevine.bitcoin.wire.ShortIds;

/**
 * Remembers the newest hashes, as 64-bit fingerprints in two generations: when the younger is full, the older is
 * forgotten. The fingerprints are keyed, so nobody can make a hash that looks known. Takes 16 bytes a hash at most.
 */
final class Recent {
    private final int capacity; // of a generation
    private final long k0;
    private final long k1;
    private long[] young = new long[8];
    private long[] old = new long[8];
    private int count;

    /** @param capacity how many are remembered at least */
    Recent(int capacity, long k0, long k1) {
        this.capacity = capacity;
        this.k0 = k0;
        this.k1 = k1;
    }

    boolean contains(Hash hash) {
        long print = print(hash);
        return young[slot(young, print)] != 0 || old[slot(old, print)] != 0;
    }

    /** Returns whether the hash is new. */
    boolean add(Hash hash) {
        long print = print(hash);
        boolean isNew = old[slot(old, print)] == 0;
        int slot = slot(young, print);
        if (young[slot] != 0) return false;
        if (count == capacity) {
            old = young;
            young = new long[8];
            count = 0;
        } else if (2 * count >= young.length) {
            long[] before = young;
            young = new long[2 * before.length];
            for (long each : before) if (each != 0) young[slot(young, each)] = each;
        }
        young[slot(young, print)] = print;
        count++;
        return isNew;
    }

    void clear() {
        young = new long[8];
        old = new long[8];
        count = 0;
    }

    private long print(Hash hash) {
        long print = ShortIds.sipHash(k0, k1, hash.w0(), hash.w1());
        return print == 0 ? 1 : print;
    }

    /** Where the print is, or the free place for it. */
    private static int slot(long[] table, long print) {
        int slot = (int) print & table.length - 1;
        while (table[slot] != 0 && table[slot] != print) slot = slot + 1 & table.length - 1;
        return slot;
    }
}
