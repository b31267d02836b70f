package dev.grapevine.bitcoin;

/**
 * A rolling set of recent hashes, stored as 64-bit fingerprints in two generations; the older is dropped when the newer
 * is full. Fingerprints are keyed, so a peer cannot craft a false positive. Uses at most 16 bytes per hash.
 */
final class RollingFilter {
    private final int capacity; // per generation
    private final long k0;
    private final long k1;
    private long[] current = new long[8];
    private long[] previous = new long[8];
    private int count;

    /** Creates a filter that remembers at least {@code capacity} hashes. */
    RollingFilter(int capacity, long k0, long k1) {
        this.capacity = capacity;
        this.k0 = k0;
        this.k1 = k1;
    }

    boolean contains(Hash hash) {
        long fingerprint = fingerprint(hash);
        return current[slot(current, fingerprint)] != 0 || previous[slot(previous, fingerprint)] != 0;
    }

    /** Adds a hash and returns whether it is new. */
    boolean add(Hash hash) {
        long fingerprint = fingerprint(hash);
        boolean isNew = previous[slot(previous, fingerprint)] == 0;
        int slot = slot(current, fingerprint);
        if (current[slot] != 0) return false;
        if (count == capacity) {
            previous = current;
            current = new long[8];
            count = 0;
        } else if (2 * count >= current.length) {
            long[] before = current;
            current = new long[2 * before.length];
            for (long stored : before) if (stored != 0) current[slot(current, stored)] = stored;
        }
        current[slot(current, fingerprint)] = fingerprint;
        count++;
        return isNew;
    }

    void clear() {
        current = new long[8];
        previous = new long[8];
        count = 0;
    }

    private long fingerprint(Hash hash) {
        long fingerprint = ShortIds.sipHash(k0, k1, hash.w0(), hash.w1());
        return fingerprint == 0 ? 1 : fingerprint;
    }

    /** Returns the slot that holds the fingerprint, or the free slot for it. */
    private static int slot(long[] table, long fingerprint) {
        int slot = (int) fingerprint & table.length - 1;
        while (table[slot] != 0 && table[slot] != fingerprint) slot = slot + 1 & table.length - 1;
        return slot;
    }
}
