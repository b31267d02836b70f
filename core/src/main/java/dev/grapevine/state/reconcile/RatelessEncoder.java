package dev.grapevine.state.reconcile;

import dev.grapevine.wire.Hash;

/**
 * Produces the coded symbols of a set, as an endless sequence. Symbol i contains an id with probability 1 / (1 + i/2).
 * Only the id's hash decides this, so the symbols of two sets can be subtracted. A peer can decode a difference of d
 * ids from the first 1.35·d to 1.75·d symbols, for any d.
 *
 * <p>An encoder takes 16 bytes per id besides the ids. The next symbols cost one check per id, and O(log) steps for
 * each id that they contain. Not thread-safe.
 */
final class RatelessEncoder {
    private final long[] ids;
    private final int[] checks;
    private final long[] random;
    private final int[] next;
    private int produced;

    /** Creates an encoder. {@code ids} is not copied and must not change while it is in use. */
    RatelessEncoder(long[] ids) {
        this.ids = ids;
        this.checks = new int[ids.length];
        this.random = new long[ids.length];
        this.next = new int[ids.length]; // every id is in symbol 0
        for (int i = 0; i < ids.length; i++) {
            long hash = hash(ids[i]);
            random[i] = hash;
            checks[i] = check(hash);
        }
    }

    /** Returns the hash that determines which symbols contain an id. */
    static long hash(long id) {
        return Hash.mix(id ^ 0x9E37_79B9_7F4A_7C15L);
    }

    /** Returns the checksum of an id with that hash. */
    static int check(long hash) {
        return (int) (hash >>> 32) ^ (int) (hash * 0x9E37_79B9);
    }

    /** Returns an id's next random number after {@code random}. */
    static long nextRandom(long random) {
        return random * 0xDA94_2042_E4DD_58B5L + 0x9E37_79B9_7F4A_7C15L;
    }

    /**
     * Returns the next symbol after {@code index} that contains an id. The chance that none up to j does is (index + 1)(index +
     * 2) / ((j + 1)(j + 2)). This method solves that for j with a random number in (0, 1].
     */
    static int nextIndex(int index, long random) {
        double chance = ((random >>> 11) + 1) * 0x1p-53;
        double skip = Math.ceil((index + 1.5) * (1 / Math.sqrt(chance) - 1));
        double after = index + Math.max(1, skip);
        return after < Integer.MAX_VALUE ? (int) after : Integer.MAX_VALUE;
    }

    /** Returns the number of ids in the set. */
    int size() {
        return ids.length;
    }

    /** Returns the number of symbols so far, which is the index of the next one. */
    int produced() {
        return produced;
    }

    /** Returns the next {@code count} symbols. */
    CodedSymbols next(int count) {
        CodedSymbols symbols = new CodedSymbols(produced, count);
        int end = Math.addExact(produced, count);
        for (int i = 0; i < ids.length; i++) {
            int index = next[i];
            if (index >= end) continue;
            long number = random[i];
            long id = ids[i];
            int check = checks[i];
            do {
                symbols.add(index, id, check, 1);
                number = nextRandom(number);
                index = nextIndex(index, number);
            } while (index < end);
            next[i] = index;
            random[i] = number;
        }
        produced = end;
        return symbols;
    }

    /** Returns whether symbol {@code index} contains an id with that hash. */
    static boolean contains(long hash, int index) {
        int at = 0;
        long random = hash;
        while (at < index) {
            random = nextRandom(random);
            at = nextIndex(at, random);
        }
        return at == index;
    }
}
