package dev.grapevine.state.reconcile;

import dev.grapevine.wire.Hash;

/**
 * The encoder of a rateless IBLT (invertible Bloom lookup table; Yang, Gilad, Alizadeh: Practical Rateless Set
 * Reconciliation, SIGCOMM 2024). Produces an unbounded sequence of coded symbols for a set of ids. Symbol i contains an
 * id with probability 1 / (1 + i/2). This depends only on the id's hash, so the symbols of two sets can be subtracted.
 * A peer can decode a difference of d ids from the first 1.35·d to 1.75·d symbols, for any d.
 *
 * <p>An encoder takes 16 bytes per id besides the ids. A batch of symbols costs one comparison per id, and a
 * logarithmic number of steps for each id that it contains. Not thread-safe.
 */
final class RatelessEncoder {
    private final long[] ids;
    private final int[] checksums;
    private final long[] randomStates;
    private final int[] nextIndexes;
    private int produced;

    /** Creates an encoder. {@code ids} is not copied and must not change while it is in use. */
    RatelessEncoder(long[] ids) {
        this.ids = ids;
        this.checksums = new int[ids.length];
        this.randomStates = new long[ids.length];
        this.nextIndexes = new int[ids.length]; // every id is in symbol 0
        for (int i = 0; i < ids.length; i++) {
            long hash = hash(ids[i]);
            randomStates[i] = hash;
            checksums[i] = checksum(hash);
        }
    }

    /** Returns the hash that determines which symbols contain an id. */
    static long hash(long id) {
        return Hash.mix(id ^ 0x9E37_79B9_7F4A_7C15L);
    }

    /** Returns the checksum of an id with that hash. */
    static int checksum(long hash) {
        return (int) (hash >>> 32) ^ (int) (hash * 0x9E37_79B9);
    }

    /** Advances the pseudo-random generator of an id, which is seeded with its hash. */
    static long nextRandom(long random) {
        return random * 0xDA94_2042_E4DD_58B5L + 0x9E37_79B9_7F4A_7C15L;
    }

    /**
     * Returns the next symbol after {@code index} that contains an id. The chance that none up to j does is (index + 1)(index +
     * 2) / ((j + 1)(j + 2)). This method solves that for j with a random number in (0, 1].
     */
    static int nextIndex(int index, long random) {
        double uniform = ((random >>> 11) + 1) * 0x1p-53;
        double skip = Math.ceil((index + 1.5) * (1 / Math.sqrt(uniform) - 1));
        double nextIndex = index + Math.max(1, skip);
        return nextIndex < Integer.MAX_VALUE ? (int) nextIndex : Integer.MAX_VALUE;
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
            int index = nextIndexes[i];
            if (index >= end) continue;
            long randomState = randomStates[i];
            long id = ids[i];
            int checksum = checksums[i];
            do {
                symbols.add(index, id, checksum, 1);
                randomState = nextRandom(randomState);
                index = nextIndex(index, randomState);
            } while (index < end);
            nextIndexes[i] = index;
            randomStates[i] = randomState;
        }
        produced = end;
        return symbols;
    }

    /** Returns whether symbol {@code index} contains an id with that hash. */
    static boolean contains(long hash, int index) {
        int current = 0;
        long random = hash;
        while (current < index) {
            random = nextRandom(random);
            current = nextIndex(current, random);
        }
        return current == index;
    }
}
